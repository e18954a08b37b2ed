// The small values of the limits that choose a code path. A run takes a random subset of them, so that a few keys and watchers
// take the paths of a huge cluster. test/simulation/fixed-limits.txt says why each other limit keeps its value.
import type { LimitValues } from '@quorate/base';
import { Draw } from './draw.ts';

type Choices = Readonly<Record<string, readonly number[]>>;

const each = (names: string, values: readonly number[]): Choices =>
  Object.fromEntries(
    names
      .trim()
      .split(/\s+/)
      .map((name) => [name, values]),
  );

/** The limits of code that the simulator runs. */
export const SIMULATED_LIMITS: Choices = {
  // Time budgets are 0, because work takes no virtual time and would never use up a larger one.
  ...each('TURN_BUDGET_MS SHORT_SLICE_MS streamTurnMs watchTurnMs', [0]),
  // Items in a step, a batch or a cache.
  ...each(
    `MAX_SLICE_STEPS maxSlowestRequests maxTxnPrefixes samplesPerSecond largeRequestKeys maxRememberedRefusals
    rangeAtOnceKeys rangeStepKeys rangeStreamFirstKeys rangeStreamMaxKeys maxPendingKeepAlives maxConcurrentKeepAlives
    watchersPerStep maxPiecesPerEvent maxWaivedKeys revocationUnits freeReadsPerTurn maxHeldBackConnections maxHeldBackSeries
    MAX_BATCH_ENTRIES MAX_APPLY_LAG_ENTRIES MAX_ROUNDS_IN_FLIGHT MAX_WAITING_REQUESTS SNAPSHOT_NODES_PER_SLICE
    PREFETCHED_ENTRIES NARROW_TXN_OPS MAX_HELD_MESSAGES MAX_PREDICTED_KEYS COUNT_STEP_KEYS LOOKED_UP_KEYS COMPARE_SCAN_KEYS
    FORECAST_KEYS UNFETCHED_PICKED_KEYS LEASE_REVOKES_PER_BATCH LEASES_LISTED_PER_STEP KEYS_LISTED_PER_STEP
    MIN_KEYS_TO_REMEMBER_CHECKS LEASES_QUEUED_PER_TURN MAX_EAGER_CHECKPOINTS LEASE_CHECKPOINTS_PER_ENTRY
    LEASE_CHECKPOINT_ENTRIES_PER_TICK SORT_STEP_ITEMS APPLY_BATCH_ENTRIES sortRunLength inlineListingNodes
    sweepStepNodes expiryBatchNodes indexPortionRecords maxCachedRangeKeys defaultCompactionBatchLimit maxCompactionPassKeys
    indexStepKeys releaseMemoryRevisions maxWatchersPerSync maxMatchesPerStep watchSyncRecords eventStepCount minEventRunLength
    fetchStepKeys sampledOneIn fetchedWatchSlices keysHashedTogether leavesPerStep
    usageStepKeys scanStepKeys countStepKeys SPARE_SEGMENTS MAX_AGE_GROUPS MAX_HEAD_WRITES READ_AHEAD_OBJECTS LOOKBACK_ENTRIES
    LOG_WINDOW_OBJECTS SMALL_GROUP longPrefixChars PASSED_ON`,
    [1, 2, 5],
  ),
  // Bytes in a step, a batch or a cache. One item always fits.
  ...each(
    `largeRequestBytes largeWatchBatchBytes watchBacklogBytes rangeAtOnceBytes responseChunkBytes countedResponseBytes
    reusedBatchBytes eventPieceBytes repeatedMessageBytes rangeScratchBytes PENDING_EVENTS_BYTES usualRequestBytes
    MAX_BATCH_BYTES BUSY_STORE_BYTES PACED_UNAPPLIED_BYTES CATCH_UP_BYTES LOG_HOLD_BYTES RANGE_STEP_BYTES TXN_CHUNK_BYTES
    COMPARE_SCAN_BYTES AUTH_CACHE_BYTES CACHED_RANGES_BYTES LONG_PERMISSION_KEY_BYTES MAX_STRING_RECORD_BYTES MIN_MEASURED_BYTES
    LONG_LISTED_KEY_BYTES sortRunChars saveChunkChars jsonPartBytes indexPortionKeyBytes watchSyncBytes watchBatchBytes
    eventRunBytes WRITE_BUFFER_BYTES INITIAL_WRITE_BUFFER_BYTES LARGE_SAVE_BYTES maxUnscreenedBytes transferPieceBytes
    windowBytes applyBytes MAX_KEPT_BYTES`,
    [1, 200, 2000],
  ),
  // Smaller values would only multiply the disk operations or the snapshots of a run.
  ...each(
    `SNAP_CHUNK_BYTES READ_CHUNK_BYTES INITIAL_ZERO_BYTES ZERO_SYNC_BYTES SNAPSHOT_LOG_BYTES MAX_SNAPSHOT_LOG_BYTES
    MAX_UNCOMMITTED_BYTES MAX_UNAPPLIED_BYTES MAX_WAITING_REQUEST_BYTES OBJECT_BYTES MIN_LOG_BYTES_PER_BASE`,
    [1024, 8192],
  ),
  ...each('RECORD_CACHE_BYTES initialRecordCacheBytes recordSegmentBytes', [128, 4096]),
  ...each(
    'LARGE_GROUP MAX_LOG_RUNS MAX_MEMBER_LOG_RUNS maxRowsPerPeriod PAGE_ENTRIES DIGEST_ENTRIES MAX_TERM_STARTS CHUNK_RUNS defaultCommitRecords',
    [2, 16],
  ),
  ...each('V2_HISTORY_BYTES maxQueuedBytes', [2000, 20_000]),
  ...each('MAX_SIMPLE_TOKENS LEASE_EXPIRIES_PER_SECOND_AFTER_PROMOTION', [16]),
  // A watch fragment may be this much larger than the request limit of 1.5 MiB, so these values give fragments of 200 or 2000 bytes.
  requestOverheadBytes: [200, 2000].map((bytes) => bytes - 1.5 * 2 ** 20),
  // Just above one batch of the usual size (MAX_BATCH_ENTRIES), for which the member always keeps room.
  MAX_PENDING_PROPOSALS: [4096 + 2],
};

/** The limits that only real members reach: those of LMDB, files, threads, the peer protocol and HTTP. */
export const UNSIMULATED_LIMITS: Choices = {
  ...each('slowReadMs uncachedReadMs repackSlackShare removalFileShare removalFreePagesShare', [0]),
  ...each(
    `RECENT_WATCH_LINES activityStepItems maxDistantKeepAlives LIST_PAGE_NAMES PIPELINE_CONNECTIONS MAX_IDLE_CONNECTIONS
    MAX_SNAPSHOTS_SENDING MAX_SINGLE_RETRIES PIECES_AHEAD V2_NODES_PER_SLICE PIECES_TAKEN_IN MAX_CACHED_JWTS MAX_CACHED_LOGINS
    MAX_CACHED_RECORDS DELETE_STEP_KEYS maxFreeCommitBuffers indexPortionsAhead defragmentSliceRecords readChunkRecords
    minRemovalsPerCommit coldAfterFaults maxPendingFetches maxDefragmentRounds PAGE_CACHE_PAGES BUILD_TRANSACTION_RECORDS
    maxRemovalsPerCommit coldReportRecords pagesAhead MAX_BATCH_RENEWALS MANY_RENEWAL_BATCHES`,
    [1, 2, 5],
  ),
  ...each(
    `STREAM_HIGH_WATER_BYTES JSON_AT_ONCE_BYTES JSON_PIECE_BYTES maxCachedLineBytes STREAM_BATCH_BYTES MIN_FRAME_BUFFER_BYTES
    ENCODED_LINE_CHARS MAX_ANNOUNCED_BYTES MAX_CACHED_CHARACTERS minCommitBufferBytes maxReusedCommitBytes hashSliceBytes pacedHashSliceBytes
    maxPacedHashCommitBytes defragmentSliceBytes checksumChainBytes maxChainedRecordBytes BUILD_TRANSACTION_BYTES entryRunBytes`,
    [1, 200, 2000],
  ),
  ...each(
    'snapshotChunkBytes WRITE_BYTES SYNC_BYTES STREAM_PIECE_BYTES SNAPSHOT_CHUNK_BYTES STREAM_READ_BYTES HASH_CHUNK_BYTES READ_AHEAD_BYTES',
    [512, 8192],
  ),
  // Multiples of every page size.
  ...each(
    'pieceBytes syncEveryBytes extentBytes fetchAroundBytes OUTPUT_CHUNK_BYTES SEGMENT_BYTES',
    [65_536],
  ),
  ...each('streamWindowBytes outputHighWaterBytes streamHighWaterBytes', [512, 8192]),
  connectionWindowBytes: [65_535],
  PIECES_RESUME: [0],
  ...each('maxWorkingRows STREAM_QUEUE_MESSAGES PIPELINE_QUEUE_MESSAGES', [2, 16]),
  ...each('DEFRAG_MIN_FREE_BYTES minAwaitedFreedBytes COPY_CHUNK_BYTES TREE_PIECE_BYTES', [200, 2000]),
  maxRemovedBytesPerTransaction: [200, 2000],
  maxLoadedFreeEntries: [10, 50],
  delayedCommitBytes: [200, 2000],
  defaultMapSizeBytes: [2 ** 20],
  removalSpaceShare: [2 ** -22],
};

/** Each limit is small with the probability `share`. It has its own random stream, so a new limit shifts no other. */
export function drawLimits(seed: number, choices: Choices, share: number): LimitValues {
  return Object.fromEntries(
    Object.entries(choices).flatMap(([name, values]) => {
      const draw = new Draw(seed, `limit ${name}`);
      return draw.chance(share) ? [[name, draw.pick(values)]] : [];
    }),
  );
}
