// The released types of the backend and the key-value store. Their namesakes in `packages/storage` document each property.
import type { Allocator } from '@quorate/base';
import type {
  BackendCounters,
  BackendEntry,
  BackendObserver,
  BackendSize,
  BackendSnapshot,
  BucketName,
  DeleteResult,
  HashRevisionsQuery,
  IndexPortion,
  MvccCounters,
  MvccObserver,
  OnCold,
  PageCache,
  PendingRevisions,
  Prefetcher,
  PrefixUsage,
  RangeQuery,
  RangeResult,
  RevisionEntry,
  RevisionHash,
  StoreDamageError,
  StoredRecord,
  WatchHub,
  WriteTxn,
} from '@quorate/storage';

export interface Backend {
  readonly pendingBytes: number;
  readonly counters: BackendCounters;
  readonly openReaders: number;
  readonly oldestBorrowedRevision?: number;
  readonly pageCache?: PageCache | undefined;
  readonly damage?: StoreDamageError | undefined;
  readonly isOutOfSpace?: boolean;
  readonly strandedBytes?: number | undefined;
  get(bucket: BucketName, key: Uint8Array): Uint8Array | undefined;
  put(bucket: BucketName, key: Uint8Array, value: Uint8Array): void;
  delete(bucket: BucketName, key: Uint8Array): void;
  range(bucket: BucketName, start: Uint8Array, end: Uint8Array | undefined, limit: number): BackendEntry[];
  appendRevision(
    main: number,
    sub: number,
    tombstone: boolean,
    bytes: Uint8Array,
    start: number,
    end: number,
  ): void;
  appendRevisions?(revisions: PendingRevisions): void;
  deleteRevision(main: number, sub: number, tombstone: boolean): void;
  getRevision(main: number, sub: number, tombstone: boolean, memory?: Allocator): Uint8Array | undefined;
  getPuts?(revisions: readonly number[], memory?: Allocator): (Uint8Array | undefined)[];
  readRevisions(
    main: number,
    sub: number,
    endMain: number,
    maxRecords: number,
    maxBytes: number,
  ): RevisionEntry[];
  readIndex(visit: (portion: IndexPortion) => void): Promise<void>;
  setBeforeCommit(hook: () => void): void;
  forceCommit(): Promise<void>;
  reportDamage?(detail: string): StoreDamageError;
  removalAllowance?(): number;
  prepareRemovals?(done: () => void): void;
  setWaitsForSpace?(waits: boolean): void;
  size(): BackendSize;
  setObserver(observer: BackendObserver): void;
  defragment(options?: { readonly mergesPages?: boolean }): Promise<void>;
  slackBytes?(): Promise<number>;
  releaseMemory(): Promise<void>;
  hashRevisions(query: HashRevisionsQuery): Promise<number>;
  expediteHashes?(): void;
  hashAll(): Promise<number>;
  snapshot(): Promise<BackendSnapshot>;
  abandon(): void;
  close(): Promise<void>;
}

export interface RangeScan {
  readonly revision: number;
  readonly count: number;
  readonly done: boolean;
  countSome(maxKeys: number): boolean;
  hold?(): void;
  pauseWhenCold?(onCold: OnCold): void;
  pausesFor?(key: Uint8Array): boolean;
  lookUp(key: Uint8Array): Uint8Array;
  next(maxKeys: number, maxBytes: number): Uint8Array[];
  borrowNext?(maxKeys: number, maxBytes: number): Uint8Array[];
  close(): void;
}

export interface SlicedWriteTxn extends WriteTxn {
  /** A property, as on the result of `pin`, so a subclass may override it with a getter. */
  openScan: MvccStore['openScan'];
  deleteFirst(
    key: Uint8Array,
    rangeEnd: Uint8Array,
    limit: number,
    options: { readonly wantPrev: boolean },
  ): DeleteResult & { readonly nextKey: Uint8Array | undefined };
  deleteLeaseKeys(keys: Iterable<string>, stepKeys: number): Generator<void, void>;
}

export interface MvccStore {
  readonly revision: number;
  readonly compactRevision: number;
  readonly keyCount: number;
  readonly digest: number;
  readonly watchHub: WatchHub;
  readonly counters: MvccCounters;
  readonly consistentIndex: number;
  readonly consistentTerm: number;
  readonly compacting: boolean;
  readonly prefetcher?: Prefetcher | undefined;
  readonly prefixUsage?: PrefixUsage | undefined;
  readonly preparesCompaction?: boolean;
  openScan(
    key: Uint8Array,
    rangeEnd: Uint8Array,
    revision: number,
    limit: number,
    keysOnly: boolean,
  ): RangeScan;
  pin?(revision: number): Pick<MvccStore, 'openScan'> & { close(): void };
  setObserver(observer: MvccObserver): void;
  range(query: RangeQuery, maxBytes?: number): RangeResult;
  get(key: Uint8Array): Uint8Array | undefined;
  has(key: Uint8Array): boolean;
  count(key: Uint8Array, rangeEnd: Uint8Array): number;
  estimateCount(key: Uint8Array, rangeEnd: Uint8Array): number;
  countingWork(key: Uint8Array, rangeEnd: Uint8Array, revision: number, atMost: number): number;
  storedRecords(): Iterable<readonly StoredRecord[]>;
  beginWrite(): WriteTxn;
  beginSlicedWrite?(): SlicedWriteTxn;
  setConsistentIndex(index: number, term: number): void;
  setCommitCheck?(check: () => void): void;
  compact(revision: number): Promise<void>;
  expediteCompaction?(): void;
  hashByRevision(revision: number): Promise<RevisionHash>;
  compactionHashRevisions(): readonly number[];
  close(): void;
}
