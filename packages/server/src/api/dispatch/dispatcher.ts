// Puts a handler on the router behind its row of the method table. gRPC, the JSON gateway and WebSocket share that
// router, and services never see it, so no call reaches a handler any other way.

import { type EtcdError, GrpcCode } from '@quorate/base';
import type { CallContext, GrpcRouter, ServerStream, UnaryCall } from '@quorate/wire';
import type { MemberApi } from '../../contracts/member-api.ts';
import { createQueues, type FairQueues, type WritingMember } from '../../member/admission/queues.ts';
import { type MeteredMethod, meterOf } from './activity/call-meter.ts';
import { ActivityRecorder, type RecorderOptions } from './activity/recorder.ts';
import { Admission, type AdmissionOptions, type AdmittingMember } from './admission.ts';
import { CallerScreen, type ScreenCallback } from './caller-screen.ts';
import { maxUnscreenedBytes } from './limits.ts';
import { decodeRequest, type Method, type ValidationContext } from './method.ts';
import { observeStream, stopObserving } from './observed-stream.ts';
import { type Endpoint, type Handler, PendingCall, type Prefetch } from './pending-call.ts';
import { Policy, type PolicyOptions } from './policy.ts';
import { tryElsewhere } from './shedding.ts';
import { failWith } from './status.ts';
import { StreamAccess } from './stream-access.ts';
import { UnaryRoute } from './unary-route.ts';
import { reportRefusal, unreadable } from './undecoded-call.ts';

type DispatchingMember = AdmittingMember &
  WritingMember &
  Pick<MemberApi, 'kv' | 'readBarrier' | 'internalErrors'>;

export interface DispatcherOptions extends AdmissionOptions, PolicyOptions, RecorderOptions {
  readonly maxTxnOps: number;
  /** While a snapshot is installed, returns the function that repeats a stream on the member instance that starts afterwards. */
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
  readonly #screens = new Map<string, (call: CallContext, bytes: number, decide: ScreenCallback) => void>();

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
    const endpoint: Endpoint<UnaryCall, Request> = {
      method,
      policy: this.#policy,
      queues: this.queues,
      member: this.#member,
      keys: this.#member.kv,
      activity: this.activity,
      handle,
      prefetch,
      refuse: failWith,
    };
    if (method.permission !== 'public') this.#addScreen(endpoint);
    const route = new UnaryRoute(endpoint, this, this.#validation);
    this.#router.unary(method.codec.path, (call, bytes) => route.receive(call, bytes));
  }

  /** Decides whether a unary request of this size may be decoded. The gateway asks before it parses JSON. */
  screen(call: CallContext, bytes: number, decide: ScreenCallback): void {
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
        reportRefusal(this.#policy, endpoint.method, call, refusal, decide);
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
      reportRefusal(this.#policy, method, stream, refusal, (error) => endWith(stream, error));
      return;
    }
    try {
      onMessage?.(bytes);
    } catch (thrown) {
      endWith(stream, this.#member.internalErrors.ofHandler(stream.path, thrown));
      stream.onCancel?.();
    }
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
        reportRefusal(this.#policy, method, stream, refusal, (error) => shedding.endUnread(stream, error));
      if (diversion === undefined || !shedding.pause(diversion, { call: stream, ready: end, failed: end }))
        end();
    });
  }

  #metered<Request>(method: Method<Request>): MeteredMethod<Request> {
    return { method, activity: this.activity, keys: this.#member.kv };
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
      // The fields are listed one by one, because with a spread V8 would keep a hidden class for each stream.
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
        // A server stream gets `tryElsewhere` only while a snapshot is installed. Its client would not retry, so repeat the
        // stream on the next member instance.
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
      reportRefusal(
        this.#policy,
        method,
        stream,
        unreadable(this.#member, stream, thrown, 'stream'),
        (error) => endWith(stream, error),
      );
      return;
    }
    const observed = observeStream(stream, () => this.#policy.observe(method, stream, meter.caller, pending));
    pending.begin();
  }
}

function endWith(stream: ServerStream, error: EtcdError): void {
  stream.end(error.code, error.message);
}

function ignore(): void {}
