// The keys that a list of permissions covers. A key is covered if an odd number of bounds are at or before it.
import type { Bounds } from './bounds.ts';
import { isInfinite, type KeyRange, unionOf } from './range-table.ts';

export { isValidRange, type KeyRange } from './range-table.ts';

export class KeyRanges {
  readonly #bounds: Bounds;

  constructor(ranges: readonly KeyRange[] | Bounds) {
    this.#bounds = 'rank' in ranges ? ranges : unionOf(ranges).unpack();
  }

  /** Whether every possible key of the range is covered, whichever keys exist. */
  covers(key: Uint8Array, rangeEnd: Uint8Array): boolean {
    const next = this.#bounds.rank(key);
    if (next % 2 === 0) return false;
    if (rangeEnd.length === 0 || next === this.#bounds.count) return true;
    return !isInfinite(rangeEnd) && this.#bounds.isAtOrAfter(next, rangeEnd);
  }

  has(key: string): boolean {
    return this.#bounds.rank(key) % 2 === 1;
  }
}
