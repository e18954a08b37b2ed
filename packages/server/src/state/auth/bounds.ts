// Two forms of a sorted list of keys: strings, which are quicker to search, and packed bytes, which take none of the heap.
import { keyFromLatin1, latin1Key } from '@quorate/base';

/** The starts and ends of disjoint ranges, in strictly ascending order. The last range may have no end. */
export interface Bounds {
  readonly count: number;
  /** How many bounds are at or before the key. A string is latin-1. */
  rank(key: Uint8Array | string): number;
  isAtOrAfter(bound: number, key: Uint8Array): boolean;
}

class StringBounds implements Bounds {
  readonly count: number;
  readonly #keys: readonly string[];

  constructor(keys: readonly string[]) {
    this.count = keys.length;
    this.#keys = keys;
  }

  rank(key: Uint8Array | string): number {
    const text = typeof key === 'string' ? key : latin1Key(key);
    let low = 0;
    let high = this.count;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (text < this.#keys[middle]!) high = middle;
      else low = middle + 1;
    }
    return low;
  }

  isAtOrAfter(bound: number, key: Uint8Array): boolean {
    return this.#keys[bound]! >= latin1Key(key);
  }
}

export class PackedBounds implements Bounds {
  readonly count: number;
  readonly #bytes: Buffer;
  readonly #offsets: Uint32Array;

  /** Bound `n` is the bytes from `offsets[2 * n]` up to `offsets[2 * n + 1]`. */
  constructor(bytes: Buffer, offsets: Uint32Array) {
    this.count = offsets.length / 2;
    this.#bytes = bytes;
    this.#offsets = offsets;
  }

  /** A prefix that the key shares with the bounds on both sides is shared by all between them, so the search skips it. */
  rank(key: Uint8Array | string): number {
    const wanted = typeof key === 'string' ? keyFromLatin1(key) : key;
    const bytes = this.#bytes;
    let low = 0;
    let high = this.count;
    let sharedLow = 0;
    let sharedHigh = 0;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const from = this.#offsets[2 * middle]!;
      const boundLength = this.#offsets[2 * middle + 1]! - from;
      const length = Math.min(wanted.length, boundLength);
      let at = Math.min(sharedLow, sharedHigh);
      while (at < length && wanted[at] === bytes[from + at]) at++;
      if (at < length ? wanted[at]! < bytes[from + at]! : wanted.length < boundLength) {
        high = middle;
        sharedHigh = at;
      } else {
        low = middle + 1;
        sharedLow = at;
      }
    }
    return low;
  }

  isAtOrAfter(bound: number, key: Uint8Array): boolean {
    return (
      this.#bytes.compare(key, 0, key.length, this.#offsets[2 * bound], this.#offsets[2 * bound + 1]) >= 0
    );
  }

  unpack(): Bounds {
    const keys = Array.from({ length: this.count }, (_, bound) =>
      this.#bytes.toString('latin1', this.#offsets[2 * bound], this.#offsets[2 * bound + 1]),
    );
    return new StringBounds(keys);
  }
}
