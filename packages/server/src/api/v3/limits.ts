// The limits of the v3 API. The relations between them are asserted at load.
import { assert, tunable } from '@quorate/base';
import { DEFAULT_LIMITS } from '@quorate/wire';
import { memoryShare, PENDING_EVENTS_BYTES } from '../../contracts/memory.ts';

/** The wire layer accepts `--max-request-bytes` plus this overhead, as in etcd. */
export let requestOverheadBytes = 512 * 1024;

/**
 * Upper bounds on the heap that a blocked Watch stream uses for a held batch, for each of its events, and for each of its
 * watchers.
 */
export const heldBatchBytes = 256;
export const heldEventBytes = 1024;
export const heldWatcherBytes = 8;

/** Events of this size can block the stream of a client that reads at full speed. */
export let largeWatchBatchBytes = 64 * 1024;
/**
 * The memory for batches that may queue after a large batch, before the stream's watchers are paused. Go etcd queues 128
 * responses of any size, which lets its watchers survive a bulk load.
 */
export let watchBacklogBytes = Math.max(4 * 2 ** 20, PENDING_EVENTS_BYTES / 4);

/** Default of `--max-txn-ops`. */
export const defaultMaxTxnOps = 128;

/** Default of `--max-request-bytes`. */
export const defaultMaxRequestBytes = 1.5 * 1024 * 1024;

/** TTL of the lease that Lock and Campaign grant if the caller has none. */
export const defaultSessionTtlSeconds = 60;

/** Delay before retrying the deletion of a cancelled lock or election waiter's key. */
export const cleanupRetryMs = 1_000;

/** A range of at most this many keys is read in one step. */
export let rangeAtOnceKeys = 256;
/** A range with more bytes than this is also read in time slices. */
export let rangeAtOnceBytes = 4 * 1024 * 1024;

/** How many keys a large range reads between checks of its time budget. */
export let rangeStepKeys = 64;

/** Size of the pooled chunks that hold large responses. */
export let responseChunkBytes = 256 * 1024;

/** Responses from this size count against the memory budget. The wire layer bounds how many smaller ones wait. */
export let countedResponseBytes = 64 * 1024;

/** Small ranges proceed up to this multiple of the budget, so slow readers of large responses do not block them. */
export const smallRangesShare = 1.5;
/**
 * Responses to writes proceed up to this multiple, because the write is already applied. Beyond it they are dropped.
 */
export const writeResponsesShare = 2;

/** How often a large range that waits for response memory retries. */
export const responseMemoryRetryMs = 10;
/** How long it waits before it fails. Clients that read nothing have been disconnected by then. */
export const responseMemoryTimeoutMs = 90_000;
/**
 * A large range waits at least this long at the head of the queue before it fails, because the previous range has only just
 * released its memory.
 */
export const responseMemoryGraceMs = 5_000;

/** First chunk of a RangeStream; later chunks double while they stay below the byte goal. */
export let rangeStreamFirstKeys = 10;

/** No chunk of a RangeStream holds more keys than this. */
export let rangeStreamMaxKeys = 64 * 1024;

/** Default and minimum of `--watch-progress-notify-interval`. */
export const defaultWatchProgressIntervalMs = 10 * 60_000;
export const minWatchProgressIntervalMs = 100;

/** Watchers of one stream; the next create request is refused. */
export const maxWatchersPerStream = 100_000;

/** Retry interval of a progress request that found lagging watchers. */
export const progressRetryMs = 100;

/** Pending keep-alive requests of one stream before it is paused. */
export let maxPendingKeepAlives = 1_024;
/** Renewals of one stream that run together, so that those which need a log write share it. */
export let maxConcurrentKeepAlives = 32;
/** The same at a follower far from its leader, where it is the number of renewals per round trip. */
export let maxDistantKeepAlives = 500;
/**
 * This many keep-alive streams, of about 2 KiB each, are accepted even if the heap is full: a refusal may cost a client its
 * leases.
 */
export const assuredKeepAliveStreams = Math.floor(memoryShare(1 / 64) / 2048);
/** How long after a grant a stopping member still serves keep-alive streams. */
export const firstRenewalMs = 750;

/** Bytes of one snapshot message, as etcd sends them. */
export let snapshotChunkBytes = 32 * 1024;

/** Concurrent snapshot downloads. Each uses a thread. */
export const maxSnapshots = 2;
/** A download whose client has read nothing for this long is cancelled in favour of a new one. */
export const snapshotStallMs = 60_000;

assert(
  responseMemoryTimeoutMs > 1.25 * DEFAULT_LIMITS.writeStallTimeoutMs,
  'a stalled client is disconnected before a waiting range fails',
);
assert(smallRangesShare < writeResponsesShare, 'reads leave memory for responses to writes');
assert(rangeStreamFirstKeys <= rangeStreamMaxKeys, 'the first chunk is the smallest');
assert(minWatchProgressIntervalMs <= defaultWatchProgressIntervalMs, 'the default keeps the minimum');

/** Activity reports and space scans that are computed at a time. */
export const maxActivityReports = 16;
export const maxSpaceScans = 1;
/** How many watchers or leases an activity report visits between checks of its time budget. */
export let activityStepItems = 256;

/** Watchers of a stream that are cancelled, or sent their progress, in one step. */
export let watchersPerStep = 256;
/** A batch of events below this size is encoded in reused memory, and a larger one in shared pieces. */
export let reusedBatchBytes = 64 * 1024;
/**
 * The target size of a shared piece of encoded watch events. From this size on, transports queue a buffer by reference instead of
 * copying it.
 */
export let eventPieceBytes = 4 * 1024;
/** How many cached pieces may start with the same event. Watchers with different filters or ranges can need different ones. */
export let maxPiecesPerEvent = 4;
/** The buffer in which one response is repeated for many watchers. A message larger than half of it is not worth repeating. */
export let repeatedMessageBytes = 60 * 1024;
/** A range response up to this size is encoded in one reused buffer, because one part is cheaper to send than many. */
export let rangeScratchBytes = 64 * 1024;

tunable({ requestOverheadBytes }, (value) => (requestOverheadBytes = value));
tunable({ largeWatchBatchBytes }, (value) => (largeWatchBatchBytes = value));
tunable({ watchBacklogBytes }, (value) => (watchBacklogBytes = value));
tunable({ rangeAtOnceKeys }, (value) => (rangeAtOnceKeys = value));
tunable({ rangeAtOnceBytes }, (value) => (rangeAtOnceBytes = value));
tunable({ rangeStepKeys }, (value) => (rangeStepKeys = value));
tunable({ responseChunkBytes }, (value) => (responseChunkBytes = value));
tunable({ countedResponseBytes }, (value) => (countedResponseBytes = value));
tunable({ rangeStreamFirstKeys }, (value) => (rangeStreamFirstKeys = value));
tunable({ rangeStreamMaxKeys }, (value) => (rangeStreamMaxKeys = value));
tunable({ maxPendingKeepAlives }, (value) => (maxPendingKeepAlives = value));
tunable({ maxConcurrentKeepAlives }, (value) => (maxConcurrentKeepAlives = value));
tunable({ maxDistantKeepAlives }, (value) => (maxDistantKeepAlives = value));
tunable({ snapshotChunkBytes }, (value) => (snapshotChunkBytes = value));
tunable({ activityStepItems }, (value) => (activityStepItems = value));
tunable({ watchersPerStep }, (value) => (watchersPerStep = value));
tunable({ reusedBatchBytes }, (value) => (reusedBatchBytes = value));
tunable({ eventPieceBytes }, (value) => (eventPieceBytes = value));
tunable({ maxPiecesPerEvent }, (value) => (maxPiecesPerEvent = value));
tunable({ repeatedMessageBytes }, (value) => (repeatedMessageBytes = value));
tunable({ rangeScratchBytes }, (value) => (rangeScratchBytes = value));
