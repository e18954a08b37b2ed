// Finds the retention cutoff from the timestamps of a cluster's objects, which come in any order. The cutoff is the current time
// minus the retention, but a period without uploads counts as at most `maxGapMs`. Otherwise a member that starts with its clock a
// year ahead would find the whole archive expired.

export interface CutoffRule {
  readonly nowMs: number;
  readonly retentionMs: number;
  readonly maxGapMs: number;
}

export class UploadTimes {
  readonly #rule: CutoffRule;
  /** The first and last time in each period of `maxGapMs`, counted back from now. No gap within a period exceeds `maxGapMs`. */
  #periods = new Map<number, { firstMs: number; lastMs: number }>();
  /**
   * How many of the newest `#periods` must be kept to find the cutoff. Every two of them account for at least `maxGapMs` of the
   * retention.
   */
  readonly #neededPeriods: number;

  constructor(rule: CutoffRule) {
    this.#rule = rule;
    this.#neededPeriods = 2 * Math.ceil(rule.retentionMs / rule.maxGapMs) + 2;
  }

  add(wallMs: number): void {
    const { nowMs, maxGapMs } = this.#rule;
    if (wallMs >= nowMs) return;
    const number = Math.floor((nowMs - wallMs) / maxGapMs);
    const period = this.#periods.get(number);
    if (period !== undefined) {
      period.firstMs = Math.min(period.firstMs, wallMs);
      period.lastMs = Math.max(period.lastMs, wallMs);
    } else if (
      this.#periods.set(number, { firstMs: wallMs, lastMs: wallMs }).size >
      2 * this.#neededPeriods
    ) {
      this.#periods = new Map(this.#newestFirst().slice(0, this.#neededPeriods));
    }
  }

  /** For a later `nowMs` than the rule's, this is the latest possible cutoff: it assumes that uploads have not paused since. */
  cutoffMs(nowMs: number = this.#rule.nowMs): number {
    const { retentionMs, maxGapMs } = this.#rule;
    let atMs = this.#rule.nowMs;
    if (nowMs < atMs) return nowMs - retentionMs;
    let leftMs = retentionMs - (nowMs - atMs);
    for (const wallMs of this.#newestFirst().flatMap(([, { firstMs, lastMs }]) => [lastMs, firstMs])) {
      const countedMs = Math.min(atMs - wallMs, maxGapMs);
      if (countedMs >= leftMs) break;
      leftMs -= countedMs;
      atMs = wallMs;
    }
    return atMs - leftMs;
  }

  #newestFirst(): [number, { firstMs: number; lastMs: number }][] {
    return [...this.#periods].sort(([a], [b]) => a - b);
  }
}
