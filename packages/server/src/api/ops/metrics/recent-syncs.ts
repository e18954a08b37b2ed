// The latency of the latest WAL syncs. A histogram counts from the start, so one scrape cannot tell how the disk is now.
import type { Sample } from './exposition.ts';

const MAX_AGE_MS = 5 * 60_000;
const KEPT_SYNCS = 1000;
/**
 * Each quantile covers at most the latest `most` syncs, so that old samples do not hide a recent change. It needs at least
 * `least`.
 */
const QUANTILES = [
  { share: 0.5, least: 10, most: 50 },
  { share: 0.99, least: 500, most: KEPT_SYNCS },
] as const;

export class RecentSyncs {
  readonly #durationsMs = new Float64Array(KEPT_SYNCS);
  readonly #timesMs = new Float64Array(KEPT_SYNCS);
  #count = 0;

  add(durationMs: number, nowMs: number): void {
    const at = this.#count++ % KEPT_SYNCS;
    this.#durationsMs[at] = durationMs;
    this.#timesMs[at] = nowMs;
  }

  /** The quantiles in seconds. A quantile is 0 if there are too few recent syncs to compute it. */
  samples(nowMs: number): Sample[] {
    return QUANTILES.map(({ share, least, most }) => {
      const durationsMs = Array.from(
        { length: Math.min(most, this.#count) },
        (_, back) => (this.#count - 1 - back) % KEPT_SYNCS,
      )
        .filter((at) => nowMs - (this.#timesMs[at] as number) <= MAX_AGE_MS)
        .map((at) => this.#durationsMs[at] as number)
        .sort((a, b) => a - b);
      const valueMs =
        durationsMs.length < least ? 0 : (durationsMs[Math.floor(share * durationsMs.length)] as number);
      return [{ quantile: `${share}` }, valueMs / 1000];
    });
  }
}
