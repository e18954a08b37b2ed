/** The times that a cron expression matches, in Unix milliseconds. */
import { Cron } from 'croner';

export class Ticks {
  readonly #cron: Cron;

  /** Throws RangeError for an invalid expression or time zone, and for an expression that never matches again. */
  constructor(expression: string, timeZone: string) {
    if (typeof expression !== 'string') throw new TypeError('the cron expression must be a string');
    try {
      new Intl.DateTimeFormat('en', { timeZone });
    } catch {
      throw new RangeError(
        `unknown timeZone ${JSON.stringify(timeZone)}; use a name such as "Europe/Berlin"`,
      );
    }
    const quoted = JSON.stringify(expression);
    try {
      this.#cron = new Cron(expression, { timezone: timeZone });
    } catch (cause) {
      throw new RangeError(`invalid cron expression ${quoted}: ${(cause as Error).message}`, { cause });
    }
    if (this.after(Date.now()) === Number.POSITIVE_INFINITY)
      throw new RangeError(`the cron expression ${quoted} matches no future time`);
  }

  /** The first tick after the time; Infinity if there is none. */
  after(timeMs: number): number {
    return this.#cron.nextRun(new Date(timeMs))?.getTime() ?? Number.POSITIVE_INFINITY;
  }

  /** The last tick that is after `fromMs` and not after `toMs`. A binary search, because there may be millions between. */
  latest(fromMs: number, toMs: number): number | undefined {
    let tickMs = this.after(fromMs);
    if (tickMs > toMs) return undefined;
    // No tick lies after `endMs`, up to `toMs`.
    for (let endMs = toMs; this.after(tickMs) <= toMs && tickMs < endMs; ) {
      const middleMs = Math.floor((tickMs + endMs) / 2);
      const laterMs = this.after(middleMs);
      if (laterMs <= toMs) tickMs = laterMs;
      else endMs = middleMs;
    }
    return tickMs;
  }
}
