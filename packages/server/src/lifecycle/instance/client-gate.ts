// The client ports, which outlive a member that installs a snapshot. Until its successor is ready, the gate holds new calls, open
// streams, and the calls that the old member certainly did not propose. See ../DESIGN.md.
import { type EtcdError, errors, type Timer } from '@quorate/base';
import { services } from '@quorate/proto';
import {
  GrpcRouter,
  type HttpHandler,
  type Listener,
  type MessageBytes,
  type ServerStream,
  type UnaryCall,
} from '@quorate/wire';
import { ForwardedCall } from '../../api/dispatch/forwarded-call.ts';
import { tryElsewhere } from '../../api/dispatch/shedding.ts';
import { holdRequest } from '../../api/gateway/deadline.ts';
import { respond } from '../../api/ops/ops-http.ts';
import { StartPages } from '../../api/ops/start-pages.ts';
import type { CarryStream } from '../../api/v3/long-running-calls.ts';
import { clientKindOf, followsRefusals } from '../../member/admission/shed-policy.ts';
import { type Waiter, WaitingRoom } from '../../member/admission/waiting-room.ts';
import type { Member } from '../../member/member.ts';
import { HANDOVER_REFUSAL_MS, MAX_HANDOVER_MS } from '../limits.ts';
import { clientUrlsOf } from './console-pages.ts';
import type { InstancePorts } from './platform.ts';
import type { InstanceParts } from './shared.ts';

const { Auth, Election, KV, Lease, Lock } = services;
/** They wait for long, and keep their place in the queue if they are sent again. */
const QUEUING = new Set([Lock.Lock.path, Election.Campaign.path]);
const REPEATABLE = new Set([
  ...QUEUING,
  KV.Range.path,
  Lease.LeaseTimeToLive.path,
  Election.Leader.path,
  Auth.Authenticate.path,
]);
const PROBE_URL = /^\/(livez|readyz|health|metrics)(\?|$)/;

/** The APIs of one member. */
interface Target {
  readonly member: Member;
  readonly router: GrpcRouter;
  readonly http: HttpHandler;
}

export class ClientGate {
  /** Leads to the current member's router. */
  readonly router: GrpcRouter = new GrpcRouter();
  readonly ports: InstancePorts;
  readonly #parts: InstanceParts;
  readonly #held = new WaitingRoom();
  /** The streams that were already open, which need no further room. */
  readonly #carried = new WaitingRoom(Number.POSITIVE_INFINITY);
  /** Numbers the unary calls, because the old member returns them in no particular order. */
  #arrivals = 0;
  #target: Target | undefined;
  #timeout: Timer | undefined;
  #closed: Promise<void> | undefined;

  constructor(parts: InstanceParts) {
    const { platform, config, logger, state } = parts;
    this.#parts = parts;
    this.ports = platform.createPorts(config, logger, state);
  }

  get isClosed(): boolean {
    return this.#closed !== undefined;
  }

  /** Whether its member has halted for a snapshot, and calls wait for the next. */
  get isHolding(): boolean {
    return this.#target?.member.isReplaced === true && !this.isClosed;
  }

  /** Directs all calls to a ready member. @returns the listeners that were opened @throws FatalError (rejects) */
  async open(target: Target): Promise<Listener[]> {
    const { platform, metrics, config } = this.#parts;
    const previous = this.#target;
    this.#target = target;
    this.#timeout?.cancel();
    target.member.onStopping(() => {
      if (this.isHolding) this.#timeout = platform.clock.setTimer(MAX_HANDOVER_MS, () => void this.close(0));
    });
    if (previous !== undefined) {
      target.member.auth.authenticator.inherit(previous.member.auth.authenticator);
      this.#carried.release();
      this.#held.release();
      return [];
    }
    for (const route of target.router.routes())
      this.#addRoute(route.path, route.unary === undefined ? 'stream' : 'unary');
    metrics.bindGrpc(this.router, config.metrics === 'extensive');
    return this.ports.openToClients(this.#http, this.router, this.#memberUrls);
  }

  /** Gives open calls this long to end. */
  close(timeoutMs: number): Promise<void> {
    this.#timeout?.cancel();
    for (const place of [...this.#carried.places, ...this.#held.places]) place.failed(errors.stopped);
    this.#closed ??= this.ports.drainClients(timeoutMs).then(() => this.ports.close());
    return this.#closed;
  }

  /** An open watch stays, because it might not be resumable elsewhere. */
  readonly carry: CarryStream = (stream, request) => this.#holdStream(this.#carried, stream, request);

  get #current(): Target {
    return this.#target as Target;
  }

  readonly #memberUrls = (): string[] => clientUrlsOf(this.#current.member);

  readonly #http: HttpHandler = (request, response) => {
    const { member, http } = this.#current;
    if (!member.isReplaced) return http(request, response);
    if (PROBE_URL.test(request.url ?? ''))
      return new StartPages(this.#parts.metrics).handler(request, response);
    const failed = ({ message }: Error): void =>
      respond(response, 503, 'text/plain; charset=utf-8', `${message}\n`);
    const ready = (): void => this.#http(request, response);
    if (this.isClosed) failed(errors.stopped);
    else holdRequest(this.#held, this.#parts.platform.clock, request, response, { ready, failed });
  };

  #addRoute(path: string, kind: 'unary' | 'stream'): void {
    const queues = QUEUING.has(path);
    if (kind === 'unary') this.router.unary(path, (call, bytes) => this.#unary(call, bytes, queues));
    else
      this.router.stream(path, (stream) => {
        if (this.isHolding) this.#holdStream(this.#held, stream);
        else this.#current.router.find(path)?.stream?.(stream);
      });
  }

  /** Keeping a request for a second attempt has a cost, so it is done only if a snapshot may interrupt the call. */
  #unary(call: UnaryCall, bytes: Uint8Array, queues: boolean, arrival = ++this.#arrivals): void {
    const { member, router } = this.#current;
    const handle = router.find(call.path)?.unary;
    const { holdsProposals, sickness } = member.fitness;
    if (
      !queues &&
      !member.isReplaced &&
      !holdsProposals &&
      sickness === undefined &&
      !this.#parts.snapshots.isReceiving
    ) {
      handle?.(call, bytes);
      return;
    }
    // A view would keep the whole receive buffer in memory.
    const request = bytes.buffer.byteLength > 2 * bytes.length ? new Uint8Array(bytes) : bytes;
    const resume = (): void => (call.cancelled ? undefined : this.#unary(call, request, queues, arrival));
    if (this.isHolding) {
      const failed = ({ code, message }: EtcdError): void => call.fail(code, message);
      const canMove = followsRefusals(clientKindOf(call));
      this.#hold(this.#held, { call, arrival, ready: resume, failed }, { bytes: request.length, canMove });
      return;
    }
    const fail: UnaryCall['fail'] = (code, message) => {
      const isSafe =
        message === tryElsewhere.message || (message === errors.stopped.message && REPEATABLE.has(call.path));
      if (isSafe && member.isReplaced && !this.isClosed) resume();
      else call.fail(code, message);
    };
    handle?.(new Attempt(call, fail), request);
  }

  #holdStream(room: WaitingRoom, stream: ServerStream, request?: Uint8Array): void {
    stream.pause();
    stream.onMessage = stream.onHalfClose = stream.onDrain = stream.onCancel = undefined;
    const ready = (): void => {
      this.#current.router.find(stream.path)?.stream?.(stream);
      if (request !== undefined) stream.onMessage?.(request);
      // Without a handler, the dispatcher is still identifying the caller, and resumes the stream itself.
      if (stream.onMessage !== undefined) stream.resume();
    };
    const failed = ({ code, message }: EtcdError): void => stream.end(code, message);
    const canMove = stream.path === Lease.LeaseKeepAlive.path && followsRefusals(clientKindOf(stream));
    if (this.isClosed) failed(errors.stopped);
    else this.#hold(room, { call: stream, ready, failed }, { bytes: 0, canMove });
  }

  /** A call that its client would send to another member waits only briefly, and always fails in the way that is retried. */
  #hold(room: WaitingRoom, held: Waiter, { bytes, canMove }: { bytes: number; canMove: boolean }): void {
    const place = room.hold(canMove ? { ...held, failed: () => held.failed(tryElsewhere) } : held, bytes);
    if (canMove)
      place?.after(this.#parts.platform.clock, HANDOVER_REFUSAL_MS, () => place.failed(tryElsewhere));
  }
}

/** One member's attempt at a call, whose failure goes to the gate instead of the client. */
class Attempt extends ForwardedCall implements UnaryCall {
  readonly fail: UnaryCall['fail'];

  constructor(call: UnaryCall, fail: UnaryCall['fail']) {
    super(call);
    this.fail = fail;
  }

  get onCancel(): (() => void) | undefined {
    return this.call.onCancel;
  }

  set onCancel(listener: (() => void) | undefined) {
    this.call.onCancel = listener;
  }

  reply(message: MessageBytes, released?: () => void): void {
    this.call.reply(message, released);
  }
}
