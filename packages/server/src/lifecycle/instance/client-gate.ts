// The client ports, which stay open while the `Member` is replaced to install a snapshot. Until the new `Member` is ready, the
// gate holds new calls, open streams, and the calls that the old one certainly did not propose. See ../DESIGN.md.
import { coverageMark, type EtcdError, errors, type Timer } from '@quorate/base';
import { services } from '@quorate/proto';
import {
  GrpcRouter,
  type HttpHandler,
  type Listener,
  type ServerStream,
  type UnaryCall,
} from '@quorate/wire';
import { Attempt } from '../../api/dispatch/attempt.ts';
import type { Complete } from '../../api/dispatch/completion.ts';
import { ObservedCall } from '../../api/dispatch/observed-call.ts';
import { tryElsewhere } from '../../api/dispatch/shedding.ts';
import { holdRequest } from '../../api/gateway/deadline.ts';
import { respond } from '../../api/ops/ops-http.ts';
import { StartPages } from '../../api/ops/start-pages.ts';
import type { Departures, QueueEntry } from '../../api/v3/concurrency/departures.ts';
import type { InterruptedWait } from '../../api/v3/concurrency/wait-queue.ts';
import type { CarryStream } from '../../api/v3/long-running-calls.ts';
import { clientKindOf, followsRefusals } from '../../member/admission/shed-policy.ts';
import { type Waiter, WaitingRoom } from '../../member/admission/waiting-room.ts';
import type { Member } from '../../member/member.ts';
import { HANDOVER_REFUSAL_MS, MAX_HANDOVER_MS } from '../limits.ts';
import { clientUrlsOf } from './console-pages.ts';
import type { InstancePorts } from './platform.ts';
import type { InstanceParts } from './shared.ts';

const { Auth, Election, KV, Lease, Lock } = services;
/** These calls wait in the queue of a lock or an election, possibly for long. The new `Member` resumes their wait. */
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
  readonly departures: Departures;
}

export class ClientGate {
  /** Leads to the current member's router. */
  readonly router: GrpcRouter = new GrpcRouter();
  readonly ports: InstancePorts;
  readonly #parts: InstanceParts;
  readonly #held = new WaitingRoom();
  /** Streams that were already open, and queued Lock and Campaign calls. They take no further memory, so there is no limit. */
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
      target.departures.inherit(previous.departures);
      this.#carried.release();
      this.#held.release();
      return [];
    }
    for (const route of target.router.routes())
      this.#addRoute(route.path, route.unary === undefined ? 'stream' : 'unary');
    metrics.bindGrpc(this.router, config.metrics === 'extensive');
    return this.ports.openToClients(this.#http, this.router, this.#memberUrls);
  }

  /** Waits up to `timeoutMs` for open calls to end. */
  close(timeoutMs: number): Promise<void> {
    this.#timeout?.cancel();
    for (const place of [...this.#carried.places, ...this.#held.places]) place.failed(errors.stopped);
    this.#closed ??= this.ports.drainClients(timeoutMs).then(() => this.ports.close());
    return this.#closed;
  }

  /** Holds an open stream for the new `Member` instead of ending it, because a watch might not be resumable on another member. */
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
    if (QUEUING.has(path)) this.router.unary(path, (call, bytes) => this.#attempt(call, bytes));
    else if (kind === 'unary') this.router.unary(path, (call, bytes) => this.#unary(call, bytes));
    else
      this.router.stream(path, (stream) => {
        if (this.isHolding) this.#holdStream(this.#held, stream);
        else this.#current.router.find(path)?.stream?.(stream);
      });
  }

  /** Keeping a request for a second attempt has a cost, so it is done only if a snapshot may interrupt the call. */
  #unary(call: UnaryCall, bytes: Uint8Array): void {
    const { member, router } = this.#current;
    const { holdsProposals, sickness } = member.fitness;
    if (member.isReplaced || holdsProposals || sickness !== undefined || this.#parts.snapshots.isReceiving)
      this.#attempt(call, bytes);
    else router.find(call.path)?.unary?.(call, bytes);
  }

  #attempt(call: UnaryCall, bytes: Uint8Array, arrival = ++this.#arrivals, unreported?: Complete): void {
    // A view would keep the whole receive buffer in memory.
    const request = bytes.buffer.byteLength > 2 * bytes.length ? new Uint8Array(bytes) : bytes;
    if (this.isHolding) {
      this.#holdCall(call, request, arrival, unreported);
      return;
    }
    const { member, router } = this.#current;
    const attempt = new Attempt(call, (message, complete) => {
      // Once the next member serves, later writes of the connection may have gone ahead. So a write that the old member refuses
      // that late, for example after a pause, goes back to its client.
      const isSafe = REPEATABLE.has(call.path)
        ? message === tryElsewhere.message || message === errors.stopped.message
        : message === tryElsewhere.message && member === this.#current.member;
      const repeats = isSafe && member.isReplaced && !this.isClosed && !call.cancelled;
      if (repeats) this.#attempt(call, request, arrival, complete);
      // A client that is told to retry on another member keeps its key in the queue of the lock or election.
      else if (message !== tryElsewhere.message) this.#leaveQueue(call);
      return repeats;
    });
    call.onCancel = () => {
      attempt.onCancel?.();
      this.#leaveQueue(call);
    };
    router.find(call.path)?.unary?.(attempt, request);
  }

  #holdCall(call: UnaryCall, request: Uint8Array, arrival: number, unreported: Complete | undefined): void {
    coverageMark('a call is held during a snapshot');
    const ready = (): void => this.#attempt(call, request, arrival);
    const failed = ({ code, message }: EtcdError): void => {
      this.#leaveQueue(call);
      (unreported === undefined ? call : new ObservedCall(call, unreported)).fail(code, message);
    };
    const held = { call, arrival, ready, failed };
    const canMove = followsRefusals(clientKindOf(call));
    call.onCancel = undefined;
    if (queueEntryOf(call) === undefined) this.#hold(this.#held, held, { bytes: request.length, canMove });
    // A queued Lock or Campaign call is held as long as a stream, because a retry on another member would write its key again.
    else this.#carried.hold(canMove ? retriedElsewhere(held) : held);
  }

  /** Removes the queued key of an interrupted Lock or Campaign call that ends before a handler has resumed it. */
  #leaveQueue(call: UnaryCall): void {
    const entry = queueEntryOf(call);
    call.state = undefined;
    if (entry !== undefined) this.#current.departures.add(entry);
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

  /**
   * With `canMove`, the client would retry on another member, so the call waits only briefly and fails only with `tryElsewhere`.
   */
  #hold(room: WaitingRoom, held: Waiter, { bytes, canMove }: { bytes: number; canMove: boolean }): void {
    const place = room.hold(canMove ? retriedElsewhere(held) : held, bytes);
    if (canMove)
      place?.after(this.#parts.platform.clock, HANDOVER_REFUSAL_MS, () => place.failed(tryElsewhere));
  }
}

function retriedElsewhere(held: Waiter): Waiter {
  return { ...held, failed: () => held.failed(tryElsewhere) };
}

function queueEntryOf({ state }: UnaryCall): QueueEntry | undefined {
  return (state as InterruptedWait | undefined)?.entry;
}
