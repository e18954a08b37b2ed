// Paces the retries of a step, and logs why it waits.
import type { Clock } from '@quorate/base';
import type { Logger } from '../contracts/logger.ts';
import { PATIENT_AFTER_MS, PATIENT_INTERVAL_MS, REMINDER_INTERVAL_MS, SURVEY_INTERVAL_MS } from './limits.ts';

export class Patience {
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #startedMs: number;
  #reason = '';
  #loggedMs = 0;

  constructor({ clock, logger }: { readonly clock: Clock; readonly logger: Logger }) {
    this.#clock = clock;
    this.#logger = logger;
    this.#startedMs = clock.nowMs();
  }

  get waitedMs(): number {
    return this.#clock.nowMs() - this.#startedMs;
  }

  wait(reason: string): Promise<void> {
    if (reason !== this.#reason || this.waitedMs - this.#loggedMs >= REMINDER_INTERVAL_MS) {
      this.#logger.warn('self-heal: waiting', { reason });
      this.#reason = reason;
      this.#loggedMs = this.waitedMs;
    }
    return this.pause(this.waitedMs < PATIENT_AFTER_MS ? SURVEY_INTERVAL_MS : PATIENT_INTERVAL_MS);
  }

  pause(delayMs = SURVEY_INTERVAL_MS): Promise<void> {
    return new Promise((resolve) => this.#clock.setTimer(delayMs, resolve));
  }
}
