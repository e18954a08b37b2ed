// The MVCC store: an in-memory index, records in the backend, a single writer, and watchers that are notified after
// each txn. Compaction, hashing, scans and watches each split their own long work into time slices.

import { type Allocator, assert, type Clock } from '@quorate/base';
import type { Backend, PageCache } from '../backend/index.ts';
import { Compaction } from './compaction.ts';
import { CompactionHashes } from './compaction-hashes.ts';
import type { WatchSource } from './event-reader.ts';
import { IndexBuilder } from './index-builder.ts';
import type { KeyIndex } from './key-index.ts';
import {
  defaultCompactionBatchLimit,
  defaultCompactionSleepIntervalMs,
  recordCacheBytes as defaultRecordCacheBytes,
  heldScanGraceMs,
  releaseMemoryRevisions,
  scanGraceMs,
} from './limits.ts';
import { compactRevisionOf, readMeta, writeConsistentIndex, writeScheduledCompact } from './meta.ts';
import { StorePrefetcher } from './prefetcher.ts';
import { StorePrefixUsage } from './prefix-usage.ts';
import { RangeReader } from './range.ts';
import { type ScanSource, StoreRangeScan } from './range-scan.ts';
import { RecordArena } from './record-arena.ts';
import { RecordReader } from './record-reader.ts';
import { checkHashable, hashRevisions } from './revision-hash.ts';
import { none } from './slot-table.ts';
import { storedRecords } from './stored-records.ts';
import {
  MvccCounters,
  MvccError,
  MvccErrorKind,
  type MvccObserver,
  type MvccOptions,
  type MvccStore,
  type PrefixUsage,
  type RangeQuery,
  type RangeResult,
  type RangeScan,
  type RevisionHash,
  type SlicedWriteTxn,
  type StoredRecord,
  type WatchHub,
  type WriteTxn,
} from './types.ts';
import { StoreWatchHub } from './watch-hub.ts';
import { StoreWriteTxn } from './write-txn.ts';

/** Sizes of the store's parts, for measurements. */
export interface MvccMemory {
  readonly indexBytes: number;
  readonly keys: number;
  readonly historyEntries: number;
}

class Store implements MvccStore, ScanSource, WatchSource {
  readonly ranges: RangeReader;
  readonly pageCache: PageCache | undefined;
  readonly prefetcher: StorePrefetcher | undefined;
  readonly counters = new MvccCounters();
  private readonly backend: Backend;
  private readonly clock: Clock;
  /** Set until the store is open. */
  private builder: IndexBuilder | undefined;
  private readonly index: KeyIndex;
  private readonly records: RecordReader;
  private readonly hub: StoreWatchHub;
  private readonly compaction: Compaction;
  /** Undefined: compactions are not hashed. */
  private readonly compactionHashes: CompactionHashes | undefined;
  private readonly txn: StoreWriteTxn;
  private readonly scans = new Set<Pick<StoreRangeScan, 'revision' | 'isHeld' | 'outrun'>>();
  private currentRevision = 1;
  private compactedRevision = -1;
  /** The hash in progress, shared by concurrent requests for the same revisions. */
  private hashing: { readonly of: string; readonly hash: Promise<RevisionHash> } | undefined;
  private keysBeforeSlicedTxn = 0;
  private appliedIndex = 0;
  private appliedTerm = 0;
  private indexChanged = false;
  private commitCheck: (() => void) | undefined;
  private closed = false;
  private observer: MvccObserver | undefined;

  constructor(options: MvccOptions) {
    const { backend, clock } = options;
    this.backend = backend;
    this.clock = clock;
    this.builder = options.index ?? new IndexBuilder(options.random);
    this.index = this.builder.index;
    const arena = new RecordArena(this.index.slots, options.recordCacheBytes ?? defaultRecordCacheBytes, () =>
      Math.min(backend.oldestBorrowedRevision, this.hub.oldestBorrowedRevision),
    );
    this.records = new RecordReader(backend, this.index, arena);
    this.ranges = new RangeReader(this.index, this.records);
    this.hub = new StoreWatchHub(this, clock, options.random, options.onError, options.maxGatheredBytes);
    this.pageCache = backend.pageCache;
    this.prefetcher =
      this.pageCache &&
      new StorePrefetcher({
        backend,
        cache: this.pageCache,
        index: this.index,
        counters: this.counters,
        hub: this.hub,
        isClosed: () => this.closed,
      });
    this.compaction = new Compaction({
      backend,
      clock,
      index: this.index,
      batchLimit: options.compactionBatchLimit ?? defaultCompactionBatchLimit,
      sleepIntervalMs: options.compactionSleepIntervalMs ?? defaultCompactionSleepIntervalMs,
      scansBelow: (revision, waitedMs) => this.scansBelow(revision, waitedMs),
      onError: options.onError,
      onCompacted: options.onCompacted,
      counters: this.counters,
    });
    this.compactionHashes = options.hashCompactions === true ? new CompactionHashes() : undefined;
    this.txn = new StoreWriteTxn({
      backend,
      index: this.index,
      arena,
      records: this.records,
      ranges: this.ranges,
      leases: options.leases,
      counters: this.counters,
      previous: this.previous,
      scanSource: this,
      compactRevision: () => this.compactedRevision,
      watched: () => this.hub.active,
      ended: (txn) => this.txnEnded(txn),
    });
  }

  /** Restores the state from the backend. */
  async open(options: MvccOptions): Promise<void> {
    const meta = readMeta(this.backend);
    this.appliedIndex = meta.consistentIndex;
    this.appliedTerm = meta.term;
    this.compactedRevision = compactRevisionOf(meta);
    await this.finishIndex(options);
    const { countedPrefixes = [] } = options;
    if (countedPrefixes.length > 0) this.txn.prefixUsage = new StorePrefixUsage(this.index, countedPrefixes);
    else this.index.slots.dropValueLengths();
    this.backend.setBeforeCommit(() => this.writeMeta());
    if (meta.scheduledCompact > meta.finishedCompact) {
      // Resume an interrupted compaction. Scanning the index again finds the remaining revisions.
      this.compaction.request(meta.scheduledCompact).catch((error: Error) => {
        if (!this.closed) options.onError(error);
      });
    }
  }

  /** Builds the index from the backend, unless the caller has supplied one. */
  private async finishIndex({ index, leases, onRestoreProgress }: MvccOptions): Promise<void> {
    const { builder, backend } = this;
    assert(builder !== undefined, 'a store is opened once');
    this.builder = undefined;
    if (index === undefined) {
      await backend.readIndex((portion) => {
        builder.add(portion);
        onRestoreProgress?.(builder.revisions);
      });
    }
    builder.finish(leases);
    this.currentRevision = Math.max(builder.revision, this.compactedRevision, 1);
    // Most of what was read is not needed again soon.
    if (index === undefined && builder.revisions >= releaseMemoryRevisions) await backend.releaseMemory();
  }

  get revision(): number {
    return this.currentRevision;
  }
  get indexRevision(): number {
    return this.txn.sliced ? this.txn.writeRevision : this.currentRevision;
  }
  get compactRevision(): number {
    return this.compactedRevision;
  }
  get keyCount(): number {
    return this.txn.sliced ? this.keysBeforeSlicedTxn : this.index.tree.live;
  }
  get prefixUsage(): PrefixUsage | undefined {
    return this.txn.prefixUsage;
  }
  get digest(): number {
    return this.index.slots.digest;
  }
  get watchHub(): WatchHub {
    return this.hub;
  }
  get consistentIndex(): number {
    return this.appliedIndex;
  }
  get consistentTerm(): number {
    return this.appliedTerm;
  }
  get compacting(): boolean {
    return this.compaction.active;
  }
  get preparesCompaction(): boolean {
    return this.compaction.isPreparing;
  }
  get memory(): MvccMemory {
    const { index } = this;
    return { indexBytes: index.bytes, keys: index.slots.size, historyEntries: index.history.size };
  }

  setObserver(observer: MvccObserver): void {
    this.observer = observer;
    this.compaction.setObserver(observer);
  }

  range(query: RangeQuery, maxBytes?: number): RangeResult {
    this.counters.ranges++;
    this.checkRevision(query.revision);
    const revision = this.currentRevision;
    if (!this.txn.sliced) return this.ranges.range(query, revision, maxBytes);
    const before = query.revision > 0 ? query : { ...query, revision };
    return { ...this.ranges.range(before, this.indexRevision, maxBytes), revision };
  }

  get(key: Uint8Array): Uint8Array | undefined {
    this.counters.ranges++;
    if (this.txn.sliced) return this.previous(key, this.indexRevision);
    const slot = this.index.find(key);
    return slot === none || this.index.slots.isDead(slot) ? undefined : this.records.current(slot, true);
  }

  has(key: Uint8Array): boolean {
    const slot = this.index.find(key);
    return (
      slot !== none &&
      this.index.locate(slot, this.txn.sliced ? this.currentRevision : Number.POSITIVE_INFINITY)
    );
  }

  count(key: Uint8Array, rangeEnd: Uint8Array): number {
    if (this.txn.sliced) return this.ranges.countAt(key, rangeEnd, this.currentRevision);
    return this.ranges.countLive(key, rangeEnd);
  }

  estimateCount(key: Uint8Array, rangeEnd: Uint8Array): number {
    return this.ranges.countLive(key, rangeEnd);
  }

  countingWork(key: Uint8Array, rangeEnd: Uint8Array, revision: number, atMost: number): number {
    const isLive = (revision > 0 ? revision : this.currentRevision) === this.indexRevision;
    return isLive ? 0 : this.ranges.span(key, rangeEnd, atMost);
  }

  openScan(
    key: Uint8Array,
    rangeEnd: Uint8Array,
    revision: number,
    limit: number,
    keysOnly: boolean,
  ): RangeScan {
    this.counters.ranges++;
    this.checkRevision(revision);
    return this.track(new StoreRangeScan(this, key, rangeEnd, revision, limit, keysOnly));
  }

  pin(oldest: number): ReturnType<NonNullable<MvccStore['pin']>> {
    this.checkRevision(oldest);
    const pin = { revision: oldest, isHeld: true, outrun: false };
    this.scans.add(pin);
    return {
      openScan: (key, rangeEnd, revision, limit, keysOnly) => {
        assert(oldest <= revision && revision <= this.currentRevision, 'a scan reads a pinned revision');
        this.counters.ranges++;
        if (!this.scans.has(pin)) this.checkRevision(revision);
        const scan = new StoreRangeScan(this, key, rangeEnd, revision, limit, keysOnly);
        scan.hold();
        return this.track(scan);
      },
      close: () => this.scans.delete(pin),
    };
  }

  private track(scan: StoreRangeScan): RangeScan {
    if (!scan.isEmpty) this.scans.add(scan);
    return scan;
  }

  storedRecords(): Iterable<readonly StoredRecord[]> {
    return storedRecords(this, this.index, () => this.closed);
  }

  unpin(scan: StoreRangeScan): void {
    this.scans.delete(scan);
  }

  beginWrite(): WriteTxn {
    assert(!this.closed, 'the store is closed');
    return this.txn.begin(this.currentRevision);
  }

  beginSlicedWrite(): SlicedWriteTxn {
    assert(!this.closed, 'the store is closed');
    this.keysBeforeSlicedTxn = this.keyCount;
    return this.txn.beginSliced(this.currentRevision, this.hub.beginSliced());
  }

  setConsistentIndex(index: number, term: number): void {
    this.appliedIndex = index;
    this.appliedTerm = term;
    if (this.indexChanged) return;
    // Write the first change after a commit immediately, so that a commit is scheduled even without other writes. The
    // pre-commit hook then writes the latest value.
    this.indexChanged = true;
    writeConsistentIndex(this.backend, index, term);
  }

  setCommitCheck(check: () => void): void {
    this.commitCheck = check;
  }

  compact(revision: number): Promise<void> {
    if (revision <= this.compactedRevision) {
      throw new MvccError(MvccErrorKind.compacted, this.compactedRevision);
    }
    if (revision > this.currentRevision) throw new MvccError(MvccErrorKind.futureRevision);
    // A commit whose consistent index covers this entry must hold this record, and hashing may force one. After a crash the entry is
    // not replayed, so without the record this member alone would still serve the compacted revisions.
    writeScheduledCompact(this.backend, revision);
    // Start the hash before anything is deleted. Skip revision 0, which HashKV takes to mean the current revision.
    if (revision > 0) this.compactionHashes?.keep(revision, this.hashAt(revision, 'compaction'));
    this.compactedRevision = revision;
    return this.compaction.request(revision, this.compactionHashes?.find(revision));
  }

  expediteCompaction(): void {
    this.compaction.expedite();
  }

  get isCompactionUrgent(): boolean {
    return this.compaction.isUrgent;
  }

  async hashByRevision(asked: number): Promise<RevisionHash> {
    const { compactRevision, currentRevision } = this;
    const kept = this.compactionHashes?.find(asked);
    if (kept !== undefined) return { ...(await kept), currentRevision };
    checkHashable(asked, compactRevision, currentRevision);
    const revision = asked > 0 ? asked : currentRevision;
    const of = `${revision} ${compactRevision}`;
    if (this.hashing?.of !== of) {
      const hash = this.hashAt(revision, 'request').finally(() => {
        if (this.hashing?.hash === hash) this.hashing = undefined;
      });
      this.hashing = { of, hash };
    }
    return { ...(await this.hashing.hash), currentRevision };
  }

  compactionHashRevisions(): readonly number[] {
    return this.compactionHashes?.revisions() ?? [];
  }

  private async hashAt(hashRevision: number, purpose: 'request' | 'compaction'): Promise<RevisionHash> {
    const { compactRevision, currentRevision, backend, clock, index, compaction } = this;
    const source = { backend, index, compaction, isClosed: () => this.closed };
    const startedMs = clock.nowMs();
    const hashed = await hashRevisions(source, hashRevision, compactRevision, purpose);
    this.observer?.hashedByRevision(clock.nowMs() - startedMs);
    return { ...hashed, compactRevision, hashRevision, currentRevision };
  }

  readRevisions(
    main: number,
    sub: number,
    endMain: number,
    maxRecords: number,
    maxBytes: number,
  ): ReturnType<Backend['readRevisions']> {
    return this.backend.readRevisions(main, sub, endMain, maxRecords, maxBytes);
  }

  readonly previous = (
    key: Uint8Array,
    beforeRevision: number,
    memory?: Allocator,
  ): Uint8Array | undefined => {
    const { index } = this;
    // As in etcd, there is no previous value if the preceding revision is compacted.
    if (beforeRevision - 1 < this.compactedRevision) return undefined;
    const slot = index.find(key);
    if (slot === none || !index.locate(slot, beforeRevision - 1)) return undefined;
    return this.records.stored(index.foundMain, index.foundSubMark >> 1, memory);
  };

  close(): void {
    if (this.closed) return;
    // A `SlicedWriteTxn` may still be open, because it writes nothing to the backend before it ends.
    assert(!this.txn.open || this.txn.sliced, 'no txn is open');
    this.closed = true;
    this.records.isClosed = true;
    this.hub.close();
    this.compaction.close(new MvccError(MvccErrorKind.closed));
  }

  private checkRevision(revision: number): void {
    if (revision > this.currentRevision) throw new MvccError(MvccErrorKind.futureRevision);
    if (revision > 0 && revision < this.compactedRevision) {
      throw new MvccError(MvccErrorKind.compacted, this.compactedRevision);
    }
  }

  private txnEnded(txn: StoreWriteTxn): number {
    if (txn.sliced) this.hub.endSliced();
    if (!txn.dirty) return this.currentRevision;
    this.currentRevision = txn.writeRevision;
    const { events } = txn;
    if (events.length > 0) {
      txn.events = [];
      this.hub.notify(events, this.currentRevision);
    }
    return this.currentRevision;
  }

  private writeMeta(): void {
    this.commitCheck?.();
    if (!this.indexChanged) return;
    this.indexChanged = false;
    writeConsistentIndex(this.backend, this.appliedIndex, this.appliedTerm);
  }

  private scansBelow(revision: number, waitedMs: number): boolean {
    let below = false;
    for (const scan of this.scans) {
      if (scan.revision >= revision) continue;
      if (waitedMs < (scan.isHeld ? heldScanGraceMs : scanGraceMs)) below = true;
      else {
        scan.outrun = true;
        this.scans.delete(scan);
      }
    }
    return below;
  }
}

/**
 * Opens the store on a backend: rebuilds the index, attaches leases and resumes an unfinished compaction. The caller
 * closes the backend, after the store.
 */
export async function openMvccStore(
  options: MvccOptions,
): Promise<MvccStore & { readonly memory: MvccMemory }> {
  const store = new Store(options);
  await store.open(options);
  return store;
}
