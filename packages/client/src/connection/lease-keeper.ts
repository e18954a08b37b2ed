/** Renews one lease, and reports when it is lost. */

import { Backoff, CallerContext, systemClock, type Timer } from '@quorate/base';
import type { LeaseKeepAliveResponse } from '@quorate/proto';
import { callBack, setPausableTimeout } from '@quorate/wire';
import { numberOption } from '../common/ignored-options.ts';
import {
  FAILOVER_WAIT_MS,
  FIRST_RENEWAL_MS,
  KEEP_ALIVE_FRACTION,
  KEEP_ALIVE_MIN_MS,
  MAX_TIMER_MS,
  STREAM_RESUME_MAX_MS,
  STREAM_RESUME_MIN_MS,
} from '../common/limits.ts';
import type { Caller } from './caller.ts';
import { RenewalStream, type Renewer, type StreamEnd } from './renewal-stream.ts';

export interface KeepAliveOptions {
  /** When the lease ends unless it is renewed (performance.now milliseconds), if that is known. */
  readonly expiresMs?: number;
  /** Called for every renewal. */
  readonly onRenewed?: (response: LeaseKeepAliveResponse) => void;
  /** Called once when the lease has expired or was revoked, or could not be renewed in time. */
  readonly onLost: () => void;
}

/** This lease's use of a stream. */
interface Line extends Renewer {
  readonly stream: RenewalStream;
}

export class LeaseKeeper {
  readonly #caller: Caller;
  readonly #context = new CallerContext();
  readonly #id: bigint;
  readonly #options: KeepAliveOptions;
  #line: Line | undefined;
  /** The previous line, kept until a response arrives. If members are slow, the response to its last renewal may arrive first. */
  #formerLine: Line | undefined;
  /** Waits for the next renewal, for its response, or to open the next stream. */
  #timer: NodeJS.Timeout | undefined;
  /** Reports the lease as lost when it expires. It always runs, because a silent member neither responds nor breaks the stream. */
  #expiryTimer: NodeJS.Timeout | undefined;
  /**
   * Limits the wait for the first renewal if the TTL is unknown. Process pauses extend it, because they then do not prove that
   * the lease has expired.
   */
  readonly #firstRenewal: Timer | undefined;
  #stopped = false;
  /** When the lease is over unless renewed (performance.now milliseconds). */
  #expiresMs: number;
  /** The time between renewals, and how long each may wait for its response before the client looks for another member. */
  #intervalMs: number;
  readonly #backoff = new Backoff(STREAM_RESUME_MIN_MS, STREAM_RESUME_MAX_MS);
  /** A refused renewal ends its whole stream, so a lease that may have caused a refusal gets a stream of its own. */
  #needsOwnStream = false;

  constructor(caller: Caller, id: bigint, options: KeepAliveOptions) {
    this.#caller = caller;
    this.#id = id;
    this.#options = options;
    const expiresMs = numberOption('expiresMs', options.expiresMs);
    this.#expiresMs = expiresMs ?? performance.now() + FIRST_RENEWAL_MS;
    this.#intervalMs = intervalOf(this.#expiresMs - performance.now());
    if (expiresMs === undefined) {
      this.#firstRenewal = setPausableTimeout(systemClock, FIRST_RENEWAL_MS, () => this.#lost());
      // This keeps the process alive meanwhile.
      this.#expiryTimer = setTimeout(() => {}, MAX_TIMER_MS);
    } else this.#watchExpiry();
    void this.#open();
  }

  /** Whether the TTL has passed. This can be true before `onLost` is called, as after a pause of the process. */
  get isOverdue(): boolean {
    return performance.now() >= this.#expiresMs;
  }

  /** Stops renewing. The lease expires when its TTL has passed. */
  stop(): void {
    this.#stopped = true;
    clearTimeout(this.#timer);
    clearTimeout(this.#expiryTimer);
    this.#firstRenewal?.cancel();
    this.#line?.stream.leave(this.#line);
    this.#line = undefined;
    this.#endFormer();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.stop();
  }

  async #open(): Promise<void> {
    try {
      const stream = await (this.#needsOwnStream
        ? RenewalStream.open(this.#caller)
        : RenewalStream.shared(this.#caller));
      const line: Line = {
        stream,
        onRenewed: (response, sentMs) => this.#renewed(line, response, sentMs),
        onEnd: (end) => this.#broken(line, end),
      };
      stream.join(line);
      if (this.#stopped) {
        stream.leave(line);
        return;
      }
      this.#line = line;
      this.#renew();
    } catch {
      // No endpoint responds. The connection records the reason; only the lease's remaining time matters here.
      this.#retry();
    }
  }

  #renew(): void {
    if (this.#line === undefined || this.#follow()) return;
    this.#line.stream.renew(this.#line, this.#id);
    // The lease's time runs during a pause too, so this timeout is not extended. The socket is read first, however.
    const timer: NodeJS.Timeout = setTimeout(
      () => setImmediate(() => this.#timer === timer && this.#unanswered()),
      this.#intervalMs,
    );
    this.#timer = timer;
  }

  /** Looks for another member. If there is none, the response may still arrive. */
  #unanswered(): void {
    if (this.#line === undefined || this.#follow()) return;
    this.#line.stream.reportSilence();
    this.#timer = setTimeout(() => this.#unanswered(), FAILOVER_WAIT_MS);
  }

  /**
   * Moves to the channel that calls now use, if that has changed. It does not move as soon as the calls do: a renewal gets its
   * full time to receive a response, even if calls with shorter deadlines keep moving the client between slow members.
   */
  #follow(): boolean {
    const line = this.#line;
    if (line === undefined || !line.stream.isLeftBehind) return false;
    this.#endFormer();
    this.#formerLine = line;
    this.#line = undefined;
    clearTimeout(this.#timer);
    void this.#open();
    return true;
  }

  #endFormer(): void {
    this.#formerLine?.stream.leave(this.#formerLine);
    this.#formerLine = undefined;
  }

  #renewed(line: Line, response: LeaseKeepAliveResponse, sentMs: number): void {
    if (this.#stopped) return;
    if (response.TTL <= 0) {
      this.#lost();
      return;
    }
    this.#firstRenewal?.cancel();
    const ttlMs = response.TTL * 1000;
    this.#expiresMs = sentMs + ttlMs;
    this.#watchExpiry();
    this.#endFormer();
    if (line === this.#line) {
      this.#backoff.reset();
      clearTimeout(this.#timer);
      this.#intervalMs = intervalOf(ttlMs);
      this.#timer = setTimeout(() => this.#renew(), this.#intervalMs);
    }
    this.#context.run(() => callBack(() => this.#options.onRenewed?.(response)));
  }

  #watchExpiry(): void {
    clearTimeout(this.#expiryTimer);
    const leftMs = Math.max(0, this.#expiresMs - performance.now());
    this.#expiryTimer = setTimeout(
      () => {
        if (this.isOverdue) this.#lost();
        else this.#watchExpiry();
      },
      Math.min(leftMs, MAX_TIMER_MS),
    );
  }

  #broken(line: Line, { isSuspect, isOverloaded }: StreamEnd): void {
    if (this.#stopped || this.#line !== line) return;
    this.#line = undefined;
    this.#needsOwnStream ||= isSuspect;
    // Leave an overloaded member only once a renewal is overdue, because that moves the whole client.
    if (isOverloaded && this.#expiresMs - performance.now() < 2 * this.#intervalMs)
      line.stream.reportSilence();
    this.#retry();
  }

  #retry(): void {
    if (this.#stopped) return;
    if (this.#caller.connection.closed) {
      this.#lost();
      return;
    }
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => void this.#open(), this.#backoff.nextMs());
  }

  #lost(): void {
    this.stop();
    this.#context.run(() => callBack(() => this.#options.onLost()));
  }
}

function intervalOf(ttlMs: number): number {
  return Math.min(Math.max(KEEP_ALIVE_MIN_MS, ttlMs * KEEP_ALIVE_FRACTION), MAX_TIMER_MS);
}
