// The server's interface to its storage: named buckets of byte keys and values. Writes are readable at once, and are committed in
// batches of one transaction each.

import type { Allocator } from '@quorate/base';
import type { IndexPortion } from './index-portion.ts';
import type { PendingRevisions } from './pending-revisions.ts';
import type { StoreDamageError } from './store-format.ts';

/** Buckets as etcd names them, in the order of their bytes (the order in which Maintenance.Hash walks them). */
export const bucketNames = [
  'alarm',
  'auth',
  'authRoles',
  'authUsers',
  'cluster',
  'key',
  'lease',
  'members',
  'members_removed',
  'meta',
] as const;
export type BucketName = (typeof bucketNames)[number];

/** One record of a bucket. The bytes belong to the reader and must not be changed. */
export interface BackendEntry {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

/** One stored revision of the bucket `key`: `main_sub[t]` → encoded mvccpb.KeyValue. */
export interface RevisionEntry {
  readonly main: number;
  readonly sub: number;
  readonly tombstone: boolean;
  readonly value: Uint8Array;
}

/** Sums over the environment, for Status, quota and metrics. */
export interface BackendSize {
  /** Bytes of the file (or, in memory, of the data). */
  readonly bytes: number;
  /** Bytes of it that hold data: what the file could shrink to. */
  readonly bytesInUse: number;
  /** What counts toward the quota: `bytesInUse`, and the writes that are not committed yet. */
  readonly quotaBytes: number;
}

/** Live counters for metrics. */
export interface BackendCounters {
  readonly commits: number;
  readonly recordsCommitted: number;
  readonly lastCommitDurationMs: number;
}

/** Receives durations in milliseconds; every method must be cheap and never throw. */
export interface BackendObserver {
  committed(durationMs: number): void;
  defragmentBegan(): void;
  /** Called whether or not it succeeded. */
  defragmentEnded(durationMs: number): void;
  /** A view was closed: how long it was open. */
  snapshotClosed(durationMs: number): void;
  /** `hashAll` is done. */
  hashed(durationMs: number): void;
}

/** The parameters of a scan that runs alongside the writer on a consistent view of the data; see Backend.hashRevisions. */
export interface HashRevisionsQuery {
  /** Revisions above are left out. */
  readonly revision: number;
  /** Tombstones of exactly this revision are left out. */
  readonly compactRevision: number;
  /** Revisions to leave out: pairs (main, sub) in any order. */
  readonly skip: Float64Array;
  /** No request waits for the result, so the backend may take longer to leave the CPU to others. */
  readonly inBackground?: boolean;
}

/**
 * A consistent, read-only view of everything committed when it was made; later writes do not show. Read it in portions, and close
 * it, because old pages are kept while it is open.
 */
export interface BackendSnapshot {
  /** Next records of `bucket` after `afterKey` (undefined: from its beginning): at least one if there is one, and about `maxBytes`. */
  read(bucket: BucketName, afterKey: Uint8Array | undefined, maxBytes: number): BackendEntry[];
  close(): void;
}

export interface DefragmentOptions {
  /** Partly empty pages are merged even if that saves little. */
  readonly mergesPages?: boolean;
  /** Nobody has requested it, so `close` aborts it, and a requested one takes its place. */
  readonly isAutomatic?: boolean;
}

/** What an open snapshot costs, because it keeps freed pages from being reused. */
export interface SnapshotTransfer {
  readonly ageMs: number;
  /** The growth of the file since this snapshot became the oldest. It is infinite while a commit is waiting for space. */
  readonly grownBytes: number;
  /** Whether this much free disk space is too little to remove revisions until the snapshot is closed. */
  blocksRemovals(freeDiskBytes: number): boolean;
  /** Closes it. Its next read fails with this error. */
  cancel(reason: Error): void;
}

/** The records to bring into the page cache. */
export interface FetchRequest {
  /** Pairs (main, sub). */
  readonly revisions: readonly number[];
  /** Without it, one record for each pair. With it, consecutive records until either limit is reached. */
  readonly run?: { readonly maxRecords: number; readonly maxBytes: number };
}

/** Starts a fetch, and calls `resume` in a later turn, even if it fails. It is only a hint: a read without it is slower, but correct. */
export type Fetch = (resume: () => void) => void;

/** Lets readers of revisions avoid blocking on a slow disk. */
export interface PageCache {
  /** Recent reads have waited for the disk. */
  readonly isCold: boolean;
  /** Runs `read`, which must change nothing. @returns null if it was interrupted, because it needs the file of a cold store */
  attempt<T>(read: () => T): T | null;
  /** Undefined if the records are known to be in memory. */
  fetchOf(request: FetchRequest): Fetch | undefined;
}

/**
 * The store of everything but the log.
 *
 * - Writes are visible to reads at once and committed later, all writes of one commit in one transaction. A commit starts only
 *   between turns of the event loop (or when `forceCommit` is called), so what one synchronous stretch of
 *   code writes is never torn apart. The only exception is `deleteRevision`.
 * - A commit is due `commitIntervalMs` after the first write, or when `commitRecords` records wait. While commits are
 *   costly, the interval may be up to 5 s.
 * - When a commit fails (disk full, I/O error) none of its other writes is on disk, `onError` of the options is called once and
 *   every later commit is refused: the owner must stop, the log still holds the writes.
 */
export interface Backend {
  /** The value under `key`, or undefined. Bytes are the caller's to keep, not to change. */
  get(bucket: BucketName, key: Uint8Array): Uint8Array | undefined;
  /** Sets `key`. `key` is 1–1978 bytes; value may be empty. Both must not be changed afterwards. */
  put(bucket: BucketName, key: Uint8Array, value: Uint8Array): void;
  /** Removes `key` if it is there. */
  delete(bucket: BucketName, key: Uint8Array): void;
  /** Records with start ≤ key < end (end undefined: to the end of the bucket), ascending, at most `limit` (0: all). */
  range(bucket: BucketName, start: Uint8Array, end: Uint8Array | undefined, limit: number): BackendEntry[];

  /**
   * Appends a revision to the bucket `key`: `bytes[start, end)` is the encoded KeyValue. Revisions must be given in
   * ascending order. These bytes must not change until `oldestBorrowedRevision` is above `main`. The fast path of every put.
   */
  appendRevision(
    main: number,
    sub: number,
    tombstone: boolean,
    bytes: Uint8Array,
    start: number,
    end: number,
  ): void;
  /** Like `appendRevision` for each, without work per record. They begin a new main revision, and are moved out of `revisions`. */
  appendRevisions(revisions: PendingRevisions): void;
  /** The backend no longer refers to the bytes that were appended for revisions below this one. */
  readonly oldestBorrowedRevision: number;
  /** The writes so far are committed before any revision that is removed from now on. */
  beginRemovals(): void;
  /** Removes a revision (compaction). The lowest removals of a commit may reach the disk before the rest of it. */
  deleteRevision(main: number, sub: number, tombstone: boolean): void;
  /** The encoded KeyValue of a revision, or undefined. It is the caller's to keep, unless it is in `memory`. */
  getRevision(main: number, sub: number, tombstone: boolean, memory?: Allocator): Uint8Array | undefined;
  /** Like `getRevision` for each pair (main, sub) of `revisions`, none a tombstone. Verifying them together is cheaper. */
  getPuts(revisions: readonly number[], memory?: Allocator): (Uint8Array | undefined)[];
  /**
   * Revisions from (main, sub) on, ascending, below `endMain`, until `maxRecords` or about `maxBytes` of values are
   * gathered (at least one if there is one).
   */
  readRevisions(
    main: number,
    sub: number,
    endMain: number,
    maxRecords: number,
    maxBytes: number,
  ): RevisionEntry[];
  /**
   * Hands all committed revisions over without their values, ascending, in portions, with turns of the loop between them.
   * For rebuilding the index, before anything is written.
   */
  readIndex(visit: (portion: IndexPortion) => void): Promise<void>;

  /** The hook runs just before each commit starts, and its writes are part of that transaction. */
  setBeforeCommit(hook: () => void): void;
  /** Commits everything written so far and waits until it is on stable storage. Rejects when the commit failed. */
  forceCommit(): Promise<void>;
  /**
   * The size of the keys and values that are held in memory until they are known to be committed. Heavy writers wait while it is
   * large.
   */
  readonly pendingBytes: number;

  /** Undefined if reads never wait for a disk. */
  readonly pageCache: PageCache | undefined;

  /** The first damage that a read found. Reads of a damaged record throw StoreDamageError. */
  readonly damage: StoreDamageError | undefined;
  /** Records damage that was found outside the backend. @returns the error to throw, unless it throws one itself */
  reportDamage(detail: string): StoreDamageError;

  /** How many revisions may be removed now. A removal needs disk space until it is committed. */
  removalAllowance(): number;
  /** Measures the disk in the background for `removalAllowance`. Without a disk, `done` runs at once. */
  prepareRemovals(done: () => void): void;
  /** Whether a commit that finds the disk full waits for space, with all later ones, instead of failing. Default false. */
  setWaitsForSpace(waits: boolean): void;
  /** A commit is waiting for disk space. */
  readonly isOutOfSpace: boolean;

  size(): BackendSize;
  readonly counters: BackendCounters;
  /** Views that are open: each holds old pages. */
  readonly openReaders: number;
  /** For metrics. */
  setObserver(observer: BackendObserver): void;
  /**
   * Rewrites the file without its free pages. Reads and writes go on; only the exchange of the files at the end holds
   * them for a moment. Afterwards `size().bytes` has come down to about `bytesInUse`.
   */
  defragment(options?: DefragmentOptions): Promise<void>;
  /** How much of `bytesInUse` merging the pages would save. It reads the whole store, off the event loop. */
  slackBytes(): Promise<number>;
  /** Gives back memory that reading a large part of the data took (the memory map's pages). */
  releaseMemory(): Promise<void>;
  /** The CRC-32C of "key" and every requested revision, as of this call. It is computed off the event loop. */
  hashRevisions(query: HashRevisionsQuery): Promise<number>;
  /** The hashes that are running in the background continue at full speed. */
  expediteHashes(): void;
  /** CRC-32C over all buckets but meta's consistent_index, term and storageVersion, as of this call. */
  hashAll(): Promise<number>;
  /** Commits, then gives a view of everything written so far. */
  snapshot(): Promise<BackendSnapshot>;
  /** The oldest snapshot that is being read for a download, a backup or a peer. */
  readonly oldestTransfer: SnapshotTransfer | undefined;
  /**
   * Stops all commits, including the one at close. It is for an owner that failed in the middle of an entry, which the log still
   * holds. Callers that wait for a commit are rejected.
   */
  abandon(): void;
  /** Commits (unless abandoned) and closes. Nothing may be called afterwards. Rejects when the last commit failed. */
  close(): Promise<void>;
}

/** The error text for callers that wait for a commit of an abandoned backend. */
export const abandonedText = 'the backend was abandoned: nothing more is committed';

/** The error text for requests to a backend that is closed or closing. */
export const closedText = 'the backend is closed';

/** Options common to all backends. */
export interface BackendOptions {
  readonly clock: import('@quorate/base').Clock;
  /** Called once, for the commit that failed; see Backend. */
  readonly onError: (error: Error) => void;
  /** Default 100. */
  readonly commitIntervalMs?: number;
  /** Default 10 000. */
  readonly commitRecords?: number;
}
