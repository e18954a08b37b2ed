// Spreads lease expiry over time, so that at most `perSecond` leases expire in any second.
import { MAX_COUNTED_SECONDS } from './limits.ts';

export class ExpirySpread {
  readonly #perSecond: number;
  /** The number of leases in each second that is not full. */
  readonly #counts = new Map<number, number>();
  /** Maps a full second to a later one. All seconds between them are full too. */
  readonly #next = new Map<number, number>();
  /** How often `#forgetSparseSeconds` has decremented the counts, and thus the most by which any count is too low. */
  #uncounted = 0;

  constructor(perSecond: number) {
    this.#perSecond = perSecond;
  }

  /** Reserves a slot in the first second at or after `second` that is not full, and returns that second. */
  take(second: number): number {
    let found = second;
    for (let next = this.#next.get(found); next !== undefined; next = this.#next.get(found)) found = next;
    // Path compression: the next lookup takes one step.
    for (let at = second; at !== found;) {
      const next = this.#next.get(at) as number;
      this.#next.set(at, found);
      at = next;
    }
    const count = (this.#counts.get(found) ?? 0) + 1;
    if (count + this.#uncounted < this.#perSecond) this.#counts.set(found, count);
    else {
      this.#counts.delete(found);
      this.#next.set(found, found + 1);
    }
    if (this.#counts.size > MAX_COUNTED_SECONDS) this.#forgetSparseSeconds();
    return found;
  }

  /** Long leases may each expire in a different second. The Misra-Gries algorithm keeps counts only for the crowded seconds. */
  #forgetSparseSeconds(): void {
    this.#uncounted++;
    for (const [second, count] of this.#counts) {
      if (count === 1) this.#counts.delete(second);
      else this.#counts.set(second, count - 1);
    }
  }
}
