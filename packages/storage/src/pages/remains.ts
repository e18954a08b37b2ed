// Finds what is left in a damaged store file by looking at every page, so it needs no meta page and no branch.
// The file is only read, and never mapped. See "Salvage" in DESIGN.md.
import { closeSync, existsSync, fstatSync, openSync, readSync } from 'node:fs';
import { latin1Key } from '@quorate/base';
import { crc32c } from '@quorate/host';
import {
  checksumBytes,
  decodeMarker,
  hasValidChecksum,
  markerKey,
  type StoreFormat,
} from '../backend/store-format.ts';
import {
  isPieceKey,
  ownMemory,
  PieceJoiner,
  pieceKey,
  pieceNumber,
  revisionKeyLength,
} from '../backend/value-pieces.ts';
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

/** Whether it is the key of a revision, or of one of its pieces. */
export const isRevisionKey = (key: Uint8Array): boolean =>
  new RevisionOrder().take(key, 0, revisionKeyLength(key.length)) === undefined;

/** Passes a piece to `joiner`. Its checksum still follows it in memory. @returns whether its revision is whole */
export function joinRecord(joiner: PieceJoiner, { key, value }: LeafRecord): boolean {
  const stored = new Uint8Array(value.buffer, value.byteOffset, value.length + checksumBytes);
  return joiner.add(key, 0, key.length, stored, 0, value.length, ownMemory);
}

const unreadable: LeafRecord = { key: Buffer.alloc(0), value: Buffer.alloc(0), isIntact: false };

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
  readonly pageBytes: number;
  readonly #revisionLeaves: PageId[] = [];
  /** The position in the file of an intact node for each piece, by its key in Latin-1. */
  #pieces: Map<string, number> | undefined;

  /** A missing file holds nothing. @throws StoreFormatError */
  constructor(path: string) {
    this.#file = existsSync(path) ? openSync(path, 'r') : undefined;
    this.#fileBytes = this.#file === undefined ? 0 : fstatSync(this.#file).size;
    this.pageBytes = this.#probePageBytes();
    const mainLeaves: (PageId & { page: Buffer })[] = [];
    const metaLeaves: Buffer[] = [];
    let hasPieces = false;
    for (let number = 2; number * this.pageBytes < this.#fileBytes; number++) {
      const page = this.page(number);
      if (page?.readUInt16LE(18) !== leafPage) continue;
      const id = { number, transaction: readCount(page, 8) };
      const keys = nodesOf(page).map((node) => keyAt(page, node));
      hasPieces ||= keys.some((key) => isPieceKey(key.length) && isRevisionKey(key));
      if (keys[0]?.equals(markerKey)) mainLeaves.push({ ...id, page });
      else if (keys.some(isRevisionKey)) this.#revisionLeaves.push(id);
      else if (keys.some((key) => key.equals(consistentIndexKey))) metaLeaves.push(page);
    }
    const formats = mainLeaves.map(({ page }) => formatOf(page, path));
    // Without an intact marker, the records must show whether large revisions are cut.
    const known = formats.filter((format) => format !== undefined);
    this.format = known.length > 0 ? (Math.max(...known) as StoreFormat) : hasPieces ? 3 : 2;
    for (const page of metaLeaves) {
      const record = this.records(page).find(
        ({ key, isIntact }) => isIntact && key.equals(consistentIndexKey),
      );
      if (record)
        this.applied.push({ index: decodePositionNumber(record.value), transaction: readCount(page, 8) });
    }
    const metas = [0, 1].map((number) => readMeta(this.#read(number * this.pageBytes, this.pageBytes)));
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
    const page = this.#read(number * this.pageBytes, this.pageBytes);
    return number >= 2 && page.length > 0 && readCount(page, 0) === number ? page : undefined;
  }

  /** The records of a leaf. If they do not fill its used space, one damaged record is appended to represent the missing ones. */
  records(page: Buffer): LeafRecord[] {
    let usedBytes = page.length - headBytes - page.readUInt16LE(22);
    const read = (node: number): LeafRecord => {
      const isLong = page.readUInt16LE(node + 4) === longValue;
      const nodeBytes =
        nodeHeadBytes + keyAt(page, node).length + (isLong ? longReferenceBytes : page.readUInt32LE(node));
      usedBytes -= nodeBytes + (nodeBytes % 2);
      return this.#record(page, node);
    };
    const records = nodesOf(page).map((node) => unlessDamaged(() => read(node)) ?? unreadable);
    return usedBytes === 0 ? records : [...records, unreadable];
  }

  /**
   * Every intact revision in the file, in no order. Free pages add duplicates and compacted revisions. The page of a revision
   * in pieces is that of its head. The other pieces may come from any page, because a revision never changes.
   */
  *revisions(): Generator<LeafRecord & { readonly page: PageId }> {
    for (const { record, id } of this.#revisionRecords()) {
      const { key } = record;
      const whole = isPieceKey(key.length) ? this.#joinFrom(record) : record;
      if (whole !== undefined) yield { ...whole, page: id };
    }
  }

  /** The intact records of all leaves with revisions. */
  *#revisionRecords(): Generator<{
    readonly record: LeafRecord;
    readonly id: PageId;
    readonly node: number;
  }> {
    for (const id of this.#revisionLeaves) {
      const page = this.page(id.number);
      if (page === undefined) continue;
      for (const node of nodesOf(page)) {
        const record = unlessDamaged(() => this.#record(page, node));
        if (record?.isIntact === true && isRevisionKey(record.key)) yield { record, id, node };
      }
    }
  }

  /** Undefined unless `first` is a head, and all other pieces are intact somewhere. */
  #joinFrom(first: LeafRecord): LeafRecord | undefined {
    if (pieceNumber(first.key, first.key.length) > 0) return undefined;
    if (this.#pieces === undefined) {
      this.#pieces = new Map();
      for (const { record, id, node } of this.#revisionRecords())
        if (isPieceKey(record.key.length))
          this.#pieces.set(latin1Key(record.key), id.number * this.pageBytes + node);
    }
    const key = first.key.subarray(0, revisionKeyLength(first.key.length));
    const joiner = new PieceJoiner(() => {});
    for (let number = 1, piece = first; !joinRecord(joiner, piece); number++) {
      const position = this.#pieces.get(latin1Key(pieceKey(key, number)));
      const page = position === undefined ? undefined : this.page(Math.floor(position / this.pageBytes));
      if (position === undefined || page === undefined) return undefined;
      piece = this.#record(page, position % this.pageBytes);
      if (!piece.isIntact) return undefined;
    }
    return { key, value: joiner.value, isIntact: true };
  }

  /** @throws RangeError if the node is outside the page */
  #record(page: Buffer, node: number): LeafRecord {
    const key = keyAt(page, node);
    const start = node + nodeHeadBytes + key.length;
    const size = page.readUInt32LE(node);
    const stored =
      page.readUInt16LE(node + 4) === longValue
        ? this.#read(readCount(page, start) * this.pageBytes + headBytes, size)
        : page.subarray(start, start + size);
    if (key.length === 0 || stored.length !== size) return unreadable;
    if (this.format === 1)
      return { key, value: stored, isIntact: !isRevisionKey(key) || keyIn(stored) !== undefined };
    if (size < checksumBytes) return unreadable;
    const kind = isPieceKey(key.length) && isRevisionKey(key) ? 'piece' : 'whole';
    return {
      key,
      value: stored.subarray(0, -checksumBytes),
      isIntact: hasValidChecksum(crc32c(key), stored, 0, size, kind),
    };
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
    const pages = new Uint8Array(Math.floor(this.#fileBytes / this.pageBytes));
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

/** Undefined for a damaged marker. Only format 1 has a bucket in its place, so damage does not turn the checksums off. */
function formatOf(mainLeaf: Buffer, path: string): StoreFormat | undefined {
  const node = nodeOf(mainLeaf, 0);
  const start = node + nodeHeadBytes + markerKey.length;
  const format = decodeMarker(mainLeaf.subarray(start, start + mainLeaf.readUInt32LE(node)), path);
  return mainLeaf.readUInt16LE(node + 4) === 0 && format === 1 ? undefined : format;
}
