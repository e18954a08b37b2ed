// Runs long work in time slices: tasks step until the budget is spent, then yield to the event loop. All tasks share
// one budget per turn, round-robin, so many tasks do not block the loop longer than one.
import type { Clock } from '@quorate/base';
import { rangeSliceBudgetMs } from './limits.ts';

/** Work that is done in short steps. */
export interface SlicedTask {
  /** Runs one step. Returns false if the task has finished, or is suspended and will be run again. */
  step(): boolean;
  /** Called if a step throws, which ends the task. Without it, the exception crashes the member. */
  threw?(thrown: unknown): void;
}

export class Slices {
  readonly #clock: Clock;
  /** The runnable tasks, next first. */
  #waiting: SlicedTask[] = [];
  readonly #slice = (): void => this.#runNext();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Queues a task. If no other is queued, its first slice runs immediately. */
  run(task: SlicedTask): void {
    this.#waiting.push(task);
    if (this.#waiting.length === 1) this.#runNext();
  }

  #runNext(): void {
    const until = this.#clock.nowMs() + rangeSliceBudgetMs;
    for (;;) {
      const task = this.#waiting[0] as SlicedTask;
      let more = true;
      try {
        while (more && this.#clock.nowMs() < until) more = task.step();
      } catch (thrown) {
        if (task.threw === undefined) throw thrown;
        task.threw(thrown);
        more = false;
      }
      this.#waiting.shift();
      if (more) this.#waiting.push(task);
      if (this.#waiting.length === 0) return;
      if (more || this.#clock.nowMs() >= until) break;
    }
    this.#clock.defer(this.#slice);
  }
}
