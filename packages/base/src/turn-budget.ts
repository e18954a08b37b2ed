// Limits how much of one event loop turn goes to sending the same news to many clients.
import type { Clock } from './clock.ts';
import { coverageMark, tunable } from './probes.ts';
import { BoundedQueue } from './queue.ts';

export let DELIVERY_TURN_MS = 10;
/** Sockets are written at the end of the turn, which the clock does not show in time. So the receivers are counted too. */
export let DELIVERY_TURN_RECEIVERS = 1024;
tunable({ DELIVERY_TURN_MS }, (value) => (DELIVERY_TURN_MS = value));
tunable({ DELIVERY_TURN_RECEIVERS }, (value) => (DELIVERY_TURN_RECEIVERS = value));

/** Unlike a queue of tasks, it delays nothing until the budget of the turn is spent. */
export class TurnBudget {
  readonly #clock: Pick<Clock, 'nowMs' | 'defer'>;
  readonly #waiting = new BoundedQueue<() => void>(Number.POSITIVE_INFINITY);
  #steps = 0;
  #untilMs = 0;

  constructor(clock: Pick<Clock, 'nowMs' | 'defer'>) {
    this.#clock = clock;
  }

  /** Whether a step may run now. Otherwise, pass it to `wait`. */
  admits(): boolean {
    if (this.#steps++ > 0)
      return this.#steps <= DELIVERY_TURN_RECEIVERS && this.#clock.nowMs() < this.#untilMs;
    this.#untilMs = this.#clock.nowMs() + DELIVERY_TURN_MS;
    this.#clock.defer(this.#nextTurn);
    return true;
  }

  /** Runs a step that was not admitted in a later turn, after those that already wait. */
  wait(step: () => void): void {
    coverageMark('a delivery waits for a later turn');
    this.#waiting.push(step);
  }

  /** Runs the first step now, and the others as the budget admits them. */
  run(steps: Iterator<void>): void {
    while (steps.next().done !== true) if (!this.admits()) return void this.wait(() => this.run(steps));
  }

  readonly #nextTurn = (): void => {
    this.#steps = 0;
    while (this.#waiting.length > 0 && this.admits()) this.#waiting.shift()?.();
  };
}
