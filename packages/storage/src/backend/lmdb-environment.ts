// An LMDB environment as this package uses it: one directory, one named database per bucket, raw bytes on both sides.
// The main thread, the writer thread and readers elsewhere each open the same directory; within a process they share
// one memory map.

import { closeSync, existsSync, fchmodSync, fstatSync, openSync } from 'node:fs';
import { join } from 'node:path';
import { type Allocator, compareBytes, copyBytes } from '@quorate/base';
import { crc32c, makeDirectories, requireParking } from '@quorate/host';
import { PageError } from '../pages/errors.ts';
import { readNewestMeta } from '../pages/packer.ts';
import type { ChecksumChain } from './checksum-chain.ts';
import {
  mapHeadroomBytes,
  maxChainedRecordBytes,
  maxLmdbDatabases,
  maxLmdbReaders,
  maxLoadedFreeEntries,
} from './limits.ts';
import {
  closeLmdb,
  type LmdbDatabase,
  type LmdbRangeOptions,
  type LmdbRoot,
  type LmdbTransaction,
  type LmdbTreeStats,
  locking,
  openLmdb,
  putBytes,
  transact,
  unloadFreeList,
} from './lmdb-module.ts';
import { checkAddressSpace, initialMapBytes } from './map-size.ts';
import { revisionKeyBytes, tombstoneKeyBytes } from './revision-key.ts';
import { RevisionReader } from './revision-reader.ts';
import {
  checksumBytes,
  currentStoreFormat,
  databaseName,
  decodeMarker,
  encodeMarker,
  hasValidChecksum,
  markerKey,
  mismatchText,
  StoreDamageError,
  type StoreFormat,
  withChecksum,
} from './store-format.ts';
import { type BackendEntry, type BackendSize, type BucketName, bucketNames } from './types.ts';
import {
  cutValue,
  isPieceKey,
  joinedLength,
  ownMemory,
  PieceJoiner,
  pieceEnds,
  pieceKey,
  recordKind,
} from './value-pieces.ts';

/** Name of the data file in the environment's directory. */
export const dataFileName = 'data.mdb';

const firstKey = Buffer.from([0]);

const APPEND = { append: true };

const FILE_MODE = 0o600;

const MDB_PAGE_NOTFOUND = -30797;
const MDB_CORRUPTED = -30796;

/** LMDB (of lmdb 3.5.6) crashes on a file without meta pages. @returns the file's size @throws StoreDamageError */
function checkDataFile(path: string): number {
  if (!existsSync(path)) return 0;
  const file = openSync(path, 'r+'); // as LMDB will
  try {
    const { size, mode, uid } = fstatSync(file);
    if (size > 0) readNewestMeta(file);
    // The defragmented copies of earlier releases were created readable by everybody.
    if ((mode & 0o077) !== 0 && uid === process.getuid?.()) makePrivate(file);
    return size;
  } catch (error) {
    throw error instanceof PageError ? new StoreDamageError(path, error.message) : error;
  } finally {
    closeSync(file);
  }
}

function makePrivate(file: number): void {
  try {
    fchmodSync(file, FILE_MODE);
  } catch {
    // Some volumes have fixed modes; the store works on them all the same.
  }
}

function release(descriptor: number): void {
  try {
    closeSync(descriptor);
  } catch {
    // The descriptor is closed all the same, and whatever had to be durable was synced.
  }
}

function isRevision(name: BucketName, { length }: Uint8Array): boolean {
  return name === 'key' && (length === revisionKeyBytes || length === tombstoneKeyBytes);
}

function pagesOf(stats: LmdbTreeStats): number {
  return stats.treeBranchPageCount + stats.treeLeafPageCount + stats.overflowPages;
}

/** The data file of an open environment. Every thread of the process can read it, whatever has become of its path. */
export interface OpenStoreFile {
  readonly descriptor: number;
  readonly inode: bigint;
  readonly path: string;
  readonly format: StoreFormat;
}

export interface EnvironmentOptions {
  /** For a new store; an existing one keeps its format. */
  readonly format?: StoreFormat;
  /** Commits are not flushed, so a machine crash can corrupt the store. The first thread to open the store decides. */
  readonly unsafeNoSync?: boolean | undefined;
  /** Called on damage. Returns the error that the read throws. */
  readonly damaged?: (detail: string) => StoreDamageError;
}

/** Checksums are added, verified and removed here, and large revisions are cut and joined: callers see values as etcd stores them. */
export class LmdbEnvironment {
  readonly format: StoreFormat;
  readonly pageBytes: number;
  readonly openFile: OpenStoreFile;
  private readonly file: string;
  readonly options: EnvironmentOptions;
  readonly root: LmdbRoot;
  private readonly databases: Record<BucketName, LmdbDatabase>;
  readonly revisions: RevisionReader;

  /** Opens (and creates) the environment in a directory. @throws LMDB's errors: not a database, no space, in use */
  constructor(directory: string, mapSizeBytes: number, options: EnvironmentOptions = {}) {
    requireParking();
    this.options = options;
    this.file = join(directory, dataFileName);
    makeDirectories(directory);
    this.root = openLmdb(this.file, {
      path: directory,
      noSubdir: false,
      mapSize: initialMapBytes(this.file, checkDataFile(this.file), mapSizeBytes),
      permissionsMode: FILE_MODE,
      maxDbs: maxLmdbDatabases,
      maxReaders: maxLmdbReaders,
      encoding: 'binary',
      keyEncoding: 'binary',
      useVersions: false,
      cache: false,
      // A commit flushes its data pages before it writes the page that makes them valid, as LMDB always does; only
      // that page's own flush is left to the next commit. A crash may lose the last commit, never tear one: see DESIGN.md.
      // On Windows LMDB writes data pages through and flushes nothing, so no later commit would persist that page.
      noMetaSync: process.platform !== 'win32',
      noSync: options.unsafeNoSync === true,
      overlappingSync: false,
      maxFreeSpaceToLoad: maxLoadedFreeEntries,
    });
    let descriptor: number | undefined;
    try {
      this.format = this.settleFormat();
      const databases: Partial<Record<BucketName, LmdbDatabase>> = {};
      for (const name of bucketNames) {
        databases[name] = locking(() =>
          this.root.openDB(databaseName(name, this.format), {
            encoding: 'binary',
            keyEncoding: 'binary',
            useVersions: false,
            cache: false,
          }),
        );
      }
      this.databases = databases as Record<BucketName, LmdbDatabase>;
      this.pageBytes = this.databases.meta.getStats().pageSize;
      this.revisions = new RevisionReader(this);
      descriptor = openSync(this.file, 'r+');
      const inode = fstatSync(descriptor, { bigint: true }).ino;
      this.openFile = { descriptor, inode, path: this.file, format: this.format };
    } catch (error) {
      if (descriptor !== undefined) release(descriptor);
      void closeLmdb(this.root);
      throw error;
    }
  }

  /** Reads the marker. In a new store it is the first thing written. */
  private settleFormat(): StoreFormat {
    const marker = this.root.getBinary(markerKey);
    if (marker !== undefined) return decodeMarker(marker, this.file);
    if (this.root.getStats().entryCount > 0) return 1;
    const format = this.options.format ?? currentStoreFormat;
    if (format > 1) transact(this.root, () => putBytes(this.root, markerKey, encodeMarker(format)));
    return format;
  }

  /** Reports damage. @returns the error to throw */
  damaged(detail: string): StoreDamageError {
    return this.options.damaged?.(detail) ?? new StoreDamageError(this.file, detail);
  }

  /** Its methods throw StoreDamageError. */
  newJoiner(): PieceJoiner {
    return new PieceJoiner((text) => {
      throw this.damaged(text);
    });
  }

  /** Commits `action`, which adds about `bytes`. @throws FatalError when the map could not grow, and LMDB's errors */
  write(bytes: number, action: () => void): void {
    const { lastPageNumber, pageSize, mapSize } = this.databases.meta.getStats();
    const reach = lastPageNumber * pageSize + 2 * bytes + mapHeadroomBytes / 2;
    if (reach > mapSize) checkAddressSpace(this.file, 2 * reach);
    unloadFreeList(this.root);
    transact(this.root, action);
  }

  /** The length of a stored value without its checksum. @throws StoreDamageError */
  verify(name: BucketName, key: Uint8Array, stored: Uint8Array): number {
    const { length } = stored;
    if (this.format === 1) return length;
    if (hasValidChecksum(crc32c(key), stored, 0, length, recordKind(name, key.length)))
      return length - checksumBytes;
    throw this.damaged(mismatchText(name, key));
  }

  /** The records of a range, verified. In the bucket `key`, `end` must not lie among the pieces of a revision. @throws StoreDamageError */
  *entries(
    name: BucketName,
    { limit = Number.POSITIVE_INFINITY, ...range }: LmdbRangeOptions,
  ): Generator<BackendEntry, void, void> {
    const joiner = this.newJoiner();
    let count = 0;
    for (const { key, value } of this.databases[name].getRange(range)) {
      const length = this.verify(name, key, value);
      if (name === 'key' && isPieceKey(key.length)) {
        const isWhole = joiner.add(key, 0, key.length, value, 0, length, ownMemory);
        // A range that starts right after a revision's key starts before its pieces.
        if (!isWhole || compareBytes(joiner.key, range.start ?? firstKey) < 0) continue;
        yield { key: Buffer.from(joiner.key), value: joiner.value };
      } else {
        joiner.end();
        yield { key, value: value.subarray(0, length) };
      }
      if (++count >= limit) return;
    }
    joiner.end();
  }

  /** For single records, which may be pieces. Values go through `get`, `entries`, `put`, `append` and `remove`. */
  bucket(name: BucketName): Pick<LmdbDatabase, 'getKeys' | 'removeSync'> {
    return this.databases[name];
  }

  /** The value under a key, as a copy: a cheaper getBinary. */
  get(name: BucketName, key: Uint8Array, memory?: Allocator): Uint8Array | undefined {
    const shared = this.lookUp(name, key);
    return shared === undefined
      ? this.getPieces(name, key, memory)
      : this.verifiedCopy(name, key, shared, memory);
  }

  /** The value of a revision that is stored in pieces. @throws StoreDamageError */
  private getPieces(name: BucketName, key: Uint8Array, memory = ownMemory): Uint8Array | undefined {
    if (!isRevision(name, key)) return undefined;
    try {
      return this.revisions.joined(key, memory);
    } catch (error) {
      throw this.readError(name, error);
    }
  }

  /** The length of a revision's value, without verifying it; 0 unless it is stored in pieces. */
  bytesInPieces(key: Uint8Array): number {
    const head = this.lookUp('key', pieceKey(key, 0));
    return head === undefined ? 0 : joinedLength(head, 0);
  }

  /** The stored value, valid until the next read. @throws StoreDamageError */
  private lookUp(name: BucketName, key: Uint8Array): Uint8Array | undefined {
    try {
      return this.databases[name].getBinaryFast(key);
    } catch (error) {
      throw this.readError(name, error);
    }
  }

  /** Turns LMDB's errors about damage into a StoreDamageError. */
  private readError(name: BucketName, error: unknown): unknown {
    const { code, message } = error as { code?: unknown; message: string };
    if (code !== MDB_PAGE_NOTFOUND && code !== MDB_CORRUPTED) return error;
    // LMDB refuses every later read of this transaction.
    this.refresh();
    return this.damaged(`${message}, in bucket ${name}`);
  }

  /** The value of a stored record. @throws StoreDamageError */
  private verifiedCopy(
    name: BucketName,
    key: Uint8Array,
    shared: Uint8Array,
    memory?: Allocator,
  ): Uint8Array {
    const length = this.verify(name, key, shared);
    return copyBytes(new Uint8Array(shared.buffer, shared.byteOffset, length), memory);
  }

  /** Like `get`, but may leave the verification to `chain`. */
  getChained(name: BucketName, key: Uint8Array, chain: ChecksumChain): Uint8Array | undefined {
    const shared = this.lookUp(name, key);
    if (shared === undefined) return this.getPieces(name, key, chain.memory);
    const { length } = shared;
    if (this.format === 1 || length < checksumBytes || length > maxChainedRecordBytes) {
      return this.verifiedCopy(name, key, shared, chain.memory);
    }
    return chain.add(key, new Uint8Array(shared.buffer, shared.byteOffset, length));
  }

  /** Inside a transaction: adds the greatest key of a bucket. @returns false when it is not the greatest */
  append(name: BucketName, key: Uint8Array, value: Uint8Array): boolean {
    return this.store(name, key, value, APPEND);
  }

  /** Inside a transaction: sets a key. */
  put(name: BucketName, key: Uint8Array, value: Uint8Array): void {
    // The earlier value may have other pieces.
    if (isRevision(name, key)) this.remove(name, key);
    this.store(name, key, value, undefined);
  }

  /**
   * Inside a transaction: removes a key if it is there.
   * @param removedPieces pieces with a lower number may have been removed already
   */
  remove(name: BucketName, key: Uint8Array, removedPieces = 0): void {
    const database = this.databases[name];
    if (database.removeSync(key) || !isRevision(name, key)) return;
    for (let number = 0; database.removeSync(pieceKey(key, number)) || number < removedPieces; number++);
  }

  private store(
    name: BucketName,
    key: Uint8Array,
    value: Uint8Array,
    options: typeof APPEND | undefined,
  ): boolean {
    const database = this.databases[name];
    const ends = isRevision(name, key) ? pieceEnds(value.length, this) : undefined;
    if (ends === undefined)
      return putBytes(database, key, this.format === 1 ? value : withChecksum(key, value), options);
    return cutValue(key, value, ends).every((piece, number) =>
      putBytes(database, pieceKey(key, number), piece, options),
    );
  }

  /** Inside a transaction: removes one record of the bucket `key`. @returns its stored bytes, with their checksum unverified */
  takeRecord(key: Uint8Array): Uint8Array | undefined {
    const stored = this.databases.key.getBinary(key);
    if (stored !== undefined) this.databases.key.removeSync(key);
    return stored;
  }

  /** Inside the transaction of `takeRecord`. */
  putBackRecord(key: Uint8Array, stored: Uint8Array): void {
    putBytes(this.databases.key, key, stored);
  }

  /** Inside a transaction: the number of leaves that hold revisions. */
  get revisionLeaves(): number {
    return this.databases.key.db.stat().treeLeafPageCount;
  }

  /** Size of the file and how much of it is used, from the counters LMDB keeps. */
  size(): BackendSize {
    const last = this.databases.meta.getStats();
    let pages = 2 + pagesOf(last.root) + pagesOf(last.free);
    for (const name of bucketNames) pages += pagesOf(this.databases[name].db.stat());
    const bytes = (last.lastPageNumber + 1) * last.pageSize;
    const bytesInUse = Math.min(bytes, pages * last.pageSize);
    // A store that has no room for its conversion still pads its large values, and must still fit the quota that it fitted in 0.10.
    const { entryCount, overflowPages } = this.databases.key.db.stat();
    const paddingPages = this.format < 3 ? Math.min(entryCount, Math.floor(overflowPages / 3)) : 0;
    return { bytes, bytesInUse, quotaBytes: bytesInUse - paddingPages * last.pageSize };
  }

  /**
   * Records of a bucket from `start` on, `end` excluded, until there are `limit` (0: no limit) or about `maxBytes`. With a
   * transaction, reads its snapshot.
   */
  read(
    name: BucketName,
    start: Uint8Array | undefined,
    end: Uint8Array | undefined,
    limit: number,
    maxBytes: number,
    transaction?: LmdbTransaction,
  ): BackendEntry[] {
    const entries: BackendEntry[] = [];
    let bytes = 0;
    const options: LmdbRangeOptions = {
      start: start === undefined || start.length === 0 ? firstKey : start,
    };
    if (end !== undefined) options.end = end;
    if (limit > 0 && Number.isFinite(limit)) options.limit = limit;
    if (transaction !== undefined) options.transaction = transaction;
    for (const entry of this.entries(name, options)) {
      entries.push(entry);
      bytes += entry.key.length + entry.value.length;
      if (bytes >= maxBytes) break;
    }
    return entries;
  }

  /** Later reads see what has been committed by now. */
  refresh(): void {
    this.root.resetReadTxn();
  }

  get isOpen(): boolean {
    return this.root.status === 'open';
  }

  close(): Promise<void> {
    if (this.isOpen) release(this.openFile.descriptor);
    return closeLmdb(this.root);
  }
}
