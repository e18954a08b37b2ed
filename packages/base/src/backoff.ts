/** Exponential backoff: `firstMs`, doubled for each of the `retries` earlier retries, up to `maxMs`. */
export function backoffMs(firstMs: number, maxMs: number, retries: number): number {
  // Cap the exponent, because an infinite factor would turn a first delay of 0 into NaN.
  return Math.min(firstMs * 2 ** Math.min(retries, 64), maxMs);
}

/** The delays of `backoffMs`, for a caller that does not count its retries. */
export class Backoff {
  readonly #firstMs: number;
  readonly #maxMs: number;
  #retries = 0;

  constructor(firstMs: number, maxMs: number) {
    this.#firstMs = firstMs;
    this.#maxMs = maxMs;
  }

  /** The delay after one more failure. */
  nextMs(): number {
    return backoffMs(this.#firstMs, this.#maxMs, this.#retries++);
  }

  /** Call after a success. */
  reset(): void {
    this.#retries = 0;
  }
}
