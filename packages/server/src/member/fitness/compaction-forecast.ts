// Estimates how far the other members may have compacted while this one is sick. A watch that moves to another member fails if
// its revision has been compacted there. A watch that stays on this member gets every event once the member catches up.
import type { MvccStore } from '@quorate/storage';

/** A cluster whose compactions keep this much history is expected to keep doing so. */
const KEPT_MS = 60_000;
const SAMPLE_MS = 5_000;
/** For this long after a compaction that kept less history, another such compaction is expected. */
const DISTRUST_MS = 3_600_000;

type Revisions = Pick<MvccStore, 'revision' | 'compactRevision'>;

export class CompactionForecast {
  readonly #store: Revisions;
  /** The first sample is the newest one that is at least `KEPT_MS` old, if the member has run that long. */
  readonly #samples: { readonly atMs: number; readonly revision: number }[] = [];
  #compactRevision = 0;
  #distrustedUntilMs = Number.NEGATIVE_INFINITY;

  constructor(store: Revisions) {
    this.#store = store;
  }

  /** Call this while the member is healthy. */
  observe(nowMs: number): void {
    const { revision, compactRevision } = this.#store;
    const samples = this.#samples;
    while (nowMs - (samples[1]?.atMs ?? nowMs) >= KEPT_MS) samples.shift();
    if (compactRevision > this.#compactRevision) {
      const [oldest] = samples;
      const keptEnough =
        oldest !== undefined && nowMs - oldest.atMs >= KEPT_MS && compactRevision < oldest.revision;
      this.#distrustedUntilMs = keptEnough ? nowMs : nowMs + DISTRUST_MS;
      this.#compactRevision = compactRevision;
    }
    if (nowMs - (samples.at(-1)?.atMs ?? -Infinity) >= SAMPLE_MS) samples.push({ atMs: nowMs, revision });
  }

  /** See `Fitness.compactionBound`. */
  bound(nowMs: number): number {
    const { compactRevision } = this.#store;
    if (compactRevision <= 0) return 0;
    if (compactRevision > this.#compactRevision || nowMs < this.#distrustedUntilMs) return Infinity;
    return this.#samples.find(({ atMs }) => nowMs - atMs <= KEPT_MS)?.revision ?? Infinity;
  }
}
