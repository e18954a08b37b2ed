// Decides how soon a round trip to the peers may follow one that is still in flight. Overlapping rounds save latency on a long
// link, but on a short one they only make the batches smaller. This affects when a round starts, never what it confirms.
import type { Clock } from '@quorate/base';
import {
  LONG_ROUND_MS,
  MAX_ROUNDS_IN_FLIGHT,
  MIN_ROUND_SPACING_MS,
  SHORT_ROUND_MEMORY_MS,
} from '../limits.ts';

export interface RoundStart {
  readonly atMs: number;
  readonly idleMs: number;
}

export class RoundPacer {
  /** The time between the starts of overlapping rounds; Infinity while they must not overlap. */
  spacingMs = Number.POSITIVE_INFINITY;
  readonly #clock: Clock;
  #nearUntilMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  start(): RoundStart {
    return { atMs: this.#clock.nowMs(), idleMs: this.#idleMs() };
  }

  /**
   * Load makes rounds long too. One short round proves that the peers are near, however busy they are afterwards, and the time
   * that this thread spent working does not count as distance.
   */
  finish({ atMs, idleMs }: RoundStart): void {
    const nowMs = this.#clock.nowMs();
    const tookMs = nowMs - atMs;
    if (tookMs < LONG_ROUND_MS) this.#nearUntilMs = nowMs + SHORT_ROUND_MEMORY_MS;
    const isFar = nowMs >= this.#nearUntilMs && this.#idleMs() - idleMs >= LONG_ROUND_MS;
    this.spacingMs = isFar
      ? Math.max(MIN_ROUND_SPACING_MS, tookMs / MAX_ROUNDS_IN_FLIGHT)
      : Number.POSITIVE_INFINITY;
  }

  #idleMs(): number {
    return this.#clock.idleMs?.() ?? this.#clock.nowMs();
  }
}
