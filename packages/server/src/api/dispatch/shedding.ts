// Applies member/admission/shed-policy.ts: a sick member refuses calls, so that their clients move to another member. Only a call
// that has not been proposed is ever refused, so that a retry cannot apply it twice. See member/fitness/DESIGN.md.

import { type Clock, coverageMark, EtcdError, errors, GrpcCode, type Timer } from '@quorate/base';
import { crc32c } from '@quorate/host';
import type { CallContext, PeerInfo, ServerStream } from '@quorate/wire';
import { type Fitness, INSTALLING_SNAPSHOT, type Sickness, sickText } from '../../contracts/fitness.ts';
import {
  type CallKind,
  clientKindOf,
  followsRefusals,
  type ShedAction,
  type ShedCall,
  shedPolicy,
} from '../../member/admission/shed-policy.ts';
import { type Waiter, WaitingRoom } from '../../member/admission/waiting-room.ts';
import { loginIndexOf } from '../../state/auth/simple-tokens.ts';
import {
  goClientAttempts,
  lateRefusalTimeouts,
  maxRefusalPauseMs,
  minRefusalPauseMs,
  watchReviewTimeouts,
} from './limits.ts';
import { methods } from './methods.ts';
import { RefusalHistory } from './refusal-history.ts';

/**
 * The error for a shed call. etcd's Go client retries a write only after this text, which otherwise comes from its own balancer.
 */
export const tryElsewhere = new EtcdError(GrpcCode.Unavailable, 'there is no connection available');

const WATCH = methods.Watch.Watch.codec.path;
const KEEP_ALIVE = methods.Lease.LeaseKeepAlive.codec.path;
const LOGIN = methods.Auth.Authenticate.codec.path;

/** A refusal, which is sent after a pause. For a unary call, the policy is consulted again when the pause ends. */
export interface Diversion {
  readonly error: EtcdError;
  readonly pauseMs: number;
}

export interface AbortableStream {
  abort(error: EtcdError): void;
  /**
   * For a watch stream: whether its client could resume it on a member that has compacted up to `compactRevision`. Calling this
   * may send progress notifications.
   */
  prepareToMove?(compactRevision: number): boolean;
}

export interface SheddingOptions {
  readonly clock: Clock;
  readonly electionTimeoutMs: number;
  /** Whether a call that requires a leader must fail with `no leader`. */
  readonly lacksLeader: () => boolean;
}

function retries(call: CallContext): boolean {
  return followsRefusals(clientKindOf(call));
}

function describe(call: CallContext, kind: CallKind): ShedCall {
  return { client: clientKindOf(call), kind, requiresLeader: requiresLeader(call) };
}

/** Whether to refuse a call that was already waiting, unproposed, when the member fell sick. */
export function shedsWaiting(call: CallContext, sickness: Sickness): boolean {
  return (
    sickness === INSTALLING_SNAPSHOT ||
    shedPolicy({ sickness }, describe(call, 'waiting-request')) === 'refuse'
  );
}

export function requiresLeader(call: CallContext): boolean {
  return call.header('hasleader') === 'true';
}

export class Shedding {
  readonly #fitness: Fitness;
  readonly #options: SheddingOptions;
  readonly #unsubscribe: () => void;
  readonly #streams = new Map<AbortableStream, CallContext>();
  readonly #history: RefusalHistory;
  /** The connections with a watch that could not be resumed elsewhere, as of the last review. */
  readonly #anchored = new Set<PeerInfo>();
  /**
   * The calls that wait for a login (see `unlessShed`). Their number needs no limit here, because the work that they wait for is
   * in bounded queues.
   */
  readonly #logins = new WaitingRoom<Waiter & { readonly call: CallContext }>(Number.POSITIVE_INFINITY);
  readonly #paused = new WaitingRoom();
  #reviewTimer: Timer | undefined;
  #isClosed = false;

  constructor(fitness: Fitness, options: SheddingOptions) {
    this.#fitness = fitness;
    this.#options = options;
    this.#history = new RefusalHistory(options.clock);
    this.#unsubscribe = fitness.onChange(() => this.#changed());
  }

  get isActive(): boolean {
    return this.#fitness.sickness !== undefined;
  }

  /** For a unary call that needs the cluster, or a login. Undefined: it is served, or waits, as usual. */
  divertCall(call: CallContext, request: Uint8Array): Diversion | undefined {
    const sickness = this.#fitness.sickness;
    if (sickness === undefined) return undefined;
    const kind = call.path === LOGIN ? 'new-login' : 'new-request';
    const verdict = this.#judge(call, kind);
    switch (verdict) {
      case 'wait':
        return undefined;
      case 'drain':
        this.#drainIfStuck(call);
        return undefined;
      case 'drain-and-delay': {
        const later = describe(call, kind);
        call.drainConnection?.(() => !this.#isClosed && this.#verdictOn(later) === verdict);
        return undefined;
      }
      case 'offer':
        return this.#offers(call, crc32c(request)) ? { error: tryElsewhere, pauseMs: 0 } : undefined;
      case 'refuse':
        this.#drainIfStuck(call);
        return { error: tryElsewhere, pauseMs: this.#pauseMs(call, sickness) };
      case 'refuse-late':
        if (sickness.isLasting) call.drainConnection?.();
        return {
          error: sickness.cause === 'no-leader' ? errors.noLeader : this.#sickError,
          pauseMs: (sickness.isLasting ? 1 : lateRefusalTimeouts) * this.#options.electionTimeoutMs,
        };
    }
  }

  /** For a stream that is being opened. Only watch and keep-alive streams are diverted. */
  divertStream(call: CallContext): Diversion | undefined {
    if (!isResumable(call)) return undefined;
    const verdict = this.#judge(call, call.path === WATCH ? 'new-watch' : 'new-keep-alive');
    if (verdict === 'refuse') this.#drainIfStuck(call);
    else if (verdict !== 'offer' || !this.#offers(call, 0)) return undefined;
    // The Go client pauses before it reopens a keep-alive stream, but not every version does so for a watch.
    return { error: this.#sickError, pauseMs: call.path === WATCH ? minRefusalPauseMs : 0 };
  }

  /**
   * Ends a new watch stream if its token cannot be checked now, or was issued by another member while that member had no quorum.
   * The Go client then logs in again, whereas it would abandon a watch that is denied. @returns whether the stream is being ended
   */
  asksForNewLogin(stream: ServerStream, authError: EtcdError | undefined): boolean {
    if (authError === undefined || clientKindOf(stream) !== 'go') return false;
    if (authError.code !== GrpcCode.Unavailable && loginIndexOf(stream.header('token') ?? '') !== 0)
      return false;
    const end = (): void => this.endUnread(stream, tryElsewhere);
    if (!this.pause({ pauseMs: minRefusalPauseMs }, { call: stream, ready: end, failed: ignore })) end();
    return true;
  }

  /** Whether to fail the health check. Quorate's client then moves all its watches to another member. */
  failsProbe(call: CallContext): boolean {
    return (
      this.#fitness.sickness?.othersServe === 'likely' &&
      requiresLeader(call) &&
      !this.#anchored.has(call.peer)
    );
  }

  /** The waiter is ready after the pause, or when the member recovers. False if there is no pause, or no room. */
  pause({ pauseMs }: Pick<Diversion, 'pauseMs'>, waiter: Waiter, bytes = 0): boolean {
    if (pauseMs === 0 || !this.#paused.hasRoomFor(bytes)) return false;
    coverageMark('a sick member pauses a refusal');
    const place = this.#paused.hold(waiter, bytes);
    place?.after(this.#options.clock, pauseMs, place.ready);
    return true;
  }

  /**
   * Ends a stream that has received no request yet. The Go client's `KeepAliveOnce` fails with `EOF`, and does not retry, if its
   * stream ends before it has sent the request. So a new keep-alive stream is ended only once its request arrives, or after a
   * short wait.
   */
  endUnread(stream: ServerStream, { code, message }: EtcdError, openedMs?: number): void {
    const { clock } = this.#options;
    const waitMs = maxRefusalPauseMs - (openedMs === undefined ? 0 : clock.nowMs() - openedMs);
    if (stream.path !== KEEP_ALIVE || code !== GrpcCode.Unavailable || !retries(stream) || waitMs <= 0) {
      stream.end(code, message);
      return;
    }
    const end = (): void => {
      timer.cancel();
      stream.onMessage = stream.onHalfClose = ignore;
      stream.end(code, message);
    };
    const timer = clock.setTimer(waitMs, end);
    stream.onMessage = stream.onHalfClose = end;
    stream.resume();
  }

  /**
   * For a login, or the wait for one to be applied here, which a client can safely repeat elsewhere.
   * @returns the outcome of `work`, `tryElsewhere` if this member cannot finish it, or `requestCanceled`
   */
  unlessShed<T>(call: CallContext, work: Promise<T>): Promise<T | EtcdError> {
    // A login that a sick member has admitted is served from local state.
    if (!retries(call) || (call.path === LOGIN && this.isActive)) return work;
    return new Promise((resolve) => {
      const place = this.#logins.hold({ call, ready: () => resolve(work), failed: resolve });
      if (this.#shedsLogin(call))
        place?.after(
          this.#options.clock,
          this.#minPauseMs,
          () => this.#shedsLogin(call) && place.failed(tryElsewhere),
        );
      work.then(place?.ready, place?.ready);
    });
  }

  /**
   * Registers a watch or keep-alive stream, to be ended when the policy wants its client on another member. Other streams are
   * ignored.
   */
  add(call: CallContext, stream: AbortableStream): void {
    if (isResumable(call)) this.#streams.set(stream, call);
  }

  delete(stream: AbortableStream): void {
    this.#streams.delete(stream);
  }

  close(): void {
    this.#isClosed = true;
    this.#unsubscribe();
    this.#reviewTimer?.cancel();
    this.#paused.releaseSoon(this.#options.clock);
  }

  #judge(call: CallContext, kind: CallKind): ShedAction {
    return this.#verdictOn(describe(call, kind));
  }

  #verdictOn(call: ShedCall): ShedAction {
    const { sickness, isOutOfTouch } = this.#fitness;
    return shedPolicy({ sickness, isOutOfTouch, lacksLeader: this.#options.lacksLeader() }, call);
  }

  #changed(): void {
    if (!this.isActive) this.#history.clear();
    if (!this.isActive || this.#fitness.sickness?.isEnding === true)
      this.#paused.releaseSoon(this.#options.clock);
    for (const [stream, call] of [...this.#streams]) {
      if (call.path === KEEP_ALIVE && this.#judge(call, 'open-keep-alive') === 'refuse')
        this.#move(stream, call);
    }
    this.#reviewWatches();
    for (const { waiter, failed } of this.#logins.places)
      if (waiter !== undefined && this.#shedsLogin(waiter.call)) failed(tryElsewhere);
  }

  /**
   * Ends the watch streams that should move to another member. This repeats while the member is sick, because a load balancer
   * whose health check has not failed yet may route a watch back here.
   */
  #reviewWatches(): void {
    const { clock, electionTimeoutMs } = this.#options;
    this.#reviewTimer?.cancel();
    this.#anchored.clear();
    if (!this.isActive) return;
    this.#reviewTimer = clock.setTimer(watchReviewTimeouts * electionTimeoutMs, () => this.#reviewWatches());
    const bound = this.#fitness.compactionBound;
    for (const [stream, call] of [...this.#streams]) {
      if (call.path !== WATCH) continue;
      if (stream.prepareToMove?.(bound) !== true) {
        coverageMark('a sick member keeps a watch that could not be resumed');
        this.#anchored.add(call.peer);
      } else if (this.#judge(call, 'open-watch') === 'refuse') this.#move(stream, call);
    }
  }

  /** The GOAWAY comes first, so that the client reopens the stream on another connection. */
  #move(stream: AbortableStream, call: CallContext): void {
    call.drainConnection?.();
    stream.abort(this.#sickError);
  }

  #offers(call: CallContext, checksum: number): boolean {
    if (!this.#history.keepsReturning(call, checksum)) return true;
    this.#drainIfStuck(call);
    return false;
  }

  /**
   * Sends GOAWAY on a connection that has been refused for an election timeout. That delay limits how often a client reconnects.
   * Quorate's client needs no GOAWAY, because it switches connections by itself.
   */
  #drainIfStuck(call: CallContext): void {
    if (clientKindOf(call) === 'quorate' || this.#fitness.sickness?.othersServe === 'doubtful') return;
    if (this.#history.refusedForMs(call.peer) < this.#options.electionTimeoutMs) return;
    coverageMark('a sick member drains a connection');
    call.drainConnection?.();
  }

  /**
   * Whether to refuse a call that waits in `unlessShed`. A keep-alive stream that waits for its token is refused as early as a
   * login.
   */
  #shedsLogin(call: CallContext): boolean {
    const isUrgent = call.path === LOGIN || call.path === KEEP_ALIVE;
    return this.#judge(call, isUrgent ? 'waiting-login' : 'waiting-request') === 'refuse';
  }

  get #minPauseMs(): number {
    return Math.max(minRefusalPauseMs, this.#options.electionTimeoutMs / 10);
  }

  /** Never `no leader`, on which the Go client closes a watch instead of resuming it. */
  get #sickError(): EtcdError {
    return new EtcdError(GrpcCode.Unavailable, sickText(this.#fitness.sickness?.cause ?? 'no-leader'));
  }

  /**
   * The Go client gives up after a fixed number of attempts. The pause spreads those attempts over at least the time that the
   * call would have waited here, so that a client with no other member to try loses nothing.
   */
  #pauseMs(call: CallContext, { othersServe }: Sickness): number {
    const { clock, electionTimeoutMs } = this.#options;
    if (othersServe === 'doubtful') return electionTimeoutMs;
    const shareMs = (call.deadlineMs - clock.nowMs()) / goClientAttempts;
    return Math.max(this.#minPauseMs, Math.min(2 * shareMs, maxRefusalPauseMs));
  }
}

function isResumable({ path }: CallContext): boolean {
  return path === WATCH || path === KEEP_ALIVE;
}

function ignore(): void {}
