// Measures how long one member takes to store its leader's entries, including the round trip. One entry is timed at a time.
import type { Lag } from './contract.ts';
import { LAG_MEMORY_TIMEOUTS, LAG_SAMPLES, MAX_LAG_SAMPLE_TIMEOUTS, STEADY_LAG_SAMPLES } from './limits.ts';
import type { Shared } from './shared.ts';

export class LagMeter {
  readonly #shared: Shared;
  readonly #samples: { readonly atMs: number; readonly lagMs: number }[] = [];
  /** The index that is being timed, or 0. */
  #index = 0;
  #sinceMs = 0;

  constructor(shared: Shared) {
    this.#shared = shared;
  }

  /** Called in every turn, with the index up to which the member has stored the log. */
  observe(stored: number): void {
    const { log, timeMs, options } = this.#shared;
    if (stored < this.#index) return;
    if (this.#index !== 0) {
      const lagMs = Math.min(timeMs - this.#sinceMs, MAX_LAG_SAMPLE_TIMEOUTS * options.electionTimeoutMs);
      if (this.#samples.push({ atMs: timeMs, lagMs }) > LAG_SAMPLES) this.#samples.shift();
    }
    this.#index = stored < log.last ? log.last : 0;
    this.#sinceMs = timeMs;
  }

  read(): Lag {
    const { timeMs, options } = this.#shared;
    const oldestMs = timeMs - LAG_MEMORY_TIMEOUTS * options.electionTimeoutMs;
    const latest = this.#samples.slice(-STEADY_LAG_SAMPLES).map(({ lagMs }) => lagMs);
    const recent = this.#samples.filter(({ atMs }) => atMs > oldestMs).map(({ lagMs }) => lagMs);
    const currentMs = Math.max(recent.at(-1) ?? 0, this.#index === 0 ? 0 : timeMs - this.#sinceMs);
    return {
      lowMs: latest.length < STEADY_LAG_SAMPLES || recent.length === 0 ? 0 : Math.min(...latest),
      highMs: Math.max(currentMs, recent.sort((a, b) => b - a)[1] ?? 0),
      peakMs: Math.max(currentMs, ...recent),
    };
  }
}
