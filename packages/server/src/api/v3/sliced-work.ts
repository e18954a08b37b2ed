// Runs long work in time slices: tasks step until the budget is spent, then yield to the event loop. All tasks share one budget
// per turn, so many tasks do not block the loop longer than one. Slices are assigned round-robin by user, connection and task.

import { type Clock, coverageMark, TurnBudget } from '@quorate/base';
import type { Fetch } from '@quorate/storage';
import { FairQueue } from '../../member/admission/fair-queue.ts';
import type { QueuedCaller } from '../../member/admission/held-back.ts';
import { shareOf } from '../../member/admission/request-queue.ts';

/** Work that is done in short steps. */
export interface SlicedTask {
  /** Tasks without a caller count as one connection. */
  readonly caller?: QueuedCaller;
  /** Runs one step. Returns false if the task has finished, or is suspended and will be run again. */
  step(): boolean;
  /** Called if a step throws, which ends the task. Without it, the exception crashes the member. */
  threw?(thrown: unknown): void;
}

interface Runnable {
  readonly task: SlicedTask;
  readonly size: 1;
}

export class Slices {
  readonly #budget: TurnBudget;
  readonly #waiting = new FairQueue<Runnable>();
  /** Whether a slice is running or scheduled. */
  #isBusy = false;
  /** The disk fetch that the current step has requested. */
  #fetch: Fetch | undefined;

  constructor(clock: Clock) {
    this.#budget = new TurnBudget(clock, 'bulk');
  }

  /** Queues a task. If no other is queued, its first step runs immediately. */
  run(task: SlicedTask): void {
    this.#enqueue({ task, size: 1 });
    if (!this.#isBusy) this.#runNext();
  }

  /** Called during a step that needs records from disk. The task's next step then waits until they have been fetched. */
  readonly onCold = (fetch: Fetch): void => {
    this.#fetch = fetch;
  };

  #step(task: SlicedTask): boolean {
    try {
      const more = task.step();
      if (more) this.#fetch?.(() => this.run(task));
      return more && this.#fetch === undefined;
    } finally {
      this.#fetch = undefined;
    }
  }

  #enqueue(runnable: Runnable): void {
    const { caller } = runnable.task;
    this.#waiting.push(caller === undefined ? '' : shareOf(caller), caller?.peer ?? this, runnable);
  }

  #runNext(): void {
    this.#isBusy = true;
    this.#budget.begin();
    for (;;) {
      const runnable = this.#waiting.shift() as Runnable;
      const { task } = runnable;
      let more = true;
      try {
        do more = this.#step(task);
        while (more && this.#budget.admits());
      } catch (thrown) {
        if (task.threw === undefined) throw thrown;
        task.threw(thrown);
        more = false;
      }
      if (more) this.#enqueue(runnable);
      this.#isBusy = this.#waiting.length > 0;
      if (!this.#isBusy) return;
      if (more || !this.#budget.admits()) break;
    }
    coverageMark('a sliced read continues in a later turn');
    this.#budget.wait(() => this.#runNext());
  }
}
