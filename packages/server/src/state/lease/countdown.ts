// Counts down checkpointed leases on every member, so that a new leader continues where the old one was. This is safe
// because a checkpointed lease cannot be renewed without a log entry that clears the checkpoint.
import type { Clock } from '@quorate/base';
import { Column } from '../tables/column.ts';
import { MAX_COUNTDOWN_STEP_MS } from './limits.ts';

export class Countdown {
  readonly #clock: Clock;
  /** The deadline of each lease, by its row, on the scale of `elapsedMs`. */
  readonly #deadlines = new Column(Float64Array, Number.POSITIVE_INFINITY);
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
  deadlineMs(row: number): number {
    return this.#deadlines.get(row);
  }

  /** Keeps an earlier deadline if there is one: checkpoints are rounded up to seconds, so an older checkpoint may be more exact. */
  start(row: number, remainingSeconds: number): void {
    this.#deadlines.set(row, Math.min(this.deadlineMs(row), this.elapsedMs() + remainingSeconds * 1000));
  }

  cancel(row: number): void {
    this.#deadlines.set(row, Number.POSITIVE_INFINITY);
  }

  cancelAll(): void {
    this.#deadlines.clear();
  }
}
