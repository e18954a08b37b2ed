// etcd's snapshot files: a bbolt file of named buckets, followed by its SHA-256. `etcdctl snapshot save` writes them, and
// `restore` and `status` read them.
import { createHash } from 'node:crypto';
import type { Disk } from '@quorate/base';
import { crc32c } from '@quorate/host';
import { type BucketName, bucketNames } from '../backend/types.ts';
import { type EntryRun, entriesOf } from '../entry-run.ts';
import { BboltError } from './errors.ts';
import { HASH_CHUNK_BYTES } from './limits.ts';
import type { ByteSource, Page } from './page-reader.ts';
import { BboltFile } from './reader.ts';
import { type BboltBucketSource, type LayoutPass, planBbolt } from './writer.ts';

/** The buckets that etcd 3.4 to 3.7 create. A database has all of them, even if they are empty. */
export const ETCD_BUCKETS = bucketNames;
export type EtcdBucket = BucketName;

export const SNAPSHOT_HASH_BYTES = 32;
/** The database's size is a multiple of this, so the file's length shows whether a hash is appended. */
const HASH_DETECTION_UNIT = 512;

/** Entries by ascending key, one by one or in runs. */
export type EtcdEntries = Iterable<readonly [key: Uint8Array, value: Uint8Array] | EntryRun>;

/** Supplies the contents of a snapshot. It is called for every bucket in both passes, and must return the same entries. */
export type EtcdBucketReader = (bucket: EtcdBucket, pass: LayoutPass) => EtcdEntries;

/** A snapshot about to be written. */
export interface EtcdSnapshotPlan {
  /** The size of the database without the hash, as a member sends it to another. */
  readonly databaseBytes: number;
  /** The size with the hash, as a client receives it. */
  readonly totalBytes: number;
  /** The database only. */
  databaseChunks(): Generator<Uint8Array, void, void>;
  /** The database and the hash. */
  chunks(): Generator<Uint8Array, void, void>;
}

/** The extra bucket for the end of a member's log, which only a rescue has. */
export const logBucketName = 'quorate_log';

/** A bucket that etcd does not have. Its name sorts after those of the buckets before it, and its records are in order. */
export interface ExtraBucket {
  readonly name: string;
  readonly records: readonly (readonly [key: Uint8Array, value: Uint8Array])[];
}

/** Lays out a snapshot; reads all of the source once. @throws BboltError INVALID_INPUT */
export function writeEtcdSnapshot(
  read: EtcdBucketReader,
  ...extras: (ExtraBucket | undefined)[]
): EtcdSnapshotPlan {
  const encoder = new TextEncoder();
  const root: BboltBucketSource = {
    *entries() {
      for (const name of ETCD_BUCKETS) yield [encoder.encode(name), { entries: (pass) => read(name, pass) }];
      for (const extra of extras)
        if (extra !== undefined) yield [encoder.encode(extra.name), { entries: () => extra.records }];
    },
  };
  const plan = planBbolt(root);
  return {
    databaseBytes: plan.totalBytes,
    totalBytes: plan.totalBytes + SNAPSHOT_HASH_BYTES,
    databaseChunks: () => plan.chunks(),
    *chunks() {
      const hash = createHash('sha256');
      for (const chunk of plan.chunks()) {
        hash.update(chunk);
        yield chunk;
      }
      yield hash.digest();
    },
  };
}

/** An open snapshot file. */
export interface EtcdSnapshot {
  readonly file: BboltFile;
  /**
   * Whether the file has a hash, which was verified unless `skipHash` was set. A database copied from a member's directory has
   * none.
   */
  readonly hasHash: boolean;
  /** Entries of a bucket in order; nothing if there is no such bucket. @throws BboltError CORRUPT */
  entries(bucket: EtcdBucket): Generator<readonly [Buffer, Buffer], void, void>;
  /** The same entries in runs, which stay valid. */
  runs(bucket: EtcdBucket): Generator<EntryRun, void, void>;
  get(bucket: EtcdBucket, key: Uint8Array): Buffer | undefined;
  close(): void;
}

/**
 * Opens a snapshot and checks its hash, if it has one. `requireHash`: refuse one without, as `snapshot restore` does; `skipHash`:
 * do not verify the hash.
 * @throws BboltError NOT_BBOLT, HASH_MISMATCH; DiskError
 */
export function readEtcdSnapshot(
  disk: Disk,
  path: string,
  options: { requireHash?: boolean; skipHash?: boolean } = {},
): EtcdSnapshot {
  const source = disk.open(path, 'read');
  try {
    const size = source.size();
    const hasHash = size % HASH_DETECTION_UNIT === SNAPSHOT_HASH_BYTES;
    if (!hasHash && options.requireHash === true) {
      throw new BboltError('HASH_MISMATCH', `${path} has no SHA-256 at its end`);
    }
    const databaseBytes = hasHash ? size - SNAPSHOT_HASH_BYTES : size;
    if (hasHash && options.skipHash !== true) checkHash(source, path, databaseBytes);
    const file = BboltFile.open({ read: source.read.bind(source), size: () => databaseBytes });
    function* runs(bucket: EtcdBucket): Generator<EntryRun, void, void> {
      for (const page of file.bucket(bucket)?.pages() ?? []) if (page.isLeaf) yield runOf(page, bucket);
    }
    return {
      file,
      hasHash,
      *entries(bucket) {
        for (const run of runs(bucket)) yield* entriesOf(run);
      },
      runs,
      get: (bucket, key) => file.bucket(bucket)?.get(key),
      close: () => source.close(),
    };
  } catch (error) {
    source.close();
    throw error;
  }
}

function runOf(leaf: Page, bucket: string | Buffer): EntryRun {
  if (leaf.hasBuckets) throw new BboltError('CORRUPT', `bucket ${bucket} contains a nested bucket`);
  return leaf.run();
}

function checkHash(source: ByteSource, path: string, databaseBytes: number): void {
  const hash = createHash('sha256');
  const chunk = Buffer.allocUnsafe(HASH_CHUNK_BYTES);
  for (let at = 0; at < databaseBytes;) {
    const count = source.read(chunk, 0, Math.min(chunk.length, databaseBytes - at), at);
    if (count === 0) throw new BboltError('CORRUPT', `${path} was truncated while being read`);
    hash.update(chunk.subarray(0, count));
    at += count;
  }
  const recorded = Buffer.alloc(SNAPSHOT_HASH_BYTES);
  source.read(recorded, 0, SNAPSHOT_HASH_BYTES, databaseBytes);
  const computed = hash.digest();
  if (!recorded.equals(computed)) {
    throw new BboltError(
      'HASH_MISMATCH',
      `${path} was modified or truncated: its SHA-256 is ${computed.toString('hex')}, not ${recorded.toString('hex')}`,
    );
  }
}

/** The fields that `etcdctl snapshot status` prints. */
export interface EtcdSnapshotStatus {
  /** CRC-32C over all bucket names, keys and values. */
  readonly hash: number;
  /** Newest revision in the key bucket; 0 if there is none. */
  readonly revision: number;
  /** Entries in all buckets, which etcd 3.4 prints. Later releases print the live keys of `StoredKeys`. */
  readonly totalKey: number;
  readonly totalSize: number;
}

/**
 * Verifies a whole snapshot and computes its status as etcd does. Yields so that the caller can pause.
 * @param onRevisions gets the records of the bucket `key`
 * @throws BboltError CORRUPT
 */
export function* etcdSnapshotStatus(
  snapshot: EtcdSnapshot,
  onRevisions?: (run: EntryRun) => void,
): Generator<void, EtcdSnapshotStatus, void> {
  let hash = 0;
  let totalKey = 0;
  let current: Buffer | undefined;
  let isKeyBucket = false;
  let newest: Page | undefined;
  for (const { page, name } of snapshot.file.check()) {
    if (name === undefined) {
      for (let at = 0; at < page.count; at++)
        if (!page.isBucket(at)) throw new BboltError('CORRUPT', 'found a value outside any bucket');
      continue;
    }
    if (name !== current) {
      current = name;
      isKeyBucket = name.toString() === 'key';
      hash = crc32c(name, hash);
    }
    const run = runOf(page, name);
    hash = crc32c(run.bytes, hash);
    totalKey += run.count;
    if (isKeyBucket && run.count > 0) {
      newest = page;
      onRevisions?.(run);
    }
    yield;
  }
  const key = newest?.key(newest.count - 1);
  const revision = key !== undefined && key.length >= 8 ? Number(key.readBigUInt64BE(0)) : 0;
  // The file of a Go member is longer than its pages.
  const { highWater, pageSize } = snapshot.file.meta;
  return { hash, revision, totalKey, totalSize: highWater * pageSize };
}
