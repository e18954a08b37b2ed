// The backend on LMDB. The main thread collects writes and reads through a memory map, and a separate thread commits. Until a
// commit is reported, its writes are served from memory, so a read never waits and never misses a write. Several commits may be
// in flight, and they complete in the order in which they were started.

import { accessSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { type Allocator, assert, type Clock, systemClock } from '@quorate/base';
import { majorPageFaults, makeMappingPrivate, memoryLimitBytes, nodeDisk } from '@quorate/host';
import { fitsPageCache } from '../pages/extent-loader.ts';
import { checkStoreFile } from '../pages/scan.ts';
import { ColdReads } from './cold-reads.ts';
import { CommitMemory } from './commit-memory.ts';
import { CommitScheduler } from './commit-scheduler.ts';
import { removalsPerCommit, removalsThatFit } from './disk-full.ts';
import { FetchThread } from './fetch-thread.ts';
import type { IndexPortion } from './index-portion.ts';
import {
  defaultCommitIntervalMs,
  defaultCommitRecords,
  defaultMapSizeBytes,
  delayedCommitBytes,
  indexPortionsAhead,
  maxCommitDelayMs,
  maxKeyBytes,
  minPinnedRemovalSpaceBytes,
  snapshotAgeDelayShare,
} from './limits.ts';
import { LmdbEnvironment, type OpenStoreFile } from './lmdb-environment.ts';
import { LmdbExchange } from './lmdb-exchange.ts';
import type { WriterSettings } from './lmdb-protocol.ts';
import type { PendingRevisions } from './pending-revisions.ts';
import { isTombstoneKey, mainOf, subOf } from './revision-key.ts';
import { clearDefragmentation, storeFilePath } from './store-directory.ts';
import { databaseName, StoreDamageError } from './store-format.ts';
import { StoreLayers } from './store-layers.ts';
import {
  abandonedText,
  type Backend,
  type BackendCounters,
  type BackendEntry,
  type BackendObserver,
  type BackendOptions,
  type BackendSize,
  type BackendSnapshot,
  type BucketName,
  closedText,
  type DefragmentOptions,
  type FetchRequest,
  type HashRevisionsQuery,
  type RevisionEntry,
  type SnapshotTransfer,
} from './types.ts';
import { revisionKeyLength } from './value-pieces.ts';
import { Batch } from './write-batch.ts';
import { type UnnumberedRequest, type WriterDone, WriterThread } from './writer-thread.ts';

export interface LmdbBackendOptions extends BackendOptions {
  /** The environment's directory, e.g. `…/member/snap/db.lmdb`; made if missing. */
  readonly directory: string;
  /** Initial address space for the data file. Default limits.defaultMapSizeBytes. */
  readonly mapSizeBytes?: number;
  /** Room that a defragmentation leaves on the disk. Default limits.defragmentSpareBytes. */
  readonly defragmentSpareBytes?: number;
  /** The caller has just scanned the file, so it is not scanned again before LMDB maps it. */
  readonly isVerified?: boolean;
  /** Commits are not flushed, so a machine crash can corrupt the store. Only for data that is thrown away. */
  readonly unsafeNoSync?: boolean | undefined;
  /** Called once, inside the read that first finds damage. */
  readonly onDamage?: (error: StoreDamageError) => void;
}

export class LmdbBackend implements Backend {
  readonly counters = { commits: 0, recordsCommitted: 0, lastCommitDurationMs: 0 } satisfies BackendCounters;
  readonly directory: string;
  damage: StoreDamageError | undefined;
  readonly pageCache: ColdReads = new ColdReads({
    clock: systemClock,
    // Windows counts all page faults as major, and could not replace a file that a fetch has open.
    faults: process.platform === 'win32' ? () => 0 : majorPageFaults,
    firstPendingRevision: () => this.oldestBorrowedRevision,
    fetch: (request, done) => this.fetch(request, done),
  });
  private readonly fetchThread = new FetchThread();
  private memoryBytes: number | undefined;
  /** Counts the replacements of the file. */
  private generation = 0;
  private readonly clock: Clock;
  private readonly exchange: LmdbExchange;
  private readonly options: LmdbBackendOptions;
  private readonly scheduler: CommitScheduler;
  private readonly writer: WriterThread;
  private readonly settings: WriterSettings;
  private readonly layers: StoreLayers;
  private readonly commitMemory = new CommitMemory();
  private spare: Batch | undefined;
  private beforeCommit: () => void = () => {};
  private failure: Error | undefined;
  private lastSize: BackendSize;
  /**
   * Functions that each stop a thread that reads `openFile`, oldest first. The thread's later reads fail with `reason`.
   * `close` waits for them.
   */
  readonly readerThreads: Set<(reason?: Error) => Promise<void>> = new Set();
  private lastCutMs = 0;
  /** The free disk space as of the last `prepareRemovals`. */
  private freeDiskBytes = 0;
  private runningHashes = 0;
  private mayPaceHashes = false;
  private readonly pageBytes: number;
  private observer: BackendObserver | undefined;
  private abandoned = false;
  private isClosing = false;
  private closed = false;
  private lastMain = -1;
  private lastSub = -1;

  /** @throws StoreDamageError, StoreFormatError, and LMDB's errors if the directory holds no usable environment */
  constructor(options: LmdbBackendOptions) {
    this.options = options;
    this.clock = options.clock;
    this.directory = options.directory;
    this.settings = {
      directory: options.directory,
      mapSizeBytes: options.mapSizeBytes ?? defaultMapSizeBytes,
      unsafeNoSync: options.unsafeNoSync,
    };
    clearDefragmentation(options.directory);
    if (options.isVerified !== true) checkStoreFile(storeFilePath(options.directory));
    this.layers = new StoreLayers(this.openEnvironment(), this.pageCache);
    // Sync the directory entries that were just created, or that a killed process created without syncing them.
    nodeDisk.syncDirectory(this.directory);
    nodeDisk.syncDirectory(dirname(this.directory));
    this.lastSize = this.layers.environment.size();
    this.pageBytes = this.layers.environment.pageBytes;
    this.findLastRevision();
    this.scheduler = new CommitScheduler({
      clock: options.clock,
      intervalMs: options.commitIntervalMs ?? defaultCommitIntervalMs,
      records: options.commitRecords ?? defaultCommitRecords,
      commit: () => (this.delaysCommit() ? this.scheduler.retry() : this.cut('due')),
    });
    this.writer = new WriterThread(
      { ...this.settings, ownerInode: this.openFile.inode },
      (error) => this.fail(error),
      (detail) => this.reportDamage(detail),
    );
    this.exchange = new LmdbExchange({
      ...options,
      writer: this.writer,
      layers: this.layers,
      observer: () => this.observer,
      size: () => this.lastSize,
      resized: (size) => {
        this.lastSize = size;
        this.generation++;
      },
      forceCommit: () => this.forceCommit(),
      openEnvironment: (directory = this.directory) => this.openEnvironment(directory),
      fail: (error) => this.fail(error),
    });
  }

  reportDamage(detail: string): StoreDamageError {
    const error = new StoreDamageError(storeFilePath(this.directory), detail);
    if (this.damage === undefined) {
      this.damage = error;
      this.options.onDamage?.(error);
    }
    return error;
  }

  get(bucket: BucketName, key: Uint8Array): Uint8Array | undefined {
    return this.layers.get(bucket, key);
  }

  put(bucket: BucketName, key: Uint8Array, value: Uint8Array): void {
    assert(key.length > 0 && key.length <= maxKeyBytes, 'a backend key is neither empty nor too long');
    if (bucket === 'key') {
      this.appendRevision(mainOf(key), subOf(key), isTombstoneKey(key), value, 0, value.length);
    } else this.change(bucket, key, value);
  }

  delete(bucket: BucketName, key: Uint8Array): void {
    if (bucket === 'key') this.deleteRevision(mainOf(key), subOf(key), isTombstoneKey(key));
    else this.change(bucket, key, undefined);
  }

  range(bucket: BucketName, start: Uint8Array, end: Uint8Array | undefined, limit: number): BackendEntry[] {
    return this.layers.range(bucket, start, end, limit);
  }

  appendRevision(
    main: number,
    sub: number,
    tombstone: boolean,
    bytes: Uint8Array,
    start: number,
    end: number,
  ): void {
    assert(!this.closed, 'the backend is closed');
    assert(
      main > this.lastMain || (main === this.lastMain && sub > this.lastSub),
      'revisions are appended in order',
    );
    this.lastMain = main;
    this.lastSub = sub;
    this.layers.current.revisions.add(main, (sub << 1) | (tombstone ? 1 : 0), bytes, start, end);
    this.layers.current.records++;
    this.layers.current.bytes += end - start;
    this.scheduler.noteWrite();
  }

  appendRevisions(revisions: PendingRevisions): void {
    assert(!this.closed, 'the backend is closed');
    const { count, bytes } = revisions;
    if (count === 0) return;
    assert(revisions.main(0) > this.lastMain, 'revisions are appended in order');
    this.lastMain = revisions.main(count - 1);
    this.lastSub = revisions.subMark(count - 1) >> 1;
    const { current } = this.layers;
    current.revisions.takeAll(revisions);
    current.records += count;
    current.bytes += bytes;
    this.scheduler.noteWrite(count);
  }

  get oldestBorrowedRevision(): number {
    const { inFlight, current } = this.layers;
    const oldest = [...inFlight, current].find(({ revisions }) => revisions.count > 0);
    return oldest?.revisions.main(0) ?? Number.POSITIVE_INFINITY;
  }

  beginRemovals(): void {
    if (this.layers.current.records > 0) this.cut('now');
  }

  deleteRevision(main: number, sub: number, tombstone: boolean): void {
    assert(!this.closed, 'the backend is closed');
    this.layers.current.removed.add(main, sub, tombstone);
    this.layers.current.records++;
    this.scheduler.noteWrite();
  }

  getRevision(main: number, sub: number, tombstone: boolean, memory?: Allocator): Uint8Array | undefined {
    return this.layers.getRevision(main, sub, tombstone, memory);
  }

  getPuts(revisions: readonly number[], memory?: Allocator): (Uint8Array | undefined)[] {
    return this.layers.getPuts(revisions, memory);
  }

  readRevisions(
    main: number,
    sub: number,
    endMain: number,
    maxRecords: number,
    maxBytes: number,
  ): RevisionEntry[] {
    return this.layers.readRevisions(main, sub, endMain, maxRecords, maxBytes);
  }

  async readIndex(visit: (portion: IndexPortion) => void): Promise<void> {
    if (this.lastMain < 0) return; // there are no revisions, so there is no need to wait for the thread to start
    const { writer } = this;
    const ask = (first: boolean): Promise<WriterDone> => writer.ask({ kind: 'indexPortion', first });
    // Some portions are requested ahead, so that both threads are always busy.
    const asked: Promise<WriterDone>[] = [];
    for (let ahead = 0; ahead < indexPortionsAhead; ahead++) asked.push(ask(ahead === 0));
    for (let next = asked.shift(); next !== undefined; next = asked.shift()) {
      const { portion } = await next;
      assert(portion !== undefined, 'the writer answers with a portion');
      if (portion.count === 0) continue;
      asked.push(ask(false));
      visit(portion);
    }
  }

  setBeforeCommit(hook: () => void): void {
    this.beforeCommit = hook;
  }

  forceCommit(): Promise<void> {
    return new Promise((resolve, reject) => {
      this.layers.current.waiters.push({ resolve, reject });
      this.cut('flush');
    });
  }

  get pendingBytes(): number {
    let { bytes } = this.layers.current;
    for (const batch of this.layers.inFlight) bytes += batch.bytes;
    return bytes;
  }

  prepareRemovals(done: () => void): void {
    // The writer thread reads the pages of removed revisions, so check for its page faults here.
    if (this.layers.inFlight.some(({ removed }) => removed.size > 0)) this.pageCache.checkFaults();
    nodeDisk.spaceAsync(this.directory, (space) => {
      this.freeDiskBytes = space?.totalBytes ? space.freeBytes : Number.POSITIVE_INFINITY;
      done();
    });
  }

  removalAllowance(): number {
    const open = this.layers.current;
    if (open.removed.size >= removalsPerCommit(this.lastSize, this.pageBytes, open.revisions.count)) {
      this.cut('due');
      // No commit is started while the writer lags.
      if (this.layers.current === open) return 0;
    }
    const { current, inFlight } = this.layers;
    const diskBytes = this.freeDiskBytes - this.pendingBytes;
    const storeBytes = this.lastSize.bytes - this.lastSize.bytesInUse;
    let allowance = removalsThatFit({ diskBytes, storeBytes }, this.pageBytes, this.longReaders);
    for (const batch of [current, ...inFlight]) allowance -= batch.removed.size;
    // Small steps would be too slow if each waited for the commit interval.
    if (allowance <= 0 && current.removed.size > 0) this.cut('due');
    return Math.max(0, allowance);
  }

  setWaitsForSpace(waits: boolean): void {
    // A writer that has failed is reported through `onError`.
    this.writer.ask({ kind: 'waitForSpace', waits }).catch(() => {});
  }

  get isOutOfSpace(): boolean {
    return this.writer.postponedCommit !== undefined;
  }

  get openReaders(): number {
    return this.exchange.openSnapshots;
  }

  setObserver(observer: BackendObserver): void {
    this.observer = observer;
  }

  size(): BackendSize {
    return { ...this.lastSize, quotaBytes: this.lastSize.quotaBytes + this.pendingBytes };
  }

  async hashRevisions(query: HashRevisionsQuery): Promise<number> {
    this.cut('now');
    this.mayPaceHashes = true;
    return await this.hash({ kind: 'hashRevisions', query });
  }

  expediteHashes(): void {
    if (!this.mayPaceHashes) return;
    this.mayPaceHashes = false;
    // A writer that has failed is reported through `onError`.
    this.writer.ask({ kind: 'expediteHashes' }).catch(() => {});
  }

  async hashAll(): Promise<number> {
    this.cut('now');
    const startedMs = this.clock.nowMs();
    const hash = await this.hash({ kind: 'hashAll' });
    this.observer?.hashed(this.clock.nowMs() - startedMs);
    return hash;
  }

  defragment(options: DefragmentOptions = {}): Promise<void> {
    return this.exchange.defragment(options);
  }

  async slackBytes(): Promise<number> {
    this.cut('now');
    return await this.hash({ kind: 'measureSlack' });
  }

  /** Valid for as long as a `snapshot()` is open. */
  get openFile(): OpenStoreFile {
    return { ...this.layers.environment.openFile, path: storeFilePath(this.directory) };
  }

  /** Whether the open file has been deleted or replaced. One that was overwritten is of no further use, and fails the backend. */
  async isFileLost(): Promise<boolean> {
    try {
      return (await this.writer.ask({ kind: 'checkFile' })).hash === 1;
    } catch (error) {
      if (!this.closed) this.fail(error as Error);
      return false;
    }
  }

  /** @param commit replaces `forceCommit`. If it ignores a failure, the view has what was committed before. */
  snapshot(commit?: () => Promise<void>): Promise<BackendSnapshot> {
    return this.isClosing ? Promise.reject(new Error(closedText)) : this.exchange.snapshot(commit);
  }

  get oldestTransfer(): SnapshotTransfer | undefined {
    const [end] = this.readerThreads;
    if (end === undefined) return undefined;
    return {
      ageMs: this.exchange.snapshotAgeMs,
      grownBytes: this.exchange.grownWhilePinnedBytes,
      blocksRemovals: (freeDiskBytes) => freeDiskBytes - this.pendingBytes < minPinnedRemovalSpaceBytes,
      cancel: (reason) => void end(reason),
    };
  }

  releaseMemory(): Promise<void> {
    return this.exchange.releaseMemory();
  }

  abandon(): void {
    this.abandoned = true;
    if (this.failure === undefined) this.refuse(new Error(abandonedText));
  }

  async close(): Promise<void> {
    if (this.closed) return;
    this.isClosing = true;
    this.setWaitsForSpace(false);
    this.exchange.abortAutomatic();
    for (const end of this.readerThreads) await end();
    await this.exchange.defragmenting?.catch(() => {});
    try {
      if (!this.abandoned) await this.forceCommit();
    } finally {
      this.scheduler.stop();
      this.closed = true;
      await Promise.all([this.fetchThread.close(), this.writer.close()]);
      await this.layers.environment.close();
    }
  }

  /** The number of readers that keep freed pages from being reused. */
  private get longReaders(): number {
    return (
      this.exchange.openSnapshots + this.runningHashes + (this.exchange.defragmenting === undefined ? 0 : 1)
    );
  }

  /** @param existing the directory of a store or a copy that has been created before */
  private openEnvironment(existing?: string): LmdbEnvironment {
    // If its volume has gone away, it must not be created again in the mount point.
    if (existing !== undefined) accessSync(storeFilePath(existing));
    const environment = new LmdbEnvironment(existing ?? this.directory, this.settings.mapSizeBytes, {
      damaged: (detail) => this.reportDamage(detail),
      unsafeNoSync: this.settings.unsafeNoSync,
    });
    // Every read transaction writes to LMDB's reader table. No other process needs it: the owner has locked the data directory.
    try {
      makeMappingPrivate(join(this.directory, 'lock.mdb'));
    } catch (error) {
      void environment.close();
      throw error;
    }
    return environment;
  }

  private fetch(request: FetchRequest, done: (hasMissed: boolean) => void): void {
    this.memoryBytes ??= memoryLimitBytes();
    const isSingle = request.revisions.length === 2 && request.run === undefined;
    const from = {
      path: storeFilePath(this.directory),
      generation: this.generation,
      database: databaseName('key', this.layers.environment.format),
      readsAround: !isSingle && fitsPageCache(this.lastSize.bytes, this.memoryBytes),
    };
    this.fetchThread.fetch(from, request, done);
  }

  private async hash(request: UnnumberedRequest): Promise<number> {
    this.runningHashes++;
    try {
      return (await this.writer.ask(request)).hash;
    } finally {
      this.runningHashes--;
    }
  }

  private findLastRevision(): void {
    for (const key of this.layers.environment.bucket('key').getKeys({ reverse: true, limit: 1 })) {
      this.lastMain = mainOf(key.subarray(0, revisionKeyLength(key.length)));
      this.lastSub = subOf(key);
    }
  }

  private change(bucket: BucketName, key: Uint8Array, value: Uint8Array | undefined): void {
    assert(!this.closed, 'the backend is closed');
    this.layers.current.change(bucket, key, value);
    this.scheduler.noteWrite();
  }

  /**
   * Whether a scheduled commit waits for another interval. While a snapshot is open, every page that a commit copies enlarges the
   * file. The WAL makes writes durable, so a delay costs only memory.
   */
  private delaysCommit(): boolean {
    const { commitIntervalMs = defaultCommitIntervalMs, commitRecords = defaultCommitRecords } = this.options;
    if (this.layers.current.records >= commitRecords || this.pendingBytes >= delayedCommitBytes) return false;
    const delayMs = Math.min(maxCommitDelayMs, snapshotAgeDelayShare * this.exchange.snapshotAgeMs);
    // The interval may be negative, as in etcd. Its timer then fires after 1 ms.
    return this.clock.nowMs() + Math.max(1, commitIntervalMs) <= this.lastCutMs + delayMs;
  }

  /**
   * Commits everything written so far. `due` commits if the writer keeps up, `now` commits at once, and `flush` commits at once
   * and syncs.
   */
  private cut(mode: 'due' | 'now' | 'flush'): void {
    if (this.closed) return;
    if (this.failure !== undefined) {
      for (const waiter of this.layers.current.waiters.splice(0)) waiter.reject(this.failure);
      return;
    }
    // A writer that is behind gets fewer and larger commits.
    if (mode === 'due' && this.layers.inFlight.length > 1) {
      this.scheduler.retry();
      return;
    }
    this.beforeCommit();
    this.scheduler.noteCut();
    this.lastCutMs = this.clock.nowMs();
    const batch = this.layers.current;
    this.layers.current = this.spare ?? new Batch();
    this.spare = undefined;
    this.layers.inFlight.push(batch);
    this.send(batch, mode === 'flush');
  }

  private send(batch: Batch, flush: boolean): void {
    const packed = batch.pack(this.commitMemory);
    this.writer.ask({ kind: 'commit', flush, ...packed }, [packed.bytes.buffer]).then(
      (reply) => this.committed(batch, reply),
      (error: Error) => this.fail(error),
    );
  }

  private committed(batch: Batch, reply: WriterDone): void {
    if (this.failure !== undefined) return;
    assert(this.layers.inFlight[0] === batch, 'commits are reported in order');
    this.layers.inFlight.shift();
    this.counters.commits++;
    this.counters.recordsCommitted += batch.records;
    this.counters.lastCommitDurationMs = reply.durationMs;
    this.observer?.committed(reply.durationMs);
    if (reply.size !== undefined) this.lastSize = reply.size;
    // From here on these records are read from LMDB, by a read transaction that sees the commit.
    this.layers.environment.refresh();
    for (const waiter of batch.waiters) waiter.resolve();
    if (reply.memory !== undefined) this.commitMemory.give(reply.memory);
    if (this.pendingBytes === 0) this.commitMemory.shrink();
    batch.clear();
    this.spare = batch;
  }

  /** Fails the backend permanently: nothing is committed after the first failure. */
  private fail(error: Error): void {
    if (this.failure !== undefined) return;
    this.refuse(error);
    this.writer.refuse(error);
    this.options.onError(error);
  }

  private refuse(error: Error): void {
    this.failure = error;
    this.scheduler.stop();
    for (const batch of [...this.layers.inFlight, this.layers.current]) {
      for (const waiter of batch.waiters.splice(0)) waiter.reject(error);
    }
  }
}
