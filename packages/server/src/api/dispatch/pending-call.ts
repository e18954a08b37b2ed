// One decoded request on its way to its handler: identify, wait for a read index if its row in the method table asks for one,
// wait in the read queue, authorize.

import { coverageMark, type EtcdError } from '@quorate/base';
import type { CallContext, Postponed, UnaryCall } from '@quorate/wire';
import type { Sickness } from '../../contracts/fitness.ts';
import type { MemberApi, ReadSink } from '../../contracts/member-api.ts';
import type { FairQueues } from '../../member/admission/queues.ts';
import type { WaitingRead } from '../../member/admission/read-queue.ts';
import type { Place, Waiter } from '../../member/admission/waiting-room.ts';
import type { MeteredMethod, V3Meter } from './activity/call-meter.ts';
import type { Caller } from './caller.ts';
import { type Barrier, decodeRequest, isOrdered } from './method.ts';
import type { Policy, RequestSource } from './policy.ts';
import { shedsWaiting, tryElsewhere } from './shedding.ts';

/** Decoded, a request can take this many times its size on the heap. */
const DECODED_BYTES_PER_BYTE = 30;

/** `bytes` is the request as the client encoded it. If it throws or rejects, the call fails with INTERNAL. */
export type Handler<Call, Request> = (
  call: Call,
  request: Request,
  caller: Caller,
  bytes: Uint8Array,
) => void | Promise<void>;

/**
 * Starts the handler's read early, while the call waits for its read index, if local state authorizes the call. It must not
 * respond.
 * @returns a handler to run instead of the method's; it too runs only if the call is authorized after the read index
 */
export type Prefetch<Call, Request> = (call: Call, request: Request) => Handler<Call, Request> | undefined;

/** What all calls of a method share. */
export interface Endpoint<Call, Request> extends MeteredMethod<Request> {
  readonly policy: Policy;
  readonly queues: FairQueues;
  readonly member: Pick<MemberApi, 'readBarrier' | 'internalErrors'>;
  readonly handle: Handler<Call, Request>;
  readonly prefetch?: Prefetch<Call, Request> | undefined;
  readonly refuse: (call: Call, error: EtcdError) => void;
}

export class PendingCall<Call extends CallContext & Pick<UnaryCall, 'postpone'>, Request>
  implements ReadSink, Postponed, WaitingRead, RequestSource<Request>
{
  /** May be replaced by an observed call before `begin`. */
  call: Call;
  /**
   * An error from admission or validation.
   * It is sent only after the caller is identified, so that the audit log names the user.
   */
  readonly #refusal: EtcdError | undefined;
  readonly #endpoint: Endpoint<Call, Request>;
  /** Dropped while an unidentified caller waits, because a decoded request is large. It is then decoded again from `bytes`. */
  #request: Request | undefined;
  readonly #caller: Caller;
  readonly #meter: V3Meter<Request>;
  bytes: Uint8Array;
  /** Becomes `never` once the call has waited. */
  #barrier: Barrier;
  #hasHadTurn = false;
  #prefetched: Handler<Call, Request> | undefined;

  constructor(
    endpoint: Endpoint<Call, Request>,
    call: Call,
    request: Request,
    meter: V3Meter<Request>,
    bytes: Uint8Array,
    refusal: EtcdError | undefined,
  ) {
    this.#endpoint = endpoint;
    this.call = call;
    this.#request = request;
    this.#caller = meter.caller;
    this.#meter = meter;
    meter.source = this;
    this.bytes = bytes;
    this.#refusal = refusal;
    const barrier = refusal === undefined ? endpoint.method.barrier : 'never';
    this.#barrier = typeof barrier === 'string' ? barrier : barrier(request);
  }

  get request(): Request {
    return this.#request ?? decodeRequest(this.#endpoint.method, this.bytes);
  }

  get cancelled(): boolean {
    return this.call.cancelled;
  }

  /** Runs when the request arrives, and again after the read index: auth may have changed in between. */
  begin(): void {
    try {
      const identifying = this.#endpoint.policy.identify(this.call, this.#caller);
      if (identifying === undefined) this.#proceed();
      else this.#awaitIdentity(identifying);
    } catch (thrown) {
      this.#threw(thrown);
    }
  }

  /** Many reads reach their read index at once; their responses are built only as fast as the client takes them. */
  ready(): void {
    this.#barrier = 'never';
    if (!this.call.cancelled && this.call.postpone?.(this) !== true) this.begin();
  }

  takeTurn(): void {
    this.#hasHadTurn = true;
    if (!this.call.cancelled && this.call.postpone?.(this) !== true) this.begin();
  }

  shed(sickness: Sickness): boolean {
    if (!shedsWaiting(this.call, sickness)) return false;
    coverageMark('a waiting read is shed');
    this.failed(tryElsewhere);
    return true;
  }

  failed(error: EtcdError): void {
    this.#endpoint.queues.writes.leavePlace(this.#caller);
    this.#endpoint.refuse(this.call, error);
  }

  #proceed(): void {
    if (this.call.cancelled) return;
    const { method, policy, prefetch } = this.#endpoint;
    const barrier = this.#barrier;
    if (barrier === 'always' || (barrier === 'with-auth' && policy.authEnabled)) {
      if (prefetch !== undefined && policy.authorize(method, this.#caller, this.request) === undefined)
        this.#prefetched = prefetch(this.call, this.request);
      this.#awaitReadIndex();
      return;
    }
    const { request } = this;
    if (this.#mustWaitForTurn(request)) this.#awaitTurn();
    else if (this.#authorize(request) && this.#checkLimit(request)) this.#handle(request);
  }

  /** @returns false if the call has failed, or will be authorized again after a read index */
  #authorize(request: Request): boolean {
    const { method, policy } = this.#endpoint;
    const denial = this.#refusal ?? policy.authorize(method, this.#caller, request);
    if (denial !== undefined) {
      if (this.#barrier === 'if-denied') this.#awaitReadIndex();
      else this.failed(denial);
      return false;
    }
    this.#caller.isAuthorized = method.permission !== 'public';
    return true;
  }

  /** @returns false if the call has failed */
  #checkLimit(request: Request): boolean {
    const { method, keys } = this.#endpoint;
    const excess = method.limit?.(request, keys);
    if (excess !== undefined) this.failed(excess);
    return excess === undefined;
  }

  #handle(request: Request): void {
    const { handle } = this.#endpoint;
    this.#meter.authorized(request);
    const handling = (this.#prefetched ?? handle)(this.call, request, this.#caller, this.bytes);
    this.#endpoint.queues.writes.leavePlace(this.#caller);
    if (handling instanceof Promise) handling.catch(this.#threw.bind(this));
  }

  /**
   * Whether the call must wait in the read queue. A call that is about to be refused skips the queue: it costs little, and an
   * unidentified caller must not make the member hold a request.
   */
  #mustWaitForTurn(request: Request): boolean {
    const { method, policy, queues } = this.#endpoint;
    const { isQueuedRead } = method;
    if (isQueuedRead === false || this.#hasHadTurn || this.#refusal !== undefined) return false;
    if (policy.authEnabled && this.#caller.identity === undefined) return false;
    return (isQueuedRead === true || isQueuedRead(request)) && !queues.reads.admits();
  }

  #awaitTurn(): void {
    this.#endpoint.queues.reads.add(this.#caller, this, this.bytes.length * DECODED_BYTES_PER_BYTE);
  }

  #threw(thrown: unknown): void {
    const { member, method } = this.#endpoint;
    this.failed(member.internalErrors.ofHandler(method.codec.path, thrown));
  }

  #awaitReadIndex(): void {
    const { policy, member } = this.#endpoint;
    this.#keepPlace();
    if (policy.authEnabled && this.#caller.identity === undefined) {
      const place = this.#enterWaitingRoom(this);
      if (place !== undefined) member.readBarrier(place);
    } else member.readBarrier(this);
  }

  #awaitIdentity(identifying: Promise<void>): void {
    const ready = (): void => {
      try {
        this.#proceed();
      } catch (thrown) {
        this.#threw(thrown);
      }
    };
    this.#keepPlace();
    void identifying.then(
      this.#enterWaitingRoom({ call: this.call, ready, failed: this.failed.bind(this) })?.ready,
    );
  }

  /** Later writes of the connection must not overtake one that waits here. */
  #keepPlace(): void {
    const { method, queues } = this.#endpoint;
    if (this.#request === undefined) return;
    if (this.#refusal === undefined && isOrdered(method, this.#request))
      queues.writes.keepPlace(this.#caller, this.call);
    else queues.writes.leavePlace(this.#caller);
  }

  /** Fails the call if there is no room. */
  #enterWaitingRoom(waiter: Waiter): Place | undefined {
    const place = this.#endpoint.policy.waitingRoom.hold(waiter, this.bytes.length);
    if (place === undefined) return undefined;
    this.#request = undefined;
    // A view would keep the whole receive buffer in memory.
    if (this.bytes.buffer.byteLength > 2 * this.bytes.length) this.bytes = new Uint8Array(this.bytes);
    return place;
  }
}
