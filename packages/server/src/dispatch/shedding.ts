// Sends the clients of a sick member elsewhere. Only a call that has not been proposed is ever refused, so that a retry cannot
// apply it twice. See member/fitness/DESIGN.md.
import { type Clock, coverageMark, crc32c, EtcdError, errors, GrpcCode, tunable } from '@quorate/base';
import type { CallContext, ServerStream } from '@quorate/wire';
import { type Fitness, type Sickness, sickText } from '../contracts/fitness.ts';
import {
  goClientAttempts,
  maxCallsAwaitingLeader,
  maxRefusalPauseMs,
  maxRememberedRefusals,
  maxWaitingRequestBytes,
  minRefusalPauseMs,
  refusalsBeforeServing,
  repeatedWithinMs,
  sameDeadlineMs,
} from './limits.ts';
import { methods } from './methods.ts';

/** etcd's Go client retries a write only after this text, which otherwise comes from its own balancer. */
export const tryElsewhere = new EtcdError(GrpcCode.Unavailable, 'there is no connection available');

const WATCH = methods.Watch.Watch.codec.path;
const KEEP_ALIVE = methods.Lease.LeaseKeepAlive.codec.path;
const LOGIN = methods.Auth.Authenticate.codec.path;

/** A refusal, which is sent after a pause. A unary call is judged again then. */
export interface Diversion {
  readonly error: EtcdError;
  readonly pauseMs: number;
}

export interface AbortableStream {
  abort(error: EtcdError): void;
}

export interface SheddingOptions {
  readonly clock: Clock;
  readonly electionTimeoutMs: number;
  /** Whether a call that requires a leader is due the error `no leader`. */
  readonly lacksLeader: () => boolean;
}

/** Whether the caller is etcd's Go client or Quorate's, which send a call again after `tryElsewhere`. */
function retries(call: CallContext): boolean {
  if (call.header('quorate-retries') === 'true') return true;
  return (
    call.header('client-api-version') !== undefined &&
    call.header('user-agent')?.includes('grpc-go/') === true
  );
}

/** Whether to refuse a call that was already waiting, unproposed, when the member fell sick. */
export function shedsWaiting(call: CallContext, sickness: Sickness): boolean {
  return sickness.othersServe === 'likely' && !hasReserve(sickness) && retries(call);
}

export function requiresLeader(call: CallContext): boolean {
  return call.header('hasleader') === 'true';
}

export class Shedding {
  readonly #fitness: Fitness | undefined;
  readonly #options: SheddingOptions;
  readonly #unsubscribe: (() => void) | undefined;
  readonly #streams = new Map<AbortableStream, CallContext>();
  /** Recent refusals by connection and request. */
  readonly #refusals = new Map<string, { count: number; atMs: number }>();
  /** Calls in `unlessShed`, by the function that refuses them. */
  readonly #waiting = new Map<() => void, CallContext>();
  #pausedCalls = 0;
  #pausedBytes = 0;

  constructor(fitness: Fitness | undefined, options: SheddingOptions) {
    this.#fitness = fitness;
    this.#options = options;
    this.#unsubscribe = fitness?.onChange(() => this.#changed());
  }

  get isActive(): boolean {
    return this.#fitness?.sickness !== undefined;
  }

  /** For a unary call that needs the cluster, or a login. Undefined: it is served, or waits, as usual. */
  divertCall(call: CallContext, request: Uint8Array): Diversion | undefined {
    const sickness = this.#fitness?.sickness;
    if (sickness === undefined || sickness.othersServe === 'no') return undefined;
    if (!retries(call)) return call.path === LOGIN ? undefined : this.#divertOther(call, sickness);
    if (
      call.path === LOGIN ||
      hasReserve(sickness) ||
      (requiresLeader(call) && this.#options.lacksLeader())
    ) {
      const isDiverted = sickness.othersServe === 'likely' && this.#hasAlternative(call, crc32c(request));
      return isDiverted ? { error: tryElsewhere, pauseMs: 0 } : undefined;
    }
    return { error: tryElsewhere, pauseMs: this.#pauseMs(call, sickness) };
  }

  /** For a stream that is being opened. Only watch and keep-alive streams are diverted. */
  divertStream(call: CallContext): Diversion | undefined {
    const error = isResumable(call) ? this.#streamError(call) : undefined;
    if (error === undefined) return undefined;
    // Renewals need no disk, so a client that comes back keeps its leases here.
    if (
      call.path === KEEP_ALIVE &&
      this.#fitness?.isOutOfTouch === false &&
      !this.#fitness.reasons.includes('no-leader')
    )
      return undefined;
    const isDue = requiresLeader(call) && this.#options.lacksLeader();
    if (isDue && !(retries(call) && this.#hasAlternative(call, 0))) return undefined;
    // The Go client pauses before it reopens a keep-alive stream, but not every version does so for a watch.
    return { error, pauseMs: call.path === WATCH ? minRefusalPauseMs : 0 };
  }

  /** Calls `resume` after the pause. False if there is none, or too many calls are paused already. */
  pause({ pauseMs }: Diversion, bytes: number, resume: () => void): boolean {
    const hasRoom =
      this.#pausedCalls < maxCallsAwaitingLeader &&
      this.#pausedBytes + bytes <= tunable('waitingBytes', maxWaitingRequestBytes);
    if (pauseMs === 0 || !hasRoom) return false;
    coverageMark('a sick member pauses a refusal');
    this.#pausedCalls++;
    this.#pausedBytes += bytes;
    this.#options.clock.setTimer(pauseMs, () => {
      this.#pausedCalls--;
      this.#pausedBytes -= bytes;
      resume();
    });
    return true;
  }

  /**
   * Ends a stream that has received no request yet. The Go client's `KeepAliveOnce` fails with `EOF`, and does not retry, if its
   * stream ends before it has sent the request. So a new keep-alive stream gets a moment for that.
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
   * @returns the outcome of `work`, or `tryElsewhere` if this member cannot finish it
   */
  unlessShed<T>(call: CallContext, work: Promise<T>): Promise<T | typeof tryElsewhere> {
    // A login that a sick member has admitted is served from local state.
    if (!retries(call) || (call.path === LOGIN && this.isActive)) return work;
    return new Promise((resolve, reject) => {
      const refuse = (): void => resolve(tryElsewhere);
      const judge = (): void => (this.#shedsLogin(call) ? refuse() : undefined);
      const timer = this.#shedsLogin(call)
        ? this.#options.clock.setTimer(this.#minPauseMs, judge)
        : undefined;
      this.#waiting.set(refuse, call);
      void work.then(resolve, reject).finally(() => {
        timer?.cancel();
        this.#waiting.delete(refuse);
      });
    });
  }

  /** Ends the stream when its client is better off elsewhere, if it is a watch or keep-alive stream. */
  add(call: CallContext, stream: AbortableStream): void {
    if (isResumable(call)) this.#streams.set(stream, call);
  }

  delete(stream: AbortableStream): void {
    this.#streams.delete(stream);
  }

  close(): void {
    this.#unsubscribe?.();
  }

  #changed(): void {
    if (!this.isActive) this.#refusals.clear();
    for (const [stream, call] of [...this.#streams]) {
      const error = this.#streamError(call);
      if (error !== undefined) stream.abort(error);
    }
    for (const [refuse, call] of this.#waiting) if (this.#shedsLogin(call)) refuse();
  }

  /** The Go client logs in before it opens a stream, so logins move as early as keep-alive streams do. */
  #shedsLogin(call: CallContext): boolean {
    const { sickness, isOutOfTouch = false } = this.#fitness ?? {};
    if (isOutOfTouch && (call.path === LOGIN || call.path === KEEP_ALIVE)) return true;
    return sickness !== undefined && shedsWaiting(call, sickness);
  }

  get #minPauseMs(): number {
    return Math.max(minRefusalPauseMs, this.#options.electionTimeoutMs / 10);
  }

  /** Never `no leader`, on which the Go client closes a watch instead of resuming it. */
  #streamError(call: CallContext): EtcdError | undefined {
    const { sickness, isOutOfTouch = false } = this.#fitness ?? {};
    // A short lease would not survive the wait until the member counts as sick.
    if (isOutOfTouch && call.path === KEEP_ALIVE && retries(call)) return sickError('no-leader');
    if (sickness === undefined || sickness.othersServe === 'no') return undefined;
    const { reason, othersServe, isLasting } = sickness;
    let isEnded: boolean;
    if (reason !== 'no-leader') isEnded = !hasReserve(sickness) && (retries(call) || call.path === WATCH);
    else if (othersServe === 'likely') isEnded = retries(call) || (isLasting && !requiresLeader(call));
    else isEnded = retries(call) && !requiresLeader(call);
    return isEnded ? sickError(reason) : undefined;
  }

  /** A caller that may not retry waits through an election or a short stall, unless it has asked not to. */
  #divertOther(call: CallContext, { reason, othersServe, isLasting }: Sickness): Diversion | undefined {
    const error = reason === 'no-leader' ? errors.noLeader : sickError(reason);
    if (requiresLeader(call) && reason === 'no-leader') return undefined;
    if (requiresLeader(call) && reason !== 'disk-full') return { error, pauseMs: 0 };
    return isLasting && othersServe === 'likely'
      ? { error, pauseMs: this.#options.electionTimeoutMs }
      : undefined;
  }

  /**
   * The Go client gives up after a fixed number of attempts. The pause stretches them over at least the time that the call would
   * have waited here, so that a client with no other member to turn to loses nothing.
   */
  #pauseMs(call: CallContext, { othersServe }: Sickness): number {
    const { clock, electionTimeoutMs } = this.#options;
    if (othersServe === 'doubtful') return electionTimeoutMs;
    const shareMs = (call.deadlineMs - clock.nowMs()) / goClientAttempts;
    return Math.max(this.#minPauseMs, Math.min(2 * shareMs, maxRefusalPauseMs));
  }

  /** A request that keeps coming back on one connection has nowhere else to go, and gets the response that it would have got. */
  #hasAlternative({ peer, path, deadlineMs }: CallContext, checksum: number): boolean {
    // A retry has the deadline of its first attempt, unlike a new call with the same request.
    const deadline = Math.round(deadlineMs / sameDeadlineMs);
    const key = `${peer.remoteAddress} ${peer.remotePort} ${path} ${checksum} ${deadline}`;
    const nowMs = this.#options.clock.nowMs();
    const last = this.#refusals.get(key);
    const count = last !== undefined && nowMs - last.atMs < repeatedWithinMs ? last.count + 1 : 1;
    if (this.#refusals.size >= maxRememberedRefusals) this.#refusals.clear();
    this.#refusals.set(key, { count: count % (refusalsBeforeServing + 1), atMs: nowMs });
    return count <= refusalsBeforeServing;
  }
}

/** With its reserve, a member whose disk is full still follows the log and responds to every call. */
function hasReserve({ reason, isLasting }: Sickness): boolean {
  return reason === 'disk-full' && !isLasting;
}

function isResumable({ path }: CallContext): boolean {
  return path === WATCH || path === KEEP_ALIVE;
}

function sickError(reason: Sickness['reason']): EtcdError {
  return new EtcdError(GrpcCode.Unavailable, sickText(reason));
}

function ignore(): void {}
