/** The times that a cron expression matches, in Unix milliseconds. */
import { Cron } from 'croner';

/** Matches an expression with one time of day between 23:00 and midnight, which a daylight saving change can skip into the next day. */
const LATE_DAILY = /^(?:\d+\s+23(?:\s+\S+){3}|\d+\s+\d+\s+23(?:\s+\S+){3,4})$/;
const DAY_MS = 86_400_000;

export class Ticks {
  readonly #cron: Cron;
  readonly #format: Intl.DateTimeFormat;
  /** Matches local times as if they were UTC. Only for LATE_DAILY. */
  readonly #localCron: Cron | undefined;

  /** Throws RangeError for an invalid expression or time zone, and for an expression that never matches again. */
  constructor(expression: string, timeZone: string) {
    if (typeof expression !== 'string') throw new TypeError('the cron expression must be a string');
    try {
      this.#format = new Intl.DateTimeFormat('en', { timeZone, timeZoneName: 'longOffset' });
    } catch {
      throw new RangeError(
        `unknown timeZone ${JSON.stringify(timeZone)}; use a name such as "Europe/Berlin"`,
      );
    }
    const quoted = JSON.stringify(expression);
    try {
      this.#cron = new Cron(expression, { timezone: timeZone });
      if (LATE_DAILY.test(expression.trim())) this.#localCron = new Cron(expression, { timezone: 'UTC' });
    } catch (cause) {
      throw new RangeError(`invalid cron expression ${quoted}: ${(cause as Error).message}`, { cause });
    }
    if (this.after(Date.now()) === Number.POSITIVE_INFINITY)
      throw new RangeError(`the cron expression ${quoted} matches no future time`);
  }

  /** The first tick after the time; Infinity if there is none. */
  after(timeMs: number): number {
    const tickMs = this.#cron.nextRun(new Date(timeMs))?.getTime() ?? Number.POSITIVE_INFINITY;
    return Math.min(tickMs, this.#changeThatSkips(timeMs));
  }

  /**
   * The time of the daylight saving change that skips the next tick, or Infinity. `croner` loses a tick that such a change moves
   * to another day.
   */
  #changeThatSkips(timeMs: number): number {
    const wantedMs = this.#localCron?.nextRun(new Date(this.#local(timeMs)))?.getTime();
    if (wantedMs === undefined) return Number.POSITIVE_INFINITY;
    let [beforeMs, afterMs] = [wantedMs - DAY_MS, wantedMs + DAY_MS];
    if (this.#local(afterMs) - this.#local(beforeMs) <= afterMs - beforeMs) return Number.POSITIVE_INFINITY;
    while (afterMs - beforeMs > 1) {
      const middleMs = Math.floor((beforeMs + afterMs) / 2);
      if (this.#local(middleMs) < wantedMs) beforeMs = middleMs;
      else afterMs = middleMs;
    }
    return this.#local(afterMs) > wantedMs ? afterMs : Number.POSITIVE_INFINITY;
  }

  #local(timeMs: number): number {
    const [, sign, hours = 0, minutes = 0] = /GMT(.)(\d+):(\d+)/.exec(this.#format.format(timeMs)) ?? [];
    return timeMs + (sign === '+' ? 1 : -1) * (Number(hours) * 60 + Number(minutes)) * 60_000;
  }

  /** The last tick that is after `fromMs` and not after `toMs`. A binary search, because there may be millions between. */
  latest(fromMs: number, toMs: number): number | undefined {
    let tickMs = this.after(fromMs);
    if (tickMs > toMs) return undefined;
    // Invariant: there is no tick between `endMs` and `toMs`.
    for (let endMs = toMs; this.after(tickMs) <= toMs && tickMs < endMs;) {
      const middleMs = Math.floor((tickMs + endMs) / 2);
      const laterMs = this.after(middleMs);
      if (laterMs <= toMs) tickMs = laterMs;
      else endMs = middleMs;
    }
    return tickMs;
  }
}
