// Assigns row numbers to keys of a fixed size, outside the JavaScript heap. It uses linear hashing: an insert splits at most
// one bucket, so there is no rehash that would block the event loop.
import { assert, systemRandom } from '@quorate/base';
import { Column, NO_ROW } from './column.ts';

const ROWS_PER_BUCKET = 2;

/**
 * A random hash seed, which keeps clients from choosing keys that collide. Row numbers do not depend on it, so simulations still
 * replay.
 */
const SEED = systemRandom.nextUint32();

export class RowIndex {
  readonly #words: number;
  readonly #keys = new Column(Int32Array);
  /** The next row of the same bucket. For a free row, `freeLink` of the next free one. */
  readonly #next = new Column(Int32Array);
  readonly #buckets = new Column(Int32Array, NO_ROW);
  #bucketCount = 1;
  #firstFree = NO_ROW;
  #size = 0;
  #end = 0;

  /** @param words the length of every key */
  constructor(words: number) {
    this.#words = words;
  }

  get size(): number {
    return this.#size;
  }

  /** All rows are below this number. */
  get end(): number {
    return this.#end;
  }

  /** `row` must be below `end`. */
  isUsed(row: number): boolean {
    return this.#next.get(row) >= NO_ROW;
  }

  /** The words of all keys, row after row. Do not change them. */
  get keys(): Column {
    return this.#keys;
  }

  find(key: Int32Array): number {
    let hash = SEED;
    for (let at = 0; at < key.length; at++) hash = mix(hash, key[at] as number);
    let row = this.#buckets.get(this.#bucketOf(hash));
    while (row !== NO_ROW && !this.#hasKey(row, key)) row = this.#next.get(row);
    return row;
  }

  /** The key must be new. It gets the row that was freed last, if there is one. */
  add(key: Int32Array): number {
    assert(key.length === this.#words, 'all keys have one length');
    let row = this.#firstFree;
    if (row === NO_ROW) row = this.#end++;
    else this.#firstFree = freeLink(this.#next.get(row));
    for (let at = 0; at < key.length; at++) this.#keys.set(row * key.length + at, key[at] as number);
    this.#link(row);
    if (++this.#size > ROWS_PER_BUCKET * this.#bucketCount) this.#split();
    return row;
  }

  delete(row: number): void {
    assert(row < this.#end && this.isUsed(row), 'only a used row is deleted');
    const bucket = this.#bucketOfRow(row);
    let previous = this.#buckets.get(bucket);
    if (previous === row) this.#buckets.set(bucket, this.#next.get(row));
    else {
      while (this.#next.get(previous) !== row) previous = this.#next.get(previous);
      this.#next.set(previous, this.#next.get(row));
    }
    this.#next.set(row, freeLink(this.#firstFree));
    this.#firstFree = row;
    this.#size--;
  }

  #hasKey(row: number, key: Int32Array): boolean {
    for (let at = 0; at < key.length; at++)
      if (this.#keys.get(row * key.length + at) !== key[at]) return false;
    return true;
  }

  /** A hash whose bucket does not exist yet maps to the bucket whose number lacks the highest bit. */
  #bucketOf(hash: number): number {
    const mask = -1 >>> Math.clz32(this.#bucketCount);
    return (hash & mask) < this.#bucketCount ? hash & mask : hash & (mask >>> 1);
  }

  #bucketOfRow(row: number): number {
    let hash = SEED;
    for (let at = 0; at < this.#words; at++) hash = mix(hash, this.#keys.get(row * this.#words + at));
    return this.#bucketOf(hash);
  }

  #link(row: number): void {
    const bucket = this.#bucketOfRow(row);
    this.#next.set(row, this.#buckets.get(bucket));
    this.#buckets.set(bucket, row);
  }

  #split(): void {
    const bucket = this.#bucketOf(this.#bucketCount);
    this.#bucketCount++;
    let row = this.#buckets.get(bucket);
    this.#buckets.set(bucket, NO_ROW);
    while (row !== NO_ROW) {
      const next = this.#next.get(row);
      this.#link(row);
      row = next;
    }
  }
}

/** Maps a row or NO_ROW to a number below NO_ROW, and back. */
function freeLink(link: number): number {
  return -3 - link;
}

function mix(hash: number, word: number): number {
  let mixed = hash ^ word;
  mixed = Math.imul(mixed ^ (mixed >>> 16), 0x9e3779b1) + SEED;
  mixed = Math.imul(mixed ^ (mixed >>> 15), 0x9e3779b1);
  return mixed ^ (mixed >>> 16);
}
