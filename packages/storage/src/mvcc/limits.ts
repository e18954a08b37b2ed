// Bounds of the multi-version store.
import { assert, tunable } from '@quorate/base';

/** Recently used records kept in memory. */
export const recordCacheBytes = 64 * 2 ** 20;
/** The cache starts with this limit, and grows toward the one above as reads miss it. */
export let initialRecordCacheBytes = 4 * 2 ** 20;
/** The segment size of the record cache. */
export let recordSegmentBytes = 2 ** 20;
/** A record above this share of a segment would leave too much of it unused, so it gets a segment that is cut to fit. */
export const maxPooledRecordShare = 1 / 4;
/** Reads copy records out of a segment until they have copied this share of it. Then they get views, and it is not reused. */
export const maxCopiedSegmentShare = 1 / 4;
/** The size of a key slab. A longer key gets its own slab. */
export const keySlabBytes = 2 ** 20;
/** Ranges with more keys than this do not populate the record cache. */
export let maxCachedRangeKeys = 1_000;

/** Revisions removed in one slice of a compaction, as etcd's compaction-batch-limit. */
export let defaultCompactionBatchLimit = 1_000;
/** Pause between slices of a compaction, as etcd's compaction-sleep-interval. */
export const defaultCompactionSleepIntervalMs = 10;
/** Keys whose obsolete revisions a compaction merges in one pass over the store. Each takes 16 bytes meanwhile. */
export let maxCompactionPassKeys = 2 ** 21;
/** Keys or revisions in one step of a compaction or a hash. */
export let indexStepKeys = 32;
/** Hashes of compactions that are kept, as in etcd. */
export const maxCompactionHashes = 10;
/** A compaction waits this long for open scans before it makes them fail. */
export const scanGraceMs = 5_000;
/** The grace period for a scan on which `hold` was called. */
export const heldScanGraceMs = 60_000;
/** If startup reads at least this many revisions, the pages of the memory map are released afterwards. */
export let releaseMemoryRevisions = 100_000;

/** Unsynced watchers that share one reading of the history. etcd's maxWatchersPerSync is 512. */
export let maxWatchersPerSync = 2048;
/** Pairs of an event and a watched range that a catch-up collects without yielding. */
export let maxMatchesPerStep = 2 ** 17;
/** Pause between rounds over unsynced watchers while some stay unsynced, as etcd. */
export const watchResyncMs = 100;
/** Revisions read from history in one slice of a catch-up. */
export let watchSyncRecords = 500;
/** A catch-up reads this many revisions for each one that is written, as far as the budget of a turn allows. */
export const catchUpPace = 8;
/** Bytes of records read from history in one slice of a catch-up. */
export let watchSyncBytes = 2 * 2 ** 20;
/** After a sink has paused, a slice is one batch, and grows by this factor while no sink pauses. */
export const watchSliceGrowth = 1.125;
/**
 * How long one batch of unsynced watchers is served before the next. It must advance by far more revisions than are
 * written meanwhile. Rotating after every slice would leave many watchers unsynced forever under load.
 */
export let watchTurnMs = 100;

assert(recordCacheBytes >= 2 * recordSegmentBytes, 'the record cache holds at least two segments');
/** A batch of events ends at the first revision boundary after this many bytes. */
export let watchBatchBytes = 256 * 2 ** 10;
/**
 * Estimated heap sizes: of a watcher group's list of undelivered events, of each list entry, and of an event that only the list
 * retains.
 */
export const gatheredGroupBytes = 200;
export const gatheredEventBytes = 12;
export const keptEventBytes = 600;
/** Events of a txn that spans several turns (`SlicedWriteTxn`) that are matched against the watchers at a time. */
export let eventStepCount = 128;
/** Fewer events than this are not worth packing into a run. */
export let minEventRunLength = 16;
/** Size of a run of events. A fragmented response is split between runs, so this is far below the fragment size. */
export let eventRunBytes = 64 * 2 ** 10;
/** Keys whose records are fetched from the disk together. */
export let fetchStepKeys = 256;
/** Before a write reads many records of a store that seems cached, one in this many is read as a sample. */
export let sampledOneIn = 8;
/** Slices of a catch-up that are fetched together, so that it outpaces the writes. */
export let fetchedWatchSlices = 4;
/** Revisions in one step of a usage report while the store is cold. */
export let coldReportRecords = 4;

/** The batch size for hash table inserts during a rebuild. */
export let keysHashedTogether = 65_536;
/** How many leaves one step of a bulk load creates. */
export let leavesPerStep = 64;
/** Keys that the usage of a prefix takes from the index at a time. */
export let usageStepKeys = 256;
/** Keys that a scan reads before it counts their bytes. */
export let scanStepKeys = 64;
/** Keys that a scan counts at a time. */
export let countStepKeys = 65_536;
/** A compaction that frees this much ends with one more commit, after which its pages can be reused. */
export let minAwaitedFreedBytes = 2 ** 20;

tunable({ minAwaitedFreedBytes }, (value) => (minAwaitedFreedBytes = value));
tunable({ initialRecordCacheBytes }, (value) => (initialRecordCacheBytes = value));
tunable({ recordSegmentBytes }, (value) => (recordSegmentBytes = value));
tunable({ maxCachedRangeKeys }, (value) => (maxCachedRangeKeys = value));
tunable({ defaultCompactionBatchLimit }, (value) => (defaultCompactionBatchLimit = value));
tunable({ maxCompactionPassKeys }, (value) => (maxCompactionPassKeys = value));
tunable({ indexStepKeys }, (value) => (indexStepKeys = value));
tunable({ releaseMemoryRevisions }, (value) => (releaseMemoryRevisions = value));
tunable({ maxWatchersPerSync }, (value) => (maxWatchersPerSync = value));
tunable({ maxMatchesPerStep }, (value) => (maxMatchesPerStep = value));
tunable({ watchSyncRecords }, (value) => (watchSyncRecords = value));
tunable({ watchSyncBytes }, (value) => (watchSyncBytes = value));
tunable({ watchTurnMs }, (value) => (watchTurnMs = value));
tunable({ watchBatchBytes }, (value) => (watchBatchBytes = value));
tunable({ eventStepCount }, (value) => (eventStepCount = value));
tunable({ minEventRunLength }, (value) => (minEventRunLength = value));
tunable({ eventRunBytes }, (value) => (eventRunBytes = value));
tunable({ fetchStepKeys }, (value) => (fetchStepKeys = value));
tunable({ sampledOneIn }, (value) => (sampledOneIn = value));
tunable({ fetchedWatchSlices }, (value) => (fetchedWatchSlices = value));
tunable({ coldReportRecords }, (value) => (coldReportRecords = value));
tunable({ keysHashedTogether }, (value) => (keysHashedTogether = value));
tunable({ leavesPerStep }, (value) => (leavesPerStep = value));
tunable({ usageStepKeys }, (value) => (usageStepKeys = value));
tunable({ scanStepKeys }, (value) => (scanStepKeys = value));
tunable({ countStepKeys }, (value) => (countStepKeys = value));
