// Reduces the log objects of one archive span, in any order, to what retention, the checks and a restore plan need.
import { type Base, byLogOrder, isComplete, isDatedAfter, type RestoreTime, type Span } from '../catalog.ts';
import { firstIndexOf, type LogObject, lastIndexOf, parseLogName } from '../format/names.ts';
import { MAX_LOG_RUNS, MAX_MEMBER_LOG_RUNS } from '../limits.ts';
import { LogRuns } from './log-runs.ts';

export interface LogOptions {
  /**
   * `newest` is the log after the newest complete base snapshot. With it, only the
   * last of a span's `restorableRanges` has the correct end.
   */
  readonly logs: 'none' | 'newest' | 'all';
  /** The time that a restore will be planned for. It needs all logs. */
  readonly time?: RestoreTime | undefined;
  readonly maxRuns?: number;
}

export class LogSummary {
  /** Objects that end before this index count only for `lowestIndex`. */
  readonly fromIndex: number;
  lowestIndex: number = Number.POSITIVE_INFINITY;
  /** Whether an object with the entry at `fromIndex`, or with the next one, has been added. */
  hasStart = false;
  readonly #time: RestoreTime | undefined;
  readonly #runs: LogRuns;
  readonly #hasRuns: boolean;
  #isFirstPass = true;
  #objectCount = 0;
  #sizeBytes = 0;
  #first: LogObject | undefined;
  #last: LogObject | undefined;
  #highestRevision: LogObject | undefined;
  #lastInTime: LogObject | undefined;
  #firstAfterTime: LogObject | undefined;

  /** @param bases all of the span's, by index */
  constructor(bases: readonly Base[], { logs, time, maxRuns }: LogOptions) {
    const isAll = logs === 'all';
    this.fromIndex = isAll ? -1 : (bases.findLast(isComplete)?.index ?? -1);
    this.#time = time;
    this.#hasRuns = isAll ? bases.length > 0 : this.fromIndex >= 0;
    this.#runs = new LogRuns(
      maxRuns ?? (isAll ? MAX_LOG_RUNS : MAX_MEMBER_LOG_RUNS),
      bases.map(({ index }) => index),
    );
  }

  /** Parses the name only if it matters. */
  add(name: string): void {
    if (this.#isFirstPass ? this.#isIrrelevant(lastIndexOf(name)) : !this.#runs.takes(firstIndexOf(name)))
      return;
    const log = parseLogName(name);
    if (log === undefined) return;
    this.lowestIndex = Math.min(this.lowestIndex, log.index);
    if (log.index < this.fromIndex) return;
    if (this.#hasRuns) this.#runs.add(log);
    if (this.#isFirstPass) this.#record(log);
  }

  /** @returns undefined if the names must be added once more */
  endPass(): Pick<Span, 'logs' | 'outline'> | undefined {
    this.#isFirstPass = false;
    const logs = this.#runs.endPass();
    const marks = [this.#first, this.#highestRevision, this.#lastInTime, this.#firstAfterTime, this.#last]
      .filter((log) => log !== undefined)
      .map(({ index, revision, wallMs }) => ({ index, revision, wallMs }));
    const totals = {
      lowestIndex: this.lowestIndex,
      objectCount: this.#objectCount,
      sizeBytes: this.#sizeBytes,
    };
    return logs && { logs, outline: { ...totals, marks, plannedWallMs: this.#time?.wallMs } };
  }

  #isIrrelevant(index: number): boolean {
    return index < this.fromIndex && index >= this.lowestIndex;
  }

  #record(log: LogObject): void {
    this.hasStart ||= log.firstIndex <= this.fromIndex + 1;
    this.#objectCount++;
    if (log.index > this.fromIndex) this.#sizeBytes += log.sizeBytes;
    if (this.#first === undefined || byLogOrder(log, this.#first) < 0) this.#first = log;
    if (this.#last === undefined || (log.index - this.#last.index || byLogOrder(log, this.#last)) > 0)
      this.#last = log;
    if (log.revision > (this.#highestRevision?.revision ?? 0)) this.#highestRevision = log;
    if (this.#time === undefined) return;
    if (log.wallMs <= this.#time.wallMs && log.index > (this.#lastInTime?.index ?? -1))
      this.#lastInTime = log;
    if (isDatedAfter(log, this.#time) && log.index <= (this.#firstAfterTime ?? log).index)
      this.#firstAfterTime = log;
  }
}
