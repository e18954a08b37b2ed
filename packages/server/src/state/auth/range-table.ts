// Sorts and merges the key ranges of permissions outside the heap, which could not hold an object for each.
import { PackedBounds } from './bounds.ts';
import { LONG_PERMISSION_KEY_BYTES } from './limits.ts';

export interface KeyRange {
  readonly key: Uint8Array;
  /** Empty: the key alone. `\0`: every key from `key` on. */
  readonly rangeEnd: Uint8Array;
}

/** The columns of a row. A bound takes two offsets, and an empty end is infinite. */
const START = 0;
const END = 2;
const TYPE = 4;
const COLUMNS = 5;

export class RangeTable {
  readonly #bytes: Buffer;
  readonly #rows: Uint32Array;
  #usedBytes = 0;
  #count = 0;

  /** In `maxBytes`, allow for each range's key and its end. An empty end takes one byte. */
  constructor(maxRanges: number, maxBytes: number) {
    this.#bytes = Buffer.alloc(maxBytes);
    this.#rows = new Uint32Array(COLUMNS * maxRanges);
  }

  add(range: KeyRange, type: number): void {
    // etcd 3.4 stores permissions with an empty key or an inverted range. They grant nothing.
    if (!isValidRange(range)) return;
    const { key, rangeEnd } = range;
    const from = this.#usedBytes;
    const to = from + key.length;
    this.#bytes.set(key, from);
    this.#bytes.set(rangeEnd, to);
    // The exclusive end of a single key is that key followed by a zero byte.
    const endFrom = rangeEnd.length === 0 ? from : to;
    this.#usedBytes = isInfinite(rangeEnd) ? to : to + Math.max(1, rangeEnd.length);
    this.#rows.set([from, to, endFrom, this.#usedBytes, type], COLUMNS * this.#count++);
  }

  /** The union of the ranges that have one of these types. */
  union(types: readonly number[]): PackedBounds {
    const rows = this.#rows;
    const selected = new Uint32Array(this.#count);
    let count = 0;
    for (let row = 0; row < COLUMNS * this.#count; row += COLUMNS)
      if (types.includes(rows[row + TYPE]!)) selected[count++] = row;
    const sorted = selected.subarray(0, count).sort((a, b) => this.#compare(a + START, b + START));
    const offsets = new Uint32Array(4 * count);
    let length = 0;
    const append = (bound: number): void => {
      offsets[length++] = rows[bound]!;
      offsets[length++] = rows[bound + 1]!;
    };
    for (let at = 0; at < count;) {
      append(sorted[at]! + START);
      let end = sorted[at++]! + END;
      for (; at < count && this.#compare(sorted[at]! + START, end) <= 0; at++)
        if (this.#compare(sorted[at]! + END, end) > 0) end = sorted[at]! + END;
      if (rows[end] !== rows[end + 1]) append(end);
    }
    return new PackedBounds(this.#bytes, offsets.slice(0, length));
  }

  #compare(a: number, b: number): number {
    const bytes = this.#bytes;
    const fromA = this.#rows[a]!;
    const fromB = this.#rows[b]!;
    const lengthA = this.#rows[a + 1]! - fromA;
    const lengthB = this.#rows[b + 1]! - fromB;
    const length = Math.min(lengthA, lengthB);
    if (length === 0) return lengthB - lengthA;
    if (length >= LONG_PERMISSION_KEY_BYTES)
      return bytes.compare(bytes, fromB, fromB + lengthB, fromA, fromA + lengthA);
    for (let at = 0; at < length; at++)
      if (bytes[fromA + at] !== bytes[fromB + at]) return bytes[fromA + at]! - bytes[fromB + at]!;
    return lengthA - lengthB;
  }
}

export function unionOf(ranges: readonly KeyRange[]): PackedBounds {
  const bytes = ranges.reduce((sum, { key, rangeEnd }) => sum + key.length + rangeEnd.length + 1, 0);
  const table = new RangeTable(ranges.length, bytes);
  for (const range of ranges) table.add(range, 0);
  return table.union([0]);
}

/** Whether a range can contain a key. */
export function isValidRange({ key, rangeEnd }: KeyRange): boolean {
  return (
    key.length > 0 && (rangeEnd.length === 0 || isInfinite(rangeEnd) || Buffer.compare(key, rangeEnd) < 0)
  );
}

export function isInfinite(rangeEnd: Uint8Array): boolean {
  return rangeEnd.length === 1 && rangeEnd[0] === 0;
}
