// Reads the pages of a bbolt file, and validates each page completely before it is used.
import { compareBytes } from '@quorate/base';
import type { EntryRun } from '../entry-run.ts';
import { BboltError } from './errors.ts';
import {
  BRANCH_ELEMENT_BYTES,
  BUCKET_ELEMENT_FLAG,
  BUCKET_HEADER_BYTES,
  LEAF_ELEMENT_BYTES,
  type Meta,
  PAGE_HEADER_BYTES,
  PageFlag,
} from './format.ts';
import { MAX_KEY_BYTES, MAX_PAGE_RUN_BYTES, PAGE_CACHE_PAGES, READ_AHEAD_BYTES } from './limits.ts';
import { readUint64Number } from './uint64.ts';

/** Where a file's bytes come from: a DiskFile, or bytes in memory. */
export interface ByteSource {
  /** Reads up to `length` bytes at `position` into `into` from `start` on; fewer only at the end. */
  read(into: Uint8Array, start: number, length: number, position: number): number;
  size(): number;
}

/** A file in memory. */
export function byteSource(bytes: Uint8Array): ByteSource {
  return {
    size: () => bytes.length,
    read(into, start, length, position) {
      const part = bytes.subarray(position, Math.min(position + length, bytes.length));
      into.set(part, start);
      return part.length;
    },
  };
}

/** A checked branch or leaf page, or an inline one. Keys and values are views. */
export class Page {
  readonly id: number;
  readonly isLeaf: boolean;
  readonly count: number;
  /** Pages that follow and belong to it. */
  readonly overflow: number;
  /** It is stored inside another page, and has that page's ID. */
  readonly isInline: boolean;
  readonly #bytes: Buffer;
  readonly #origin: number;

  constructor(bytes: Buffer, id: number, origin: number, isLeaf: boolean, count: number, overflow: number) {
    this.#bytes = bytes;
    this.id = id;
    this.#origin = origin;
    this.isLeaf = isLeaf;
    this.count = count;
    this.overflow = overflow;
    this.isInline = origin > 0;
  }

  key(at: number): Buffer {
    const element = this.#element(at);
    const start = element + this.#bytes.readUInt32LE(this.isLeaf ? element + 4 : element);
    const size = this.#bytes.readUInt32LE(this.isLeaf ? element + 8 : element + 4);
    return this.#bytes.subarray(start, start + size);
  }

  value(at: number): Buffer {
    const element = this.#element(at);
    const start = element + this.#bytes.readUInt32LE(element + 4) + this.#bytes.readUInt32LE(element + 8);
    return this.#bytes.subarray(start, start + this.#bytes.readUInt32LE(element + 12));
  }

  /** The records of a leaf. They are copied only if they do not lie side by side, as bbolt writes them. */
  run(): EntryRun {
    const { count } = this;
    const bytes = this.#bytes;
    const sizes = new Uint32Array(2 * count);
    const start = this.#element(count);
    let end = start;
    let isPacked = true;
    for (let at = 0; at < count; at++) {
      const element = this.#element(at);
      isPacked &&= element + bytes.readUInt32LE(element + 4) === end;
      sizes[2 * at] = bytes.readUInt32LE(element + 8);
      sizes[2 * at + 1] = bytes.readUInt32LE(element + 12);
      end += (sizes[2 * at] as number) + (sizes[2 * at + 1] as number);
    }
    if (isPacked) return { count, sizes, bytes: bytes.subarray(start, end) };
    // Records that overlap could add up to any size.
    if (end > bytes.length) throw corrupt(this.id, 'its elements overlap');
    const parts = Array.from({ length: count }, (_, at) => [this.key(at), this.value(at)]);
    return { count, sizes, bytes: Buffer.concat(parts.flat()) };
  }

  get hasBuckets(): boolean {
    for (let at = 0; at < this.count; at++) if (this.isBucket(at)) return true;
    return false;
  }

  isBucket(at: number): boolean {
    return (this.#bytes.readUInt32LE(this.#element(at)) & BUCKET_ELEMENT_FLAG) !== 0;
  }

  child(at: number): number {
    return readUint64Number(this.#bytes, this.#element(at) + 8);
  }

  /** How many keys are at or before `key`. */
  upperBound(key: Uint8Array): number {
    let low = 0;
    let high = this.count;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (compareBytes(this.key(middle), key) <= 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  #element(at: number): number {
    return this.#origin + PAGE_HEADER_BYTES + at * (this.isLeaf ? LEAF_ELEMENT_BYTES : BRANCH_ELEMENT_BYTES);
  }
}

function corrupt(page: number, reason: string): BboltError {
  return new BboltError('CORRUPT', reason, page);
}

/** Keys a page may hold: at least `low`, below `high`. */
export interface KeyBounds {
  readonly low: Uint8Array | undefined;
  readonly high: Uint8Array | undefined;
}

export const NO_BOUNDS: KeyBounds = { low: undefined, high: undefined };

/** Checks a branch or leaf page in `bytes[start, end)`. @throws BboltError CORRUPT */
export function checkPage(bytes: Buffer, start: number, end: number, id: number, bounds: KeyBounds): Page {
  const flags = bytes.readUInt16LE(start + 8);
  const count = bytes.readUInt16LE(start + 10);
  const overflow = bytes.readUInt32LE(start + 12);
  const isLeaf = flags === PageFlag.leaf;
  if (!isLeaf && flags !== PageFlag.branch) {
    throw corrupt(id, `neither a branch nor a leaf page (flags 0x${flags.toString(16)})`);
  }
  if (!isLeaf && count === 0) throw corrupt(id, 'a branch page without children');
  const dataStart = start + PAGE_HEADER_BYTES + count * (isLeaf ? LEAF_ELEMENT_BYTES : BRANCH_ELEMENT_BYTES);
  if (dataStart > end) throw corrupt(id, `${count} elements do not fit the page`);
  const page = new Page(bytes, id, start, isLeaf, count, overflow);
  let beforeStart = 0;
  let beforeEnd = 0;
  for (let at = 0; at < count; at++) {
    const element = start + PAGE_HEADER_BYTES + at * (isLeaf ? LEAF_ELEMENT_BYTES : BRANCH_ELEMENT_BYTES);
    const from = element + bytes.readUInt32LE(isLeaf ? element + 4 : element);
    const keySize = bytes.readUInt32LE(isLeaf ? element + 8 : element + 4);
    const valueSize = isLeaf ? bytes.readUInt32LE(element + 12) : 0;
    if (from < dataStart || from + keySize + valueSize > end) {
      throw corrupt(id, `element ${at} lies outside of the page`);
    }
    if (keySize === 0 || keySize > MAX_KEY_BYTES)
      throw corrupt(id, `element ${at} has a key of ${keySize} bytes`);
    if (!precedes(bytes, beforeStart, beforeEnd, from, from + keySize))
      throw corrupt(id, `element ${at} is out of order`);
    beforeStart = from;
    beforeEnd = from + keySize;
    if (isLeaf && bytes.readUInt32LE(element) > BUCKET_ELEMENT_FLAG) {
      throw corrupt(id, `element ${at} has unknown flags`);
    }
    if (isLeaf && page.isBucket(at) && valueSize < BUCKET_HEADER_BYTES) {
      throw corrupt(id, `element ${at} is a bucket without a header`);
    }
  }
  checkBounds(page, bounds);
  return page;
}

/** Compares two keys in place, because a view of each would cost more than all other checks. */
function precedes(bytes: Buffer, start: number, end: number, otherStart: number, otherEnd: number): boolean {
  let at = start;
  let other = otherStart;
  for (; at < end && other < otherEnd; at++, other++)
    if (bytes[at] !== bytes[other]) return (bytes[at] as number) < (bytes[other] as number);
  return other < otherEnd;
}

/** A page's keys must be within the bounds that its parent sets. Otherwise a cycle of pages could be walked forever. */
function checkBounds(page: Page, bounds: KeyBounds): void {
  const { id, count } = page;
  if (count > 0) {
    if (bounds.low !== undefined && compareBytes(page.key(0), bounds.low) < 0) {
      throw corrupt(id, "its first key sorts before its parent's separator key");
    }
    if (bounds.high !== undefined && compareBytes(page.key(count - 1), bounds.high) >= 0) {
      throw corrupt(id, 'its last key does not sort before the next separator key');
    }
  }
}

/** Loads pages by number, and keeps some of the branch pages. */
export class PageReader {
  readonly #source: ByteSource;
  readonly #meta: Meta;
  readonly #cache = new Map<number, Page>();
  /** The pages that were read last. The memory is never reused, because callers keep views of it. */
  #window: Buffer = Buffer.alloc(0);
  #windowPage = 0;

  constructor(source: ByteSource, meta: Meta) {
    this.#source = source;
    this.#meta = meta;
  }

  /** A branch or leaf page. @throws BboltError CORRUPT */
  load(id: number, bounds: KeyBounds): Page {
    const cached = this.#cache.get(id);
    if (cached !== undefined) {
      checkBounds(cached, bounds);
      return cached;
    }
    const bytes = this.raw(id);
    const page = checkPage(bytes, 0, bytes.length, id, bounds);
    if (!page.isLeaf && page.overflow === 0) {
      if (this.#cache.size >= PAGE_CACHE_PAGES) this.#cache.delete(this.#cache.keys().next().value as number);
      this.#cache.set(id, page);
    }
    return page;
  }

  /** A page with its overflow, of any kind; only its number and extent are checked. @throws BboltError CORRUPT */
  raw(id: number): Buffer {
    const { pageSize, highWater } = this.#meta;
    if (id < 2 || id >= highWater) throw corrupt(id, `not a page of this file, which has ${highWater}`);
    const first = this.#read(id, pageSize);
    const named = readUint64Number(first, 0);
    if (named !== id) throw corrupt(id, `its header has page ID ${named}`);
    const overflow = first.readUInt32LE(12);
    const length = (overflow + 1) * pageSize;
    if (id + overflow >= highWater || length > MAX_PAGE_RUN_BYTES) {
      throw corrupt(id, `${overflow} overflow pages reach beyond the file`);
    }
    return overflow === 0 ? first : this.#read(id, length);
  }

  /** Reads ahead while pages are asked for in the file's order: twice as far each time, so at most half of the reading is wasted. */
  #read(id: number, length: number): Buffer {
    const { pageSize, highWater } = this.#meta;
    const start = (id - this.#windowPage) * pageSize;
    const held = this.#window.length;
    if (start >= 0 && start + length <= held) return this.#window.subarray(start, start + length);
    const ahead = start >= 0 && start <= 2 * held ? Math.min(2 * held, READ_AHEAD_BYTES) : 0;
    const window = Buffer.allocUnsafeSlow(Math.min(Math.max(length, ahead), (highWater - id) * pageSize));
    const count = this.#source.read(window, 0, window.length, id * pageSize);
    if (count < length) throw corrupt(id, 'the file ends before it');
    this.#window = window.subarray(0, count);
    this.#windowPage = id;
    return window.subarray(0, length);
  }
}
