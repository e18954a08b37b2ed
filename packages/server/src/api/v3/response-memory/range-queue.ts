// The large ranges in progress, in arrival order. They may exceed the memory budget together but fit one at a time. In
// that case only the first keeps its buffers, and each of the others restarts when it reaches the head.
import type { Clock } from '@quorate/base';
import { responseMemoryRetryMs } from '../limits.ts';
import type { SlicedTask, Slices } from '../sliced-work.ts';

export class RangeQueue {
  readonly #clock: Clock;
  readonly #slices: Slices;
  /** The value is true while the range waits to reach the head. */
  readonly #ranges = new Map<SlicedTask, boolean>();

  constructor(clock: Clock, slices: Slices) {
    this.#clock = clock;
    this.#slices = slices;
  }

  enter(range: SlicedTask): void {
    this.#ranges.set(range, false);
    this.#slices.run(range);
  }

  /** Whether the range is at the head. Any other range must release its buffers before it waits. */
  isFirst(range: SlicedTask): boolean {
    return this.#ranges.keys().next().value === range;
  }

  /** Suspends a range that lacks memory, and runs it again later. */
  wait(range: SlicedTask): void {
    // The head can only gain memory when clients read their responses, so it polls.
    if (this.isFirst(range)) this.#clock.setTimer(responseMemoryRetryMs, () => this.#slices.run(range));
    else this.#ranges.set(range, true);
  }

  /** Removes a finished range and wakes the next one. */
  leave(range: SlicedTask): void {
    if (!this.#ranges.delete(range)) return;
    const [first, isWaiting] = this.#ranges.entries().next().value ?? [];
    if (first === undefined || isWaiting !== true) return;
    this.#ranges.set(first, false);
    this.#slices.run(first);
  }
}
