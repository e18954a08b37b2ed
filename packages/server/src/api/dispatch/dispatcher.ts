// Puts a handler on the router behind its row of the method table. gRPC, the JSON gateway and WebSocket share that
// router, and services never see it, so no call reaches a handler any other way.

import { coverageMark, type EtcdError, GrpcCode } from '@quorate/base';
import { DecodeError } from '@quorate/proto';
import type { CallContext, GrpcRouter, ServerStream, UnaryCall } from '@quorate/wire';
import type { MemberApi } from '../../contracts/member-api.ts';
import { createQueues, type FairQueues, type WritingMember } from '../../member/admission/queues.ts';
import type { Waiter } from '../../member/admission/waiting-room.ts';
import { type MeteredMethod, V3Meter } from './activity/call-meter.ts';
import { ActivityRecorder, type RecorderOptions } from './activity/recorder.ts';
import { Admission, type AdmissionOptions, type AdmittingMember } from './availability.ts';
import { anonymousCaller } from './caller.ts';
import { CallerScreen, type Verdict } from './caller-screen.ts';
import { maxUnscreenedBytes } from './limits.ts';
import { decodeRequest, isOrdered, type Method, type ValidationContext } from './method.ts';
import { ObservedCall } from './observed-call.ts';
import { observeStream, stopObserving } from './observed-stream.ts';
import { type Endpoint, type Handler, PendingCall, type Prefetch } from './pending-call.ts';
import { outcomeOf, Policy, type PolicyOptions } from './policy.ts';
import { tryElsewhere } from './shedding.ts';
import { failWith, undecodable } from './status.ts';
import { StreamAccess } from './stream-access.ts';

type DispatchingMember = AdmittingMember &
  WritingMember &
  Pick<MemberApi, 'kv' | 'readBarrier' | 'internalErrors'>;

/** A call is paused only once. */
type Turn = 'first' | 'paused';

export interface DispatcherOptions extends AdmissionOptions, PolicyOptions, RecorderOptions {
  readonly maxTxnOps: number;
  /** While a snapshot is installed, returns the function that repeats a stream on the next member. */
  readonly carrier?: (() => ((stream: ServerStream, request: Uint8Array) => void) | undefined) | undefined;
}

export class Dispatcher {
  readonly admission: Admission;
  readonly activity: ActivityRecorder;
  readonly queues: FairQueues;
  readonly #carrier: DispatcherOptions['carrier'];
  readonly #router: GrpcRouter;
  readonly #member: DispatchingMember;
  readonly #policy: Policy;
  readonly #validation: ValidationContext;
  /** By path, for the unary methods that need credentials. */
  readonly #screens = new Map<string, (call: CallContext, bytes: number, decide: Verdict) => void>();

  constructor(router: GrpcRouter, member: DispatchingMember, options: DispatcherOptions) {
    this.admission = new Admission(member, options);
    this.activity = new ActivityRecorder(options);
    this.queues = createQueues(member, options.clock);
    this.#carrier = options.carrier;
    this.#router = router;
    this.#member = member;
    this.#policy = new Policy(options, this.admission.shedding);
    this.#validation = { maxTxnOps: options.maxTxnOps };
  }

  /** `handle` receives only requests that are admitted, valid and authorized. */
  unary<Request>(
    method: Method<Request>,
    handle: Handler<UnaryCall, Request>,
    prefetch?: Prefetch<UnaryCall, Request>,
  ): void {
    const policy = this.#policy;
    const endpoint: Endpoint<UnaryCall, Request> = {
      method,
      policy,
      queues: this.queues,
      member: this.#member,
      keys: this.#member.kv,
      activity: this.activity,
      handle,
      prefetch,
      refuse: failWith,
    };
    const { writes } = this.queues;
    const keepPlace = (call: UnaryCall, { caller }: V3Meter<Request>): void => {
      if (isOrdered(method)) writes.keepPlace(caller, call);
    };
    const refuse = (call: UnaryCall, { caller }: V3Meter<Request>, error: EtcdError): void => {
      writes.leavePlace(caller);
      failWith(call, error);
    };
    const waiterOf = (call: UnaryCall, bytes: Uint8Array, meter: V3Meter<Request>, turn: Turn): Waiter => {
      keepPlace(call, meter);
      return {
        call,
        ready: () => dispatch(call, bytes, meter, turn),
        failed: (error) => refuse(call, meter, error),
      };
    };
    const dispatch = (
      received: UnaryCall,
      bytes: Uint8Array,
      meter: V3Meter<Request>,
      turn: Turn = 'first',
    ): void => {
      if (this.admission.awaitsElection(received, bytes.length)) {
        coverageMark('a call waits for an election');
        this.admission.election.hold(waiterOf(received, bytes, meter, turn), bytes.length);
        return;
      }
      let pending: PendingCall<UnaryCall, Request>;
      try {
        const request = decodeRequest(method, bytes);
        const diversion = this.admission.divert(method, received, request, bytes);
        if (diversion !== undefined) {
          const waiter = waiterOf(received, bytes, meter, 'paused');
          if (turn === 'paused' || !this.admission.shedding.pause(diversion, waiter, bytes.length)) {
            this.#report(method, received, diversion.error, (error) => refuse(received, meter, error));
          }
          return;
        }
        const refusal =
          this.admission.refuse(method, received, request) ??
          method.validate?.(request, this.#validation) ??
          policy.observerRefusal(method, request);
        pending = new PendingCall(endpoint, received, request, meter, bytes, refusal);
      } catch (thrown) {
        this.#report(method, received, this.#unreadable(received, thrown, 'unary'), (error) =>
          refuse(received, meter, error),
        );
        return;
      }
      const complete = policy.observe(method, received, meter.caller, pending);
      if (complete !== undefined) pending.call = new ObservedCall(received, complete);
      pending.begin();
    };
    if (method.permission !== 'public') this.#addScreen(endpoint);
    this.#router.unary(method.codec.path, (call, bytes) => {
      const meter = meterOf(endpoint, call, bytes.length);
      if (bytes.length <= maxUnscreenedBytes) return dispatch(call, bytes, meter);
      keepPlace(call, meter);
      this.screen(call, bytes.length, (refusal) =>
        refusal === undefined ? dispatch(call, bytes, meter) : refuse(call, meter, refusal),
      );
    });
  }

  /** Decides whether a unary request of this size may be decoded. The gateway asks before it parses JSON. */
  screen(call: CallContext, bytes: number, decide: Verdict): void {
    const screen = bytes > maxUnscreenedBytes ? this.#screens.get(call.path) : undefined;
    if (screen === undefined) decide(undefined);
    else screen(call, bytes, decide);
  }

  #addScreen<Request>(endpoint: MeteredMethod<Request>): void {
    const screen = new CallerScreen(this.#policy, this.admission, this.#member);
    this.#screens.set(endpoint.method.codec.path, (call, bytes, decide) =>
      screen.screen(call, bytes, (refusal) => {
        if (refusal === undefined) return decide(undefined);
        if (call.meter === undefined) meterOf(endpoint, call, bytes);
        this.#report(endpoint.method, call, refusal, decide);
      }),
    );
  }

  /** One request and a stream of responses. For observers it is complete at its first response or its error. */
  serverStream<Request>(method: Method<Request>, handle: Handler<ServerStream, Request>): void {
    this.#admitStreams(method, (stream) => {
      stream.onHalfClose = () => stream.end(GrpcCode.Internal, 'EOF');
      stream.onMessage = (bytes) => {
        stream.onMessage = ignore;
        stream.onHalfClose = ignore;
        this.#startServerStream(method, handle, stream, bytes);
      };
    });
  }

  /** A bidirectional stream. The caller is identified once; `handle` checks each message with `access`. */
  duplex<Request>(
    method: Method<Request>,
    handle: (stream: ServerStream, access: StreamAccess<Request>) => void,
  ): void {
    const metered = this.#metered(method);
    this.#admitStreams(method, (stream) => {
      const access = new StreamAccess(this.#policy, metered, stream);
      const identifying = this.#policy.identify(stream, access.caller);
      const open = (): void => {
        handle(stream, access);
        stream.onMessage = (this.#guardMessage<Request>).bind(this, method, stream, stream.onMessage);
      };
      const { reads } = this.queues;
      const mustWait = (): boolean => method.isQueuedRead === true && !reads.admits();
      if (identifying === undefined && !mustWait()) return open();
      stream.pause();
      const takeTurn = (): void => {
        if (stream.cancelled) return;
        if (access.caller.authError === tryElsewhere) {
          this.admission.shedding.endUnread(stream, tryElsewhere);
          return;
        }
        open();
        stream.resume();
      };
      const enqueue = (): void =>
        reads.add(access.caller, { takeTurn, failed: (error) => endWith(stream, error) }, 0);
      if (identifying === undefined) enqueue();
      else void identifying.then(() => (mustWait() ? enqueue() : takeTurn()));
    });
  }

  /** If the handler throws on a message, or it could not be audited, the stream ends and the handler releases what it holds. */
  #guardMessage<Request>(
    method: Method<Request>,
    stream: ServerStream,
    onMessage: ServerStream['onMessage'],
    bytes: Uint8Array,
  ): void {
    const refusal = this.#policy.observerRefusal(method);
    if (refusal !== undefined) {
      stream.onCancel?.();
      stream.onMessage = stream.onHalfClose = stream.onCancel = ignore;
      this.#report(method, stream, refusal, (error) => endWith(stream, error));
      return;
    }
    try {
      onMessage?.(bytes);
    } catch (thrown) {
      endWith(stream, this.#member.internalErrors.ofHandler(stream.path, thrown));
      stream.onCancel?.();
    }
  }

  /** The error for a request whose decoding or validation threw. */
  #unreadable(call: CallContext, thrown: unknown, place: 'unary' | 'stream'): EtcdError {
    return thrown instanceof DecodeError
      ? undecodable(thrown, place)
      : this.#member.internalErrors.ofRequest(call.path, thrown);
  }

  #admitStreams<Request>(method: Method<Request>, open: (stream: ServerStream) => void): void {
    this.#router.stream(method.codec.path, (stream) => {
      stopObserving(stream);
      const { shedding } = this.admission;
      const diversion = shedding.divertStream(stream);
      const refusal = diversion?.error ?? this.admission.refuse(method, stream);
      if (refusal === undefined) return open(stream);
      meterOf(this.#metered(method), stream, 0);
      const end = (): void =>
        this.#report(method, stream, refusal, (error) => shedding.endUnread(stream, error));
      if (diversion === undefined || !shedding.pause(diversion, { call: stream, ready: end, failed: end }))
        end();
    });
  }

  #metered<Request>(method: Method<Request>): MeteredMethod<Request> {
    return { method, activity: this.activity, keys: this.#member.kv };
  }

  /** Tells the observers of a call that is refused without a decoded request, and responds once they have recorded it. */
  #report<Request>(
    method: Method<Request>,
    call: CallContext,
    error: EtcdError,
    respond: (error: EtcdError) => void,
  ): void {
    const caller = anonymousCaller(call.peer);
    const complete = this.#policy.observe(method, call, caller, undefined);
    if (complete !== undefined) void this.#policy.identify(call, caller);
    const recorded = complete?.(outcomeOf(error));
    if (recorded instanceof Promise) void recorded.then(() => call.cancelled || respond(error));
    else respond(error);
  }

  #startServerStream<Request>(
    method: Method<Request>,
    handle: Handler<ServerStream, Request>,
    stream: ServerStream,
    bytes: Uint8Array,
  ): void {
    const metered = this.#metered(method);
    const meter = meterOf(metered, stream, bytes.length);
    const endpoint: Endpoint<ServerStream, Request> = {
      // With a spread, V8 would keep a hidden class for each stream.
      method,
      activity: metered.activity,
      keys: metered.keys,
      policy: this.#policy,
      queues: this.queues,
      member: this.#member,
      handle: (...authorized) => {
        if (method.isOpenEnded) observed?.accept();
        return handle(...authorized);
      },
      refuse: (call, error) => {
        // Only the installation of a snapshot sheds a server stream, and its client would not retry.
        const carry = error === tryElsewhere ? this.#carrier?.() : undefined;
        if (carry === undefined) endWith(call, error);
        else carry(stream, pending.bytes);
      },
    };
    let pending: PendingCall<ServerStream, Request>;
    try {
      const request = decodeRequest(method, bytes);
      const refusal =
        method.validate?.(request, this.#validation) ?? this.#policy.observerRefusal(method, request);
      pending = new PendingCall(endpoint, stream, request, meter, bytes, refusal);
    } catch (thrown) {
      this.#report(method, stream, this.#unreadable(stream, thrown, 'stream'), (error) =>
        endWith(stream, error),
      );
      return;
    }
    const observed = observeStream(stream, () => this.#policy.observe(method, stream, meter.caller, pending));
    pending.begin();
  }
}

function meterOf<Request>(
  endpoint: MeteredMethod<Request>,
  call: CallContext,
  bytes: number,
): V3Meter<Request> {
  const meter = new V3Meter(endpoint, anonymousCaller(call.peer), bytes);
  if (!endpoint.method.isProbe) call.meter = meter;
  return meter;
}

function endWith(stream: ServerStream, error: EtcdError): void {
  stream.end(error.code, error.message);
}

function ignore(): void {}
