// Finds what is left in a damaged store file by looking at every page, so it needs no meta page and no branch.
// The file is only read, and never mapped. See "Salvage" in DESIGN.md.
import { closeSync, existsSync, fstatSync, openSync, readSync } from 'node:fs';
import { crc32c } from '@quorate/host';
import {
  checksumBytes,
  decodeMarker,
  hasValidChecksum,
  markerKey,
  type StoreFormat,
} from '../backend/store-format.ts';
import { consistentIndexKey, decodePositionNumber } from '../interchange/position.ts';
import { RevisionOrder } from '../interchange/revision-order.ts';
import { KeyValueReader } from '../mvcc/key-value.ts';
import {
  headBytes,
  leafPage,
  longReferenceBytes,
  longValue,
  type Meta,
  maxPageBytes,
  minPageBytes,
  nodeHeadBytes,
  readCount,
  readMeta,
  type Tree,
} from './format.ts';
import { FreeListChecker } from './free-list.ts';
import { bucketsOf, nodeOf } from './packer.ts';
import { isDamage } from './scan.ts';

/** How many of the newest commits are considered. Older ones have mostly been overwritten. */
const MAX_COMMITS = 4;
const PROBED_PAGES = 256;

/** A commit whose list of buckets is still in the file. */
export interface StoreCommit {
  readonly transaction: number;
  /** By the name of their LMDB database. */
  readonly trees: ReadonlyMap<string, Tree>;
  /** 1 for each page that was free. Undefined if the meta page or the list is unreadable. */
  readonly free: Uint8Array | undefined;
}

export interface LeafRecord {
  readonly key: Buffer;
  readonly value: Buffer;
  readonly isIntact: boolean;
}

export interface PageId {
  readonly number: number;
  readonly transaction: number;
}

export const isRevisionKey = (key: Uint8Array): boolean =>
  new RevisionOrder().take(key, 0, key.length) === undefined;

/** Undefined if `read` meets damage. */
export function unlessDamaged<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (!isDamage(error)) throw error;
    return undefined;
  }
}

export class StoreRemains {
  readonly format: StoreFormat;
  /** Newest first. */
  readonly commits: readonly StoreCommit[];
  /** Every applied index that a page records, whether or not that page is in use. */
  readonly applied: { readonly index: number; readonly transaction: number }[] = [];
  readonly #file: number | undefined;
  readonly #fileBytes: number;
  readonly #pageBytes: number;
  readonly #revisionLeaves: PageId[] = [];

  /** A missing file holds nothing. @throws StoreFormatError */
  constructor(path: string) {
    this.#file = existsSync(path) ? openSync(path, 'r') : undefined;
    this.#fileBytes = this.#file === undefined ? 0 : fstatSync(this.#file).size;
    this.#pageBytes = this.#probePageBytes();
    const mainLeaves: (PageId & { page: Buffer })[] = [];
    const metaLeaves: Buffer[] = [];
    for (let number = 2; number * this.#pageBytes < this.#fileBytes; number++) {
      const page = this.page(number);
      if (page?.readUInt16LE(18) !== leafPage) continue;
      const id = { number, transaction: readCount(page, 8) };
      const keys = nodesOf(page).map((node) => keyAt(page, node));
      if (keys[0]?.equals(markerKey)) mainLeaves.push({ ...id, page });
      else if (keys.some(isRevisionKey)) this.#revisionLeaves.push(id);
      else if (keys.some((key) => key.equals(consistentIndexKey))) metaLeaves.push(page);
    }
    const formats = mainLeaves.map(({ page }) => formatOf(page, path));
    this.format = formats.length === 0 || formats.includes(2) ? 2 : 1;
    for (const page of metaLeaves) {
      const record = this.records(page).find(
        ({ key, isIntact }) => isIntact && key.equals(consistentIndexKey),
      );
      if (record)
        this.applied.push({ index: decodePositionNumber(record.value), transaction: readCount(page, 8) });
    }
    const metas = [0, 1].map((number) => readMeta(this.#read(number * this.#pageBytes, this.#pageBytes)));
    this.commits = mainLeaves
      .filter(({ transaction }) => transaction >= 0)
      .sort((a, b) => b.transaction - a.transaction)
      .slice(0, MAX_COMMITS)
      .map(({ number, transaction, page }) => {
        const meta = metas.find((one) => one?.main.root === number && one.transaction >= transaction);
        const buckets = unlessDamaged(() => bucketsOf(page)) ?? [];
        const trees = new Map(buckets.map(({ name, tree }) => [name, tree]));
        return { transaction, trees, free: meta && this.#freePages(meta) };
      });
  }

  close(): void {
    if (this.#file !== undefined) closeSync(this.#file);
  }

  /** Undefined unless the page begins with its own number. */
  page(number: number): Buffer | undefined {
    const page = this.#read(number * this.#pageBytes, this.#pageBytes);
    return number >= 2 && page.length > 0 && readCount(page, 0) === number ? page : undefined;
  }

  /** The records of a leaf. If they do not fill its used space, one damaged record is appended to represent the missing ones. */
  records(page: Buffer): LeafRecord[] {
    const unreadable = { key: Buffer.alloc(0), value: Buffer.alloc(0), isIntact: false };
    let usedBytes = page.length - headBytes - page.readUInt16LE(22);
    const read = (node: number): LeafRecord => {
      const key = keyAt(page, node);
      const start = node + nodeHeadBytes + key.length;
      const size = page.readUInt32LE(node);
      const isLong = page.readUInt16LE(node + 4) === longValue;
      const nodeBytes = start - node + (isLong ? longReferenceBytes : size);
      usedBytes -= nodeBytes + (nodeBytes % 2);
      const stored = isLong
        ? this.#read(readCount(page, start) * this.#pageBytes + headBytes, size)
        : page.subarray(start, start + size);
      if (key.length === 0 || stored.length !== size) return unreadable;
      if (this.format === 1)
        return { key, value: stored, isIntact: !isRevisionKey(key) || keyIn(stored) !== undefined };
      const isIntact = hasValidChecksum(crc32c(key), stored, 0, size);
      return { key, value: stored.subarray(0, -checksumBytes), isIntact };
    };
    const records = nodesOf(page).map((node) => unlessDamaged(() => read(node)) ?? unreadable);
    return usedBytes === 0 ? records : [...records, unreadable];
  }

  /** Every intact revision in the file, in no order. Free pages add duplicates and compacted revisions. */
  *revisions(): Generator<LeafRecord & { readonly page: PageId }> {
    for (const id of this.#revisionLeaves) {
      const page = this.page(id.number);
      for (const record of page === undefined ? [] : this.records(page))
        if (record.isIntact && isRevisionKey(record.key)) yield { ...record, page: id };
    }
  }

  /** Empty if the bytes are outside the file or unreadable. */
  #read(position: number, length: number): Buffer {
    const file = this.#file;
    if (file === undefined || !(position >= 0 && position + length <= this.#fileBytes))
      return Buffer.alloc(0);
    const bytes = Buffer.allocUnsafe(length);
    return unlessDamaged(() => readSync(file, bytes, 0, length, position)) === length
      ? bytes
      : Buffer.alloc(0);
  }

  /** The size at which most pages begin with their own number. */
  #probePageBytes(): number {
    let best = { pageBytes: 4096, matches: 0 };
    for (let pageBytes = minPageBytes; pageBytes <= maxPageBytes; pageBytes *= 2) {
      let matches = 0;
      for (let number = 1; number < PROBED_PAGES; number++)
        if (readCount(this.#read(number * pageBytes, 8), 0) === number) matches++;
      if (matches > best.matches) best = { pageBytes, matches };
    }
    return best.pageBytes;
  }

  #freePages(meta: Meta): Uint8Array | undefined {
    const pages = new Uint8Array(Math.floor(this.#fileBytes / this.#pageBytes));
    return unlessDamaged(() => new FreeListChecker(this.#file as number, meta, pages).freePages());
  }
}

/** The offsets of a page's nodes. */
export function nodesOf(page: Buffer): number[] {
  const length = Math.min(page.readUInt16LE(20), page.length - headBytes) >> 1;
  return Array.from({ length }, (_, at) => nodeOf(page, at));
}

/** Empty if the node is outside the page. */
export function keyAt(page: Buffer, node: number): Buffer {
  const start = node + nodeHeadBytes;
  return page.subarray(start, start > page.length ? start : start + page.readUInt16LE(node + 6));
}

/** The key of an encoded KeyValue. Undefined if it is malformed. */
export function keyIn(keyValue: Buffer): Buffer | undefined {
  const reader = new KeyValueReader();
  try {
    reader.parse(keyValue);
    return keyValue.subarray(reader.keyStart, reader.keyEnd);
  } catch {
    return undefined;
  }
}

/** Only format 1 has a bucket where the marker is, so a damaged marker does not turn the checksums off. */
function formatOf(mainLeaf: Buffer, path: string): StoreFormat {
  const node = nodeOf(mainLeaf, 0);
  const start = node + nodeHeadBytes + markerKey.length;
  const format = decodeMarker(mainLeaf.subarray(start, start + mainLeaf.readUInt32LE(node)), path);
  return mainLeaf.readUInt16LE(node + 4) === 0 ? 2 : format;
}
