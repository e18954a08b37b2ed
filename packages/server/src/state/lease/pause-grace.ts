// Delays lease expiry after this process was frozen or blocked, because renewals that were sent in time may still wait in its
// sockets. For a grace period, deadlines are compared with the start of the pause instead of the current time.
import type { Clock } from '@quorate/base';
import { MAX_PAUSE_GRACE_MS } from './limits.ts';

export class PauseGrace {
  readonly #clock: Clock;
  readonly #pauseMs: number;
  #seenMs: number;
  #heldAtMs = 0;
  #resumedMs = 0;
  #graceEndMs = Number.NEGATIVE_INFINITY;

  /** A gap of more than `pauseMs` between two calls of `cutoffMs` is a pause. */
  constructor(clock: Clock, pauseMs: number) {
    this.#clock = clock;
    this.#pauseMs = pauseMs;
    this.#seenMs = clock.nowMs();
  }

  /** Leases whose deadline is not after this time are expired. It never decreases, so an expired lease stays expired. */
  cutoffMs(): number {
    const nowMs = this.#clock.nowMs();
    const gapMs = nowMs - this.#seenMs;
    if (gapMs > this.#pauseMs) {
      // Advance the cutoff with each pause, so that leases still expire in a process that stalls repeatedly.
      this.#heldAtMs = this.#seenMs < this.#graceEndMs ? this.#resumedMs : this.#seenMs;
      this.#resumedMs = nowMs;
      this.#graceEndMs = nowMs + Math.min(gapMs, MAX_PAUSE_GRACE_MS);
    }
    this.#seenMs = nowMs;
    return nowMs < this.#graceEndMs ? this.#heldAtMs : nowMs;
  }
}
