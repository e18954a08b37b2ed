// Counts down checkpointed leases on every member, so that a new leader continues where the old one was. This is safe
// because a checkpointed lease cannot be renewed without a log entry that clears the checkpoint.
import type { Clock } from '@quorate/base';
import { LargeMap } from './large-map.ts';
import { MAX_COUNTDOWN_STEP_MS } from './limits.ts';

export class Countdown {
  readonly #clock: Clock;
  /** By lease ID, on the scale of `elapsedMs`. */
  #deadlines = new LargeMap<bigint, number>();
  #isRunning = false;
  #elapsedMs = 0;
  #readAtMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Time during which clients could renew. It never runs faster than the clock, and skips pauses of this process. */
  elapsedMs(): number {
    const nowMs = this.#clock.nowMs();
    if (this.#isRunning) this.#elapsedMs += Math.min(nowMs - this.#readAtMs, MAX_COUNTDOWN_STEP_MS);
    this.#readAtMs = nowMs;
    return this.#elapsedMs;
  }

  set running(isRunning: boolean) {
    this.elapsedMs();
    this.#isRunning = isRunning;
  }

  /** Infinity for a lease that is not counted down. */
  deadlineMs(id: bigint): number {
    return this.#deadlines.get(id) ?? Number.POSITIVE_INFINITY;
  }

  /** Checkpoints are rounded up to seconds, so an earlier one may be the more exact. */
  start(id: bigint, remainingSeconds: number): void {
    const deadlineMs = Math.min(this.deadlineMs(id), this.elapsedMs() + remainingSeconds * 1000);
    this.#deadlines.delete(id);
    this.#deadlines.add(id, deadlineMs);
  }

  cancel(id: bigint): void {
    this.#deadlines.delete(id);
  }

  cancelAll(): void {
    this.#deadlines = new LargeMap();
  }
}
