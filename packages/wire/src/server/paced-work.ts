// Spreads bursts of CPU-heavy work, such as the TLS handshakes of hundreds of reconnecting clients, over event loop
// turns. Each turn does a few milliseconds of it, so that heartbeats are still sent.

import { type Clock, systemClock } from '@quorate/base';

/** The time budget of one turn. */
const TURN_MS = 5;

export class PacedWork {
  readonly #clock: Clock;
  /** Oldest first. */
  readonly #waiting = new Set<() => void>();
  #isRunning = false;
  #turnEndsMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Queues `work`. It never runs synchronously. */
  add(work: () => void): void {
    this.#waiting.add(work);
    if (this.#isRunning) return;
    this.#isRunning = true;
    setImmediate(this.#beginTurn);
  }

  readonly #beginTurn = (): void => {
    this.#turnEndsMs = this.#clock.nowMs() + TURN_MS;
    this.#next();
  };

  readonly #next = (): void => {
    const [work] = this.#waiting;
    if (work === undefined) {
      this.#isRunning = false;
    } else if (this.#clock.nowMs() >= this.#turnEndsMs) {
      setImmediate(this.#beginTurn);
    } else {
      this.#waiting.delete(work);
      work();
      // Include the work's own nextTick callbacks in the budget: a TLS socket processes the ClientHello in one.
      process.nextTick(this.#next);
    }
  };
}

/** For gzip. Shared by all servers, because they share the event loop. */
export const pacedWork = new PacedWork(systemClock);
