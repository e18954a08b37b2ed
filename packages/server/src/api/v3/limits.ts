// Every bound of the v3 API in one place, with the relations between them checked at load.
import { assert } from '@quorate/base';
import { DEFAULT_LIMITS } from '@quorate/wire';

/** What a request may need beyond its payload: the wire accepts `max-request-bytes` plus this much (as etcd). */
export const requestOverheadBytes = 512 * 1024;

/** Default of `--max-txn-ops`. */
export const defaultMaxTxnOps = 128;

/** Default of `--max-request-bytes`. */
export const defaultMaxRequestBytes = 1.5 * 1024 * 1024;

/** TTL of the lease that Lock and Campaign take for a caller that brings none. */
export const defaultSessionTtlSeconds = 60;

/** How long after a failure the key of one who gave up waiting for a lock or an election is taken back again. */
export const takeBackRetryMs = 1_000;

/** A range of at most this many keys is read in one go. */
export const rangeAtOnceKeys = 256;
/** One that holds more bytes than this is large, too. */
export const rangeAtOnceBytes = 4 * 1024 * 1024;

/** What a large range reads between two looks at the clock. */
export const rangeStepKeys = 64;
export const rangeStepBytes = 1024 * 1024;

/** Time that all large ranges together may hold the event loop in one turn. */
export const rangeSliceBudgetMs = 0.5;

/** How often a large read of the present begins anew because a compaction overtook it. */
export const maxRangeRestarts = 3;

/** Large answers are put together in pieces of this size, */
export const responseChunkBytes = 256 * 1024;
/** which are kept for the next one; those that nobody took for so long are let go. */
export const spareChunksIntervalMs = 1_000;

/** Answers of this size and more count towards what all may hold; of smaller ones the wire layer lets few wait. */
export const countedAnswerBytes = 64 * 1024;

/**
 * Small ranges do not wait for clients that are slow to take large answers: they go on until all answers hold so many times
 * what they may.
 */
export const smallRangesShare = 1.5;
/** The same for answers to writes, which have been applied whatever becomes of their answers. Beyond it these are dropped. */
export const writeAnswersShare = 2;

/** How often a large range looks whether clients have taken enough of their answers for it to go on, */
export const answerRoomRetryMs = 10;
/** and how long before it is refused: clients that take nothing have been cut by then. */
export const answerRoomTimeoutMs = 90_000;
/** So long it may wait at least once it is the first: with the one before it, that one's memory has only just gone. */
export const answerRoomGraceMs = 5_000;

/** First chunk of a RangeStream; later chunks double while they stay below the byte goal. */
export const rangeStreamFirstKeys = 10;

/** No chunk of a RangeStream holds more keys than this. */
export const rangeStreamMaxKeys = 64 * 1024;

/** Default of `--watch-progress-notify-interval`, and the least it may be set to. */
export const defaultWatchProgressIntervalMs = 10 * 60_000;
export const minWatchProgressIntervalMs = 100;

/** Watchers of one stream; the next create request is refused. */
export const maxWatchersPerStream = 100_000;

/** How often a progress request that found watchers behind is tried again. */
export const progressRetryMs = 100;

/** Keepalive requests of one stream that wait for their answer before the stream is paused. */
export const maxPendingKeepAlives = 1_024;
/** Renewals of one stream that run together, so that those which need a log write share it. */
export const maxConcurrentKeepAlives = 32;

/** Bytes of one snapshot message, as etcd sends them. */
export const snapshotChunkBytes = 32 * 1024;

/** Snapshots under way at a time; each takes a thread. */
export const maxSnapshots = 2;
/** One whose client has taken nothing for so long gives way when another is asked for. */
export const snapshotStallMs = 60_000;

assert(rangeSliceBudgetMs < 20, 'a slice must stay well below the longest allowed stall of the loop');
assert(answerRoomTimeoutMs > 1.25 * DEFAULT_LIMITS.writeStallTimeoutMs, 'whoever takes nothing is cut first');
assert(smallRangesShare < writeAnswersShare, 'reads leave room for answers to writes');
assert(rangeStreamFirstKeys <= rangeStreamMaxKeys, 'the first chunk is the smallest');
assert(minWatchProgressIntervalMs <= defaultWatchProgressIntervalMs, 'the default keeps the minimum');
