// The interface of the multi-version store: what apply, the api, leases and the compactor see of it.

import type { Clock, Random } from '@quorate/base';
import type { Backend, Fetch } from '../backend/index.ts';
import type { IndexBuilder } from './index-builder.ts';

/** Why the store refused; the api turns it into etcd's error. */
export const MvccErrorKind = {
  /** The revision asked for has been compacted. */
  compacted: 'compacted',
  /** The revision asked for does not exist yet. */
  futureRevision: 'futureRevision',
  /** The store is being closed. */
  closed: 'closed',
  /** The result exceeds the size limit. */
  tooLarge: 'tooLarge',
  /** range_end is not above key (watch). */
  emptyWatchRange: 'emptyWatchRange',
} as const;
export type MvccErrorKind = (typeof MvccErrorKind)[keyof typeof MvccErrorKind];

/** An error of a request against the store. */
export class MvccError extends Error {
  override readonly name = 'MvccError';
  readonly kind: MvccErrorKind;
  /** With `compacted`: the store's compact revision; else 0. */
  readonly compactRevision: number;
  constructor(kind: MvccErrorKind, compactRevision = 0) {
    super(`mvcc: ${kind}`);
    this.kind = kind;
    this.compactRevision = compactRevision;
  }
}

/** Values of RangeRequest.sort_order. */
export const SortOrder = { none: 0, ascend: 1, descend: 2 } as const;
/** Values of RangeRequest.sort_target. */
export const SortTarget = { key: 0, version: 1, create: 2, mod: 3, value: 4 } as const;

/** Operation counters for metrics, counted as in etcd. */
export class MvccCounters {
  ranges = 0;
  puts = 0;
  /** Deletions asked for, not keys deleted. */
  deletes = 0;
  /** Txns, read or write, of more than one operation. */
  txns = 0;
  /** Key and value bytes put. */
  putBytes = 0;
  /** Revisions removed by compactions. */
  compactedRevisions = 0;
  /** When the last compaction ended, wall-clock ms; 0: none has. */
  lastCompactionMs = 0;
}

/** Receives durations in milliseconds. Every method must be cheap and must not throw. */
export interface MvccObserver {
  /** One slice of a compaction's walk over the index. */
  indexSlice(durationMs: number): void;
  /** One slice of a compaction's removals. */
  removalSlice(durationMs: number): void;
  /** A compaction, from its beginning. */
  compacted(durationMs: number): void;
  hashedByRevision(durationMs: number): void;
}

/** What to read; zero values mean "not asked for", as in RangeRequest. */
export interface RangeQuery {
  readonly key: Uint8Array;
  /** The exclusive end of the range. Empty means only `key`, and `\0` means all keys from `key` on. */
  readonly rangeEnd: Uint8Array;
  /** 0: the current one. */
  readonly revision: number;
  /** Most key-values to return; 0: all. Applied after sorting and filtering. */
  readonly limit: number;
  readonly countOnly: boolean;
  /** Key-values come without their value. */
  readonly keysOnly: boolean;
  readonly sortOrder: number;
  readonly sortTarget: number;
  readonly minModRevision: number;
  readonly maxModRevision: number;
  readonly minCreateRevision: number;
  readonly maxCreateRevision: number;
}

export interface RangeResult {
  /** Encoded mvccpb.KeyValue, in response order: the stored bytes, ready to be framed. Do not change them. */
  readonly kvs: Uint8Array[];
  /** Keys in the range, whatever limit and filters say. */
  readonly count: number;
  readonly more: boolean;
  /** The store's current revision (for the header). */
  readonly revision: number;
}

/**
 * Receives the fetch that a long operation needs next. The caller should start it, and take the next step only when it has
 * finished.
 */
export type OnCold = (fetch: Fetch) => void;

/** Keys whose records a request is going to read. */
export interface ReadSpan {
  readonly key: Uint8Array;
  readonly rangeEnd: Uint8Array;
  /** Default: the current one, whose records need no fetch if they are in the record cache. */
  readonly revision?: number;
  /** Default: all. */
  readonly limit?: number;
  /** Only the keys that have a watcher with prev_kv. */
  readonly ifWatched?: boolean;
}

/** Keeps requests from waiting for the disk on the member's thread. */
export interface Prefetcher {
  /** Recent reads have waited for the disk. */
  readonly isCold: boolean;
  /** Whether any synced watcher wants previous values. */
  readonly isPreviousWatched: boolean;
  /** Runs `read`, which must change nothing. @returns null if it was interrupted, and should be repeated after `steps` */
  attempt<T>(read: () => T): T | null;
  /** Fetches the records if the store is cold, or a sample of them shows that it is. @throws MvccError closed */
  steps(spans: Iterable<ReadSpan>, onCold: OnCold): Generator<void, void>;
}

/**
 * A large range that is read in batches at one revision, so that the event loop can run in between. It must be closed.
 */
export interface RangeScan {
  /** The revision read. */
  readonly revision: number;
  /** The number of keys in the whole range. Like `done` and `next`, it first finishes the count synchronously. */
  readonly count: number;
  readonly done: boolean;
  /**
   * A range is counted by walking over its keys, unless it is read at the newest revision. This visits up to `maxKeys` of them.
   * @returns whether more are left @throws MvccError compacted, as `next` does
   */
  countSome(maxKeys: number): boolean;
  /** Keeps the revision readable until `close`, even after the last key, and makes a compaction wait much longer. */
  hold(): void;
  /** From now on, `next` may return early, even with nothing, after it has passed a fetch to `onCold`. */
  pauseWhenCold(onCold: OnCold): void;
  /** Call before `lookUp`. @returns whether it has passed a fetch to `onCold` */
  pausesFor(key: Uint8Array): boolean;
  /** The whole key-value of a key that the scan has returned. Works after the end too. @throws MvccError compacted */
  lookUp(key: Uint8Array): Uint8Array;
  /**
   * The next key-values in key order: at most `maxKeys`, and no more once `maxBytes` are reached (at least one).
   * @throws MvccError compacted, when the scan was so slow that a compaction no longer waited for it
   */
  next(maxKeys: number, maxBytes: number): Uint8Array[];
  /** Like `next`, but the bytes are valid only until this is called again, on any scan. */
  borrowNext(maxKeys: number, maxBytes: number): Uint8Array[];
  close(): void;
}

export interface DeleteResult {
  readonly deleted: number;
  /** The encoded previous key-values in key order. Empty if not requested; undefined if they exceed the size limit. */
  readonly prevKvs: readonly Uint8Array[] | undefined;
}

/**
 * All writes of one log entry. One at a time; everything in it gets the same main revision, which is one more than
 * the store's if anything is written at all. Not visible to watchers before `end`.
 */
export interface WriteTxn {
  /** The revision writes of this txn get. */
  readonly writeRevision: number;
  /** Whether anything was written. */
  readonly dirty: boolean;
  /**
   * Sets a key. `lease` 0n: none; a lease the key had before is detached, the new one attached.
   * @returns the encoded previous KeyValue if `wantPrev` and there was one
   */
  put(key: Uint8Array, value: Uint8Array, lease: bigint, wantPrev: boolean): Uint8Array | undefined;
  /** Deletes a key (`rangeEnd` empty), all from `key` on (`\0`), or a range. `maxPrevBytes`: the size limit of `prevKvs`. */
  deleteRange(key: Uint8Array, rangeEnd: Uint8Array, wantPrev: boolean, maxPrevBytes?: number): DeleteResult;
  /** As MvccStore.range, seeing this txn's own writes. */
  range(query: RangeQuery, maxBytes?: number): RangeResult;
  /** The encoded KeyValue of a key as this txn sees it. */
  get(key: Uint8Array): Uint8Array | undefined;
  /** Closes the txn and tells the watchers. @returns the store's revision */
  end(): number;
}

/**
 * A write txn that may stay open across turns of the event loop. Until `end`, readers and watchers see the previous
 * revision and the backend receives nothing, so a crash or a snapshot never holds a part of it.
 */
export interface SlicedWriteTxn extends WriteTxn {
  /** Deletes at most the first `limit` keys of a range. `nextKey` is where to continue; undefined at the end. */
  deleteFirst(
    key: Uint8Array,
    rangeEnd: Uint8Array,
    limit: number,
    options: { readonly wantPrev: boolean },
  ): DeleteResult & { readonly nextKey: Uint8Array | undefined };
  /**
   * Deletes all keys of a lease that is being revoked, in byte order, `stepKeys` in each step. The keys are latin-1 strings. They
   * are not detached one by one: the caller drops the lease with them.
   */
  deleteLeaseKeys(keys: Iterable<string>, stepKeys: number): Generator<void, void>;
  /** As MvccStore.openScan, seeing this txn's own writes. The revision must be readable, and the txn must not write meanwhile. */
  openScan: MvccStore['openScan'];
}

/** What the store needs of the lessor. The store always passes `slot`. */
export interface LeaseAttacher {
  /** Called while the store opens. An attached key keeps its slot, a small number for which `keyOf` gives it as a latin-1 string. */
  setKeySource?(keyOf: (slot: number) => string): void;
  /** The key now belongs to the lease. Also called for every key with a lease while the store opens. */
  attach(lease: bigint, key: Uint8Array, slot?: number): void;
  /** The key no longer belongs to the lease. */
  detach(lease: bigint, key: Uint8Array, slot?: number): void;
}

/** The result of `hashByRevision`. */
export interface RevisionHash {
  readonly hash: number;
  /** −1 when the store was never compacted, as in etcd. */
  readonly compactRevision: number;
  readonly hashRevision: number;
  readonly currentRevision: number;
  /**
   * Set for a compaction that left no key. A store with the same data has another hash at the same two revisions if it
   * has yet to compact.
   */
  readonly isIncomparable?: boolean;
}

/** One stored revision of a key, or its tombstone. */
export interface StoredRecord {
  readonly key: Uint8Array;
  /** Key, value and metadata, without the backend's overhead. */
  readonly sizeBytes: number;
  /** False for history, which a compaction removes. */
  readonly isLive: boolean;
}

/** The live keys under a prefix, and the bytes of their keys and values. The store updates it with every write. */
export interface CountedPrefix {
  readonly prefix: Uint8Array;
  readonly keys: number;
  readonly bytes: number;
}

/** Sizes are key bytes plus value bytes, and are known only under the counted prefixes. They include an open txn's writes. */
export interface PrefixUsage {
  /** The counted prefix that a key has. */
  find(key: Uint8Array): CountedPrefix | undefined;
  /** 0 if the key does not exist. */
  sizeOf(key: Uint8Array): number;
  /** The live keys from `key` up to `end` with their sizes. Do not write while iterating. */
  sizes(key: Uint8Array, end: Uint8Array | undefined): Iterable<readonly [key: Uint8Array, size: number]>;
}

/** What happened to a key. */
export const EventType = { put: 0, delete: 1 } as const;
export type EventType = (typeof EventType)[keyof typeof EventType];

/** One change, shared by all watchers that see it. */
export interface WatchEvent {
  readonly type: EventType;
  readonly modRevision: number;
  /** 1 when the event created the key. */
  readonly version: number;
  /** Encoded mvccpb.KeyValue. */
  readonly kv: Uint8Array;
  /** Encoded mvccpb.Event without prev_kv; made once. */
  readonly encoded: Uint8Array;
  /** Encoded mvccpb.Event with prev_kv if the key existed and its revision is not compacted; made once. */
  readonly encodedWithPrev: Uint8Array;
  /**
   * Set if this object stands for a run of that many events of one type and revision (see WatchSink.acceptsRuns). Both
   * encodings then hold complete `events` fields of a WatchResponse; `kv` and `version` are the first event's.
   */
  readonly runLength?: number;
}

/** What to watch. */
export interface WatchQuery {
  readonly key: Uint8Array;
  /** The exclusive end of the range. Empty means only `key`, and `\0` means all keys from `key` on. */
  readonly rangeEnd: Uint8Array;
  /** First revision to see; 0: from now on. May lie in the future. */
  readonly startRevision: number;
  readonly noPut: boolean;
  readonly noDelete: boolean;
  readonly prevKv: boolean;
}

/** A running watch. */
export interface Watcher {
  /** The query's key and any finite range end as latin-1 strings, so that the owner needs no copies. */
  readonly watchedKey?: string;
  readonly watchedEnd?: string | undefined | null;
  readonly prevKv: boolean;
  /** The revision at which the watcher was made (the created response carries it). */
  readonly createdRevision: number;
  /** Every event below this revision has been given to the sink. */
  readonly nextRevision: number;
  /** Whether the watcher receives live events: it is neither catching up from history nor paused by its sink. */
  readonly synced: boolean;
  readonly cancelled: boolean;
  /** Free for the owner. */
  data: unknown;
}

/** Receives a watcher's events. Its methods may call the hub only where `WatchHub` allows it. */
export interface WatchSink {
  /** Whether events of a very large revision may arrive packed into runs, which take far less memory and time. */
  readonly acceptsRuns?: boolean;
  /** Whether the sink is done with the events' bytes, or has called `keepEvents`, when `events` returns true. Otherwise the hub copies them. */
  readonly borrowsEvents?: boolean;
  /**
   * Delivers the events of one or more whole revisions, in order, to each of these watchers. `revision` is for the
   * response header: all events up to it have been delivered.
   * Return false to accept these events and pause the watchers. The hub buffers nothing for a paused watcher, which
   * catches up from history after `hub.resume(watcher)`.
   */
  events(watchers: readonly Watcher[], events: readonly WatchEvent[], revision: number): boolean;
  /** Asked before `events`. If true, the watchers are paused without these events, and read them from history once resumed. */
  declines?(watchers: readonly Watcher[]): boolean;
  /** The start revision has been compacted: the watcher is gone. */
  compacted(watcher: Watcher, compactRevision: number): void;
}

/** Numbers for metrics and debugging. */
export interface WatchHubStats {
  readonly watchers: number;
  readonly synced: number;
  readonly unsynced: number;
  /** Stopped by their sinks. */
  readonly paused: number;
  readonly eventsSent: number;
}

/** All watches of the store. */
export interface WatchHub {
  /** Starts a watch. The sink is called in later turns only. @throws MvccError emptyWatchRange */
  watch(query: WatchQuery, sink: WatchSink): Watcher;
  /** Ends a watch; harmless when it has ended. May be called from the sink. */
  cancel(watcher: Watcher): void;
  /** The sink can take events again. May be called from the sink. */
  resume(watcher: Watcher): void;
  /** The revision up to which all these watchers have been given everything, or undefined when one is behind. */
  progress(watchers: Iterable<Watcher>): number | undefined;
  readonly stats: WatchHubStats;
}

/** How the store is opened. */
export interface MvccOptions {
  readonly backend: Backend;
  readonly clock: Clock;
  /** For the seed of the key hash. */
  readonly random: Random;
  readonly leases: LeaseAttacher;
  /** An index that was built while this store was being received. By default, it is built from the backend. */
  readonly index?: IndexBuilder;
  /** The prefixes for `prefixUsage`. They must not overlap. */
  readonly countedPrefixes?: readonly Uint8Array[];
  /** Called during the index rebuild with the number of revisions read so far. */
  readonly onRestoreProgress?: (revisions: number) => void;
  /** Called when background work, such as a compaction, fails. The store is unusable afterwards. */
  readonly onError: (error: Error) => void;
  /** Bytes of recently used records kept in memory. Default limits.recordCacheBytes. */
  readonly recordCacheBytes?: number;
  /** The heap for events on their way to watchers. Beyond it, watchers catch up from history. Unlimited by default. */
  readonly maxGatheredBytes?: number;
  /** Revisions removed in one slice of a compaction. Default 1000. */
  readonly compactionBatchLimit?: number;
  /** Pause between slices of a compaction. Default 10. */
  readonly compactionSleepIntervalMs?: number;
  /** Whether to hash the store up to each compaction's revision before the compaction takes effect. Default false. */
  readonly hashCompactions?: boolean;
  /** Called when a compaction has removed its last revision, also one that was resumed after a restart. */
  readonly onCompacted?: (revision: number, durationMs: number) => void;
}

/** The multi-version key-value store. Single-threaded: a write txn ends in the turn that began it, unless it is sliced. */
export interface MvccStore {
  /** Undefined if reads never wait for a disk. */
  readonly prefetcher: Prefetcher | undefined;
  /** Current revision; 1 for an empty store. */
  readonly revision: number;
  /** Revisions below are gone; −1 when never compacted. */
  readonly compactRevision: number;
  /** Live keys. */
  readonly keyCount: number;
  /** Undefined unless the store was opened with `countedPrefixes`. */
  readonly prefixUsage: PrefixUsage | undefined;
  /** 32 bits that depend on the live KeyValues alone, not on history or compaction. Meaningless during a txn. */
  readonly digest: number;
  readonly watchHub: WatchHub;
  /** Updated by the store, except that the caller counts a read-only txn of several operations in `txns`. */
  readonly counters: MvccCounters;
  /** For metrics. */
  setObserver(observer: MvccObserver): void;

  /** Reads keys. @throws MvccError compacted, futureRevision; tooLarge once more than `maxBytes` were read */
  range(query: RangeQuery, maxBytes?: number): RangeResult;
  /** The encoded KeyValue of one key at the current revision, or undefined: the shortest way to a value. */
  get(key: Uint8Array): Uint8Array | undefined;
  /** Whether the key exists at the current revision. */
  has(key: Uint8Array): boolean;
  /** Opens a large range for reading in portions (key order, no filters). @throws MvccError compacted, futureRevision */
  openScan(
    key: Uint8Array,
    rangeEnd: Uint8Array,
    revision: number,
    limit: number,
    keysOnly: boolean,
  ): RangeScan;
  /**
   * Makes a compaction wait as a held scan does, for several scans in a row. Until `close`, they can be opened at this
   * revision and later ones, even if those have been compacted since. @throws MvccError compacted, futureRevision
   */
  pin(revision: number): Pick<MvccStore, 'openScan'> & { close(): void };
  /** Number of keys in a range at the current revision, in logarithmic time unless a sliced txn is open. */
  count(key: Uint8Array, rangeEnd: Uint8Array): number;
  /** As `count`, always in logarithmic time: the writes of an open sliced txn are included. */
  estimateCount(key: Uint8Array, rangeEnd: Uint8Array): number;
  /** How many keys, deleted ones included, must be visited to count a range at a revision (0: the current one), up to `atMost`. */
  countingWork(key: Uint8Array, rangeEnd: Uint8Array, revision: number, atMost: number): number;

  /** All revisions up to the current one. Each portion is read when it is asked for. @throws MvccError closed */
  storedRecords(): Iterable<readonly StoredRecord[]>;

  /** Begins the writes of one log entry; the one before must have ended. */
  beginWrite(): WriteTxn;
  /** Like beginWrite, for an entry that takes several turns. Set the consistent index in the turn in which it ends. */
  beginSlicedWrite(): SlicedWriteTxn;
  /**
   * The log position up to which everything has been applied, committed with the data. Call it in the turn in which
   * the entry is applied, before or after its writes.
   */
  setConsistentIndex(index: number, term: number): void;
  /** `check` runs before each commit of the backend, and prevents it by throwing. */
  setCommitCheck(check: () => void): void;
  /** The last value passed to `setConsistentIndex`. Initially it is the persisted value, or 0. */
  readonly consistentIndex: number;
  readonly consistentTerm: number;

  /**
   * Makes revisions below `revision` unreadable immediately, and deletes the obsolete records in the background.
   * @returns a promise that resolves when the deletions are committed (for `physical`)
   * @throws MvccError compacted, futureRevision
   */
  compact(revision: number): Promise<void>;
  /** Whether a compaction is still removing revisions. */
  readonly compacting: boolean;
  /** Whether its removals wait for a scan of the index or for its hash. */
  readonly preparesCompaction: boolean;
  /** Tells a running compaction that a request waits for it, so that its hash stops pausing. */
  expediteCompaction(): void;
  /** Whether a compaction is running that has been expedited. */
  readonly isCompactionUrgent: boolean;
  /**
   * HashKV at a revision (0: current). With `hashCompactions`, the revision of a recent compaction yields the hash from
   * before that compaction, as in etcd.
   * @throws (rejects) MvccError compacted, futureRevision
   */
  hashByRevision(revision: number): Promise<RevisionHash>;
  /** Revisions of the compactions whose hashes are kept, the newest first. */
  compactionHashRevisions(): readonly number[];

  /** Stops background work and watchers. The backend holds all completed writes, and must be closed afterwards. */
  close(): void;
}
