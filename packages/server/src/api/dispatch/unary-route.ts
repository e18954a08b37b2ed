// The first steps of a unary call: decode, admit and validate. `PendingCall` takes it from there to its handler.
//
// A call that has to wait here keeps only its encoded request, and then starts again at `#dispatch`. For example, a put that requires a
// leader arrives during an election. It reserves its place among its connection's writes, and waits. Once there is a leader, it is
// decoded and checked against the member's state at that time. The connection's later puts wait for it in the backlog.
import { coverageMark, type EtcdError } from '@quorate/base';
import type { CallContext, UnaryCall } from '@quorate/wire';
import type { Waiter } from '../../member/admission/waiting-room.ts';
import { meterOf, type V3Meter } from './activity/call-meter.ts';
import type { Admission } from './admission.ts';
import type { ScreenCallback } from './caller-screen.ts';
import { maxUnscreenedBytes } from './limits.ts';
import { decodeRequest, isOrdered, type ValidationContext } from './method.ts';
import { ObservedCall } from './observed-call.ts';
import { type Endpoint, PendingCall } from './pending-call.ts';
import { failWith } from './status.ts';
import { reportRefusal, unreadable } from './undecoded-call.ts';

/** Whether a call has already had the pause that precedes a sick member's refusal. It is paused only once. */
type Turn = 'first' | 'paused';

/** What a route needs of the dispatcher. */
interface Gates {
  readonly admission: Admission;
  screen(call: CallContext, bytes: number, decide: ScreenCallback): void;
}

/** One instance serves all calls of a method. Only a call that is large, waits or is refused allocates closures. */
export class UnaryRoute<Request> {
  readonly #endpoint: Endpoint<UnaryCall, Request>;
  readonly #gates: Gates;
  readonly #validation: ValidationContext;

  constructor(endpoint: Endpoint<UnaryCall, Request>, gates: Gates, validation: ValidationContext) {
    this.#endpoint = endpoint;
    this.#gates = gates;
    this.#validation = validation;
  }

  receive(call: UnaryCall, bytes: Uint8Array): void {
    const meter = meterOf(this.#endpoint, call, bytes.length);
    if (bytes.length <= maxUnscreenedBytes) this.#dispatch(call, bytes, meter, 'first');
    else this.#screen(call, bytes, meter);
  }

  /** A large request is not decoded before its caller is known. */
  #screen(call: UnaryCall, bytes: Uint8Array, meter: V3Meter<Request>): void {
    this.#keepPlace(call, meter);
    this.#gates.screen(call, bytes.length, (refusal) =>
      refusal === undefined
        ? this.#dispatch(call, bytes, meter, 'first')
        : this.#refuse(call, meter, refusal),
    );
  }

  #dispatch(call: UnaryCall, bytes: Uint8Array, meter: V3Meter<Request>, turn: Turn): void {
    if (this.#holdForElection(call, bytes, meter, turn)) return;
    const endpoint = this.#endpoint;
    let pending: PendingCall<UnaryCall, Request>;
    try {
      const request = decodeRequest(endpoint.method, bytes);
      if (this.#divert(call, bytes, meter, turn, request)) return;
      const refusal = this.#admit(call, request) ?? this.#validate(request);
      pending = new PendingCall(endpoint, call, request, meter, bytes, refusal);
    } catch (thrown) {
      this.#reportAndRefuse(call, meter, unreadable(endpoint.member, call, thrown, 'unary'));
      return;
    }
    this.#observe(pending, meter);
    pending.begin();
  }

  /** @returns whether the call has to wait for a leader */
  #holdForElection(call: UnaryCall, bytes: Uint8Array, meter: V3Meter<Request>, turn: Turn): boolean {
    const { admission } = this.#gates;
    if (!admission.awaitsElection(call, bytes.length)) return false;
    coverageMark('a call waits for an election');
    admission.election.hold(this.#waiter(call, bytes, meter, turn), bytes.length);
    return true;
  }

  /** A sick member sends the client to another member, possibly after a pause. @returns whether the call is paused or refused */
  #divert(
    call: UnaryCall,
    bytes: Uint8Array,
    meter: V3Meter<Request>,
    turn: Turn,
    request: Request,
  ): boolean {
    const { admission } = this.#gates;
    const diversion = admission.divert(this.#endpoint.method, call, request, bytes);
    if (diversion === undefined) return false;
    const waiter = this.#waiter(call, bytes, meter, 'paused');
    if (turn === 'paused' || !admission.shedding.pause(diversion, waiter, bytes.length))
      this.#reportAndRefuse(call, meter, diversion.error);
    return true;
  }

  #admit(call: UnaryCall, request: Request): EtcdError | undefined {
    return this.#gates.admission.refuse(this.#endpoint.method, call, request);
  }

  /** Even a valid request is refused if the audit log has no room for its record. */
  #validate(request: Request): EtcdError | undefined {
    const { method, policy } = this.#endpoint;
    return method.validate?.(request, this.#validation) ?? policy.observerRefusal(method, request);
  }

  /** Passes the response through the audit log and the tracer, if either wants it. */
  #observe(pending: PendingCall<UnaryCall, Request>, { caller }: V3Meter<Request>): void {
    const { method, policy } = this.#endpoint;
    const complete = policy.observe(method, pending.call, caller, pending);
    if (complete !== undefined) pending.call = new ObservedCall(pending.call, complete);
  }

  #waiter(call: UnaryCall, bytes: Uint8Array, meter: V3Meter<Request>, turn: Turn): Waiter {
    this.#keepPlace(call, meter);
    return {
      call,
      ready: () => this.#dispatch(call, bytes, meter, turn),
      failed: (error) => this.#refuse(call, meter, error),
    };
  }

  /** Later writes of the connection must not overtake one that waits here. */
  #keepPlace(call: UnaryCall, { caller }: V3Meter<Request>): void {
    const { method, queues } = this.#endpoint;
    if (isOrdered(method)) queues.writes.keepPlace(caller, call);
  }

  #reportAndRefuse(call: UnaryCall, meter: V3Meter<Request>, error: EtcdError): void {
    const { method, policy } = this.#endpoint;
    reportRefusal(policy, method, call, error, () => this.#refuse(call, meter, error));
  }

  #refuse(call: UnaryCall, { caller }: V3Meter<Request>, error: EtcdError): void {
    this.#endpoint.queues.writes.leavePlace(caller);
    failWith(call, error);
  }
}
