// Paces the retries of a step, and logs why it waits.
import { type Clock, sleep } from '@quorate/base';
import { NOT_SERVING } from './explain-wait.ts';
import {
  QUIET_WAIT_MS,
  REMINDER_INTERVAL_MS,
  SLOW_SURVEY_AFTER_MS,
  SLOW_SURVEY_INTERVAL_MS,
  SURVEY_INTERVAL_MS,
} from './limits.ts';
import type { RouteParts } from './parts.ts';
import type { LifecycleState } from './state.ts';

export class RetryPacer {
  readonly #clock: Clock;
  readonly #state: LifecycleState;
  readonly #logger: RouteParts['logger'];
  readonly #mayReplace: boolean;
  readonly #startedMs: number;
  #reason = '';
  #loggedMs = 0;

  constructor({
    clock,
    logger,
    state,
    mayReplace,
  }: Pick<RouteParts, 'clock' | 'logger' | 'state' | 'mayReplace'>) {
    this.#clock = clock;
    this.#state = state;
    this.#logger = logger;
    this.#mayReplace = mayReplace;
    this.#startedMs = clock.nowMs();
  }

  get waitedMs(): number {
    return this.#clock.nowMs() - this.#startedMs;
  }

  wait(reason: string): Promise<void> {
    this.#state.explain(reason);
    const isDue = reason !== this.#reason || this.waitedMs - this.#loggedMs >= REMINDER_INTERVAL_MS;
    // The members of a new cluster usually start within seconds of each other.
    if (isDue && (this.#mayReplace || this.waitedMs >= QUIET_WAIT_MS)) {
      this.#logger.warn(this.#mayReplace ? 'self-heal: waiting' : NOT_SERVING, { reason });
      this.#reason = reason;
      this.#loggedMs = this.waitedMs;
    }
    return this.pause(this.waitedMs < SLOW_SURVEY_AFTER_MS ? SURVEY_INTERVAL_MS : SLOW_SURVEY_INTERVAL_MS);
  }

  pause(delayMs = SURVEY_INTERVAL_MS): Promise<void> {
    return sleep(this.#clock, delayMs);
  }
}
