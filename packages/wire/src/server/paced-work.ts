// Spreads bursts of CPU-heavy work, such as the TLS handshakes of hundreds of reconnecting clients, over event loop
// turns. Each turn does a few milliseconds of it, so that heartbeats are still sent.

import { type Clock, systemClock, TurnBudget } from '@quorate/base';

export class PacedWork {
  readonly #budget: TurnBudget;
  /** Oldest first. */
  readonly #waiting = new Set<() => void>();
  #isRunning = false;

  constructor(clock: Clock) {
    this.#budget = new TurnBudget(clock, 'request');
  }

  get length(): number {
    return this.#waiting.size;
  }

  /** Queues `work`. It never runs synchronously. */
  add(work: () => void): void {
    this.#waiting.add(work);
    if (this.#isRunning) return;
    this.#isRunning = true;
    this.#budget.wait(this.#next);
  }

  readonly #next = (): void => {
    const work = this.#waiting.values().next().value as () => void;
    this.#waiting.delete(work);
    work();
    // Include the work's own nextTick callbacks in the budget: a TLS socket processes the ClientHello in one.
    process.nextTick(() => {
      if (this.#waiting.size === 0) this.#isRunning = false;
      else this.#budget.runOrWait(this.#next);
    });
  };
}

/** The queue for gzip work. It is shared by all servers, because they share the event loop. */
export const pacedWork = new PacedWork(systemClock);
