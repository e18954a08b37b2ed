// The released types of the backend and the key-value store. Their methods inherit the comments of `packages/storage`.
import type { Allocator } from '@quorate/base';
import type {
  BackendEntry,
  BackendObserver,
  BackendSize,
  BackendSnapshot,
  BucketName,
  HashRevisionsQuery,
  IndexPortion,
  MvccObserver,
  OnCold,
  RangeQuery,
  RangeResult,
  RevisionEntry,
  RevisionHash,
  StoreDamageError,
  StoredRecord,
  Backend as StrictBackend,
  RangeScan as StrictScan,
  SlicedWriteTxn as StrictSlicedWrite,
  MvccStore as StrictStore,
  WriteTxn,
} from '@quorate/storage';

export type Optional<T, Keys extends keyof T> = Omit<T, Keys> & Partial<Pick<T, Keys>>;

export interface Backend
  extends Optional<
    StrictBackend,
    | 'appendRevisions'
    | 'oldestBorrowedRevision'
    | 'getPuts'
    | 'pageCache'
    | 'damage'
    | 'reportDamage'
    | 'removalAllowance'
    | 'prepareRemovals'
    | 'setWaitsForSpace'
    | 'isOutOfSpace'
    | 'slackBytes'
    | 'strandedBytes'
    | 'expediteHashes'
  > {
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
  appendRevisions?(revisions: Parameters<StrictBackend['appendRevisions']>[0]): void;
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

export interface RangeScan
  extends Optional<StrictScan, 'hold' | 'pauseWhenCold' | 'pausesFor' | 'borrowNext'> {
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
    ...range: Parameters<StrictSlicedWrite['deleteFirst']>
  ): ReturnType<StrictSlicedWrite['deleteFirst']>;
  deleteLeaseKeys(keys: Iterable<string>, stepKeys: number): Generator<void, void>;
}

export interface MvccStore
  extends Optional<
    Omit<StrictStore, 'openScan' | 'pin' | 'beginSlicedWrite'>,
    'prefetcher' | 'prefixUsage' | 'setCommitCheck' | 'preparesCompaction' | 'expediteCompaction'
  > {
  openScan(...range: Parameters<StrictStore['openScan']>): RangeScan;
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
