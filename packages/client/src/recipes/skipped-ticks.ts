/** Reports every tick that a schedule skips, several in one report if they follow each other closely. */
import { MAX_COUNTED_TICKS, SKIP_REPORT_INTERVAL_MS } from '../common/limits.ts';
import type { Reporter } from '../connection/reporter.ts';
import type { Ticks } from './cron.ts';

/** A schedule did not start `count` ticks, from `first` to `last`. */
export class TicksSkippedError extends Error {
  override readonly name = 'TicksSkippedError';
  readonly first: Date;
  readonly last: Date;
  /** The number of skipped ticks. From 100 on, it is a lower bound. */
  readonly count: number;

  constructor(first: Date, last: Date, count: number, why: string) {
    const amount = count < MAX_COUNTED_TICKS ? count : `at least ${count}`;
    const ticks = count === 1 ? 'the tick of' : `${amount} ticks from ${first.toISOString()} to`;
    super(`skipped ${ticks} ${last.toISOString()}: ${why}`);
    this.first = first;
    this.last = last;
    this.count = count;
  }
}

export class SkippedTicks {
  readonly #ticks: Ticks;
  readonly #report: (error: TicksSkippedError) => void;
  /** The end of the span that was last examined. */
  #countedToMs = 0;
  #pending: { firstMs: number; lastMs: number; count: number; readonly reasons: Set<string> } | undefined;
  #nextReportMs = 0;

  constructor(ticks: Ticks, reporter: Reporter, report: (error: TicksSkippedError) => void) {
    this.#ticks = ticks;
    this.#report = report;
    reporter.poll(() => this.#flushIfDue());
  }

  /** Notes the ticks after `fromMs`, up to `toMs`, except those noted before. */
  add(fromMs: number, toMs: number, why: string): void {
    const startMs = Math.max(fromMs, this.#countedToMs);
    this.#countedToMs = toMs;
    const lastMs = this.#ticks.latest(startMs, toMs);
    if (lastMs === undefined) return;
    const firstMs = this.#ticks.after(startMs);
    let count = 1;
    for (let tickMs = firstMs; tickMs < lastMs && count < MAX_COUNTED_TICKS; count++)
      tickMs = this.#ticks.after(tickMs);
    this.#pending ??= { firstMs, lastMs, count: 0, reasons: new Set() };
    this.#pending.firstMs = Math.min(this.#pending.firstMs, firstMs);
    this.#pending.lastMs = Math.max(this.#pending.lastMs, lastMs);
    this.#pending.count += count;
    this.#pending.reasons.add(why);
    this.#flushIfDue();
  }

  flush(): void {
    if (this.#pending === undefined) return;
    const { firstMs, lastMs, count, reasons } = this.#pending;
    this.#pending = undefined;
    this.#nextReportMs = performance.now() + SKIP_REPORT_INTERVAL_MS;
    this.#report(new TicksSkippedError(new Date(firstMs), new Date(lastMs), count, [...reasons].join('; ')));
  }

  #flushIfDue(): void {
    if (performance.now() >= this.#nextReportMs) this.flush();
  }
}
