// A rate limiter that allows bursts.

export class TokenBucket {
  readonly #burst: number;
  readonly #perMs: number;
  #tokens: number;
  #filledMs: number;

  constructor(burst: number, perSecond: number, nowMs: number) {
    this.#filledMs = nowMs;
    this.#burst = burst;
    this.#perMs = perSecond / 1000;
    this.#tokens = burst;
  }

  /** Takes `count` tokens, capped at the burst size, or returns false. Reads the clock only when tokens run short. */
  take(clock: { nowMs(): number }, count = 1): boolean {
    const tokens = Math.min(count, this.#burst);
    if (this.#tokens < tokens) {
      const now = clock.nowMs();
      this.#tokens = Math.min(this.#burst, this.#tokens + (now - this.#filledMs) * this.#perMs);
      this.#filledMs = now;
      if (this.#tokens < tokens) return false;
    }
    this.#tokens -= tokens;
    return true;
  }
}
