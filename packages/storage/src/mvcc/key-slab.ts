// An off-heap slab allocator for key bytes, with 8-byte units and a free list for each length. Keys are zero-padded to
// whole units, so that they can be compared four bytes at a time.
import { assert } from '@quorate/base';
import { allocateIndexMemory } from './index-memory.ts';
import { keySlabBytes } from './limits.ts';

const UNIT = 8;
const SLAB_UNITS = keySlabBytes / UNIT;
/** Lengths (in units) that have a free list; longer keys are rare and each gets a slab of its own. */
const MAX_POOLED_UNITS = SLAB_UNITS;

/**
 * The key being looked for, in words: filled once per operation and compared against many stored keys. One instance,
 * because the store runs one operation at a time.
 */
export class SearchKey {
  words: Int32Array = new Int32Array(64);
  length = 0;
  hash = 0;
  private readonly secret0: number;
  private readonly secret1: number;

  /** The secrets are random, so that clients cannot choose keys whose hashes collide. */
  constructor(secret0: number, secret1: number) {
    this.secret0 = secret0;
    this.secret1 = secret1;
  }

  /** Copies `source[start, end)` and hashes it in the same pass, with Aumasson and Bernstein's HalfSipHash-1-3. */
  set(source: Uint8Array, start = 0, end = source.length): void {
    const { secret0, secret1 } = this;
    const length = end - start;
    const wholeWords = length >>> 2;
    if (wholeWords >= this.words.length) this.words = new Int32Array(2 * (wholeWords + 1));
    const { words } = this;
    this.length = length;
    let v0 = secret0 | 0;
    let v1 = secret1 | 0;
    let v2 = secret0 ^ 0x6c796765;
    let v3 = secret1 ^ 0x74656462;
    let from = start;
    // The last word holds the remaining bytes of the key and its length; three empty rounds finish the hash.
    for (let at = 0; at < wholeWords + 4; at++) {
      let word = 0;
      if (at < wholeWords) {
        word =
          (source[from] as number) |
          ((source[from + 1] as number) << 8) |
          ((source[from + 2] as number) << 16) |
          ((source[from + 3] as number) << 24);
        words[at] = word;
        from += 4;
      } else if (at === wholeWords) {
        for (let shift = 0; from < end; from++, shift += 8) word |= (source[from] as number) << shift;
        words[at] = word;
        word |= length << 24;
      } else if (at === wholeWords + 1) {
        v2 ^= 0xff;
      }
      v3 ^= word;
      v0 = (v0 + v1) | 0;
      v1 = ((v1 << 5) | (v1 >>> 27)) ^ v0;
      v0 = (v0 << 16) | (v0 >>> 16);
      v2 = (v2 + v3) | 0;
      v3 = ((v3 << 8) | (v3 >>> 24)) ^ v2;
      v0 = (v0 + v3) | 0;
      v3 = ((v3 << 7) | (v3 >>> 25)) ^ v0;
      v2 = (v2 + v1) | 0;
      v1 = ((v1 << 13) | (v1 >>> 19)) ^ v2;
      v2 = (v2 << 16) | (v2 >>> 16);
      v0 ^= word;
    }
    this.hash = v1 ^ v3;
  }
}

export class KeySlab {
  private readonly slabs: Uint8Array[] = [];
  private readonly slabWords: Int32Array[] = [];
  /** Where the next new key goes, in units from the beginning of all slabs. */
  private nextUnit = 0;
  private endUnit = 0;
  /** The head of the free list for each length in units, or −1. A free block's first word links to the next. */
  private readonly free: Int32Array = new Int32Array(MAX_POOLED_UNITS + 1).fill(-1);
  /** Slab indexes that were freed by long keys. */
  private readonly freeIndexes: number[] = [];
  private bytesHeld = 0;

  /** Bytes of memory held. */
  get bytes(): number {
    return this.bytesHeld;
  }

  /** Stores the search key. @returns its position, in units (an unsigned 32-bit number in a signed one) */
  add(key: SearchKey): number {
    const units = Math.max(1, Math.ceil(key.length / UNIT));
    let position: number;
    if (units <= MAX_POOLED_UNITS && (this.free[units] as number) !== -1) {
      position = this.free[units] as number;
      const words = this.slabWords[position >>> 17] as Int32Array;
      this.free[units] = words[(position & (SLAB_UNITS - 1)) << 1] as number;
    } else {
      position = this.reserve(units);
    }
    const stored = this.slabWords[position >>> 17] as Int32Array;
    const base = (position & (SLAB_UNITS - 1)) << 1;
    const wordCount = (key.length + 3) >>> 2;
    for (let at = 0; at < wordCount; at++) stored[base + at] = key.words[at] as number;
    for (let at = wordCount; at < units * 2; at++) stored[base + at] = 0;
    return position;
  }

  /** Frees a key's memory. */
  remove(position: number, length: number): void {
    const units = Math.max(1, Math.ceil(length / UNIT));
    const index = position >>> 17;
    if (units > MAX_POOLED_UNITS) {
      this.bytesHeld -= (this.slabs[index] as Uint8Array).length;
      this.slabs[index] = new Uint8Array(0);
      this.slabWords[index] = new Int32Array(0);
      this.freeIndexes.push(index);
      return;
    }
    const words = this.slabWords[index] as Int32Array;
    words[(position & (SLAB_UNITS - 1)) << 1] = this.free[units] as number;
    this.free[units] = position;
  }

  /** The key's bytes (a copy: slab memory is used again after compaction). */
  copy(position: number, length: number): Uint8Array {
    const start = (position & (SLAB_UNITS - 1)) * UNIT;
    return Uint8Array.prototype.slice.call(this.slabs[position >>> 17] as Uint8Array, start, start + length);
  }

  /** The slab a key lies in and its offset there, for sorting. */
  slabOf(position: number): Uint8Array {
    return this.slabs[position >>> 17] as Uint8Array;
  }
  offsetOf(position: number): number {
    return (position & (SLAB_UNITS - 1)) * UNIT;
  }

  /** Whether the stored key equals the search key. */
  equals(position: number, length: number, key: SearchKey): boolean {
    if (length !== key.length) return false;
    const stored = this.slabWords[position >>> 17] as Int32Array;
    const searched = key.words;
    const base = (position & (SLAB_UNITS - 1)) << 1;
    const words = (length + 3) >>> 2;
    for (let at = 0; at < words; at++) {
      if (stored[base + at] !== searched[at]) return false;
    }
    return true;
  }

  /** Order of the search key against a stored key: negative when the search key comes first. */
  compare(key: SearchKey, position: number, length: number): number {
    const stored = this.slabWords[position >>> 17] as Int32Array;
    const searched = key.words;
    const base = (position & (SLAB_UNITS - 1)) << 1;
    const common = Math.min(key.length, length);
    const words = (common + 3) >>> 2;
    for (let at = 0; at < words; at++) {
      const ours = searched[at] as number;
      const theirs = stored[base + at] as number;
      if (ours !== theirs) {
        // The first byte that differs lies in the lowest set bits of the difference (little-endian words). Beyond the
        // end of the shorter key its padding is zero, which is right: the shorter comes first, or they are equal so far.
        const difference = ours ^ theirs;
        const shift = (31 - Math.clz32(difference & -difference)) & 24;
        const order = ((ours >>> shift) & 0xff) - ((theirs >>> shift) & 0xff);
        return order;
      }
    }
    return key.length - length;
  }

  private reserve(units: number): number {
    if (units > MAX_POOLED_UNITS) {
      // A long key gets its own slab, whose index takes up the address range of one whole slab.
      const position = this.addSlab(units * UNIT) * SLAB_UNITS;
      return position | 0;
    }
    if (this.nextUnit + units > this.endUnit) {
      this.nextUnit = this.addSlab(keySlabBytes) * SLAB_UNITS;
      this.endUnit = this.nextUnit + SLAB_UNITS;
    }
    const position = this.nextUnit;
    this.nextUnit += units;
    return position | 0;
  }

  private addSlab(bytes: number): number {
    const index = this.freeIndexes.pop() ?? this.slabs.length;
    assert(index < 2 ** 15, 'no more than 32 GiB of keys');
    const slab = new Uint8Array(allocateIndexMemory(bytes));
    this.slabs[index] = slab;
    this.slabWords[index] = new Int32Array(slab.buffer);
    this.bytesHeld += bytes;
    return index;
  }
}

assert(SLAB_UNITS === 2 ** 17, 'positions hold the unit within a slab in their low 17 bits');
