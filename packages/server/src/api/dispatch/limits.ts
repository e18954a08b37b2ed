// Limits of request validation and admission.
import { tunable } from '@quorate/base';

/** The maximum nesting depth of a txn. Each level uses up part of `--max-txn-ops`, so this matters only if that flag is huge. */
export const maxTxnDepth = 64;

/**
 * The ranges of a txn may together cover this many keys, or the whole store this many times. Later writes wait while a txn from
 * the Raft log is applied. (Go etcd needs about 10 µs for each key, and gives up after 7 s.)
 */
export const logTxnScanLimit = { keys: 500_000, passes: 4 };
/** The same for a read-only txn, which only shares time slices with other reads. */
export const readTxnScanLimit = { keys: 5_000_000, passes: 16 };

/** A lease may be granted for this many seconds at most (etcd: lease.MaxLeaseTTL). */
export const maxLeaseTtlSeconds = 9_000_000_000;

/** How often request counts are reported to the observer, and the limits on the number and length of client version labels. */
export const requestCountIntervalMs = 1_000;
export const maxCountedVersions = 100;
export const maxCountedVersionLength = 32;

/** Election timeouts without a leader after which streams that asked for a leader (`hasleader`) are ended. */
export const leaderlessElectionTimeouts = 3;

/** While auth is enabled, a larger request is decoded only once its caller is known. */
export let maxUnscreenedBytes = 16 * 1024;

/** How often etcd's Go client sends a call before it gives up. */
export const goClientAttempts = 100;
/** A sick member refuses a call after a pause within these bounds, which grows with the call's deadline. */
export const minRefusalPauseMs = 70;
export const maxRefusalPauseMs = 250;
/**
 * A sick member refuses a call that it could complete at once (with a result or an error) at most this many times, and then
 * serves it. An attempt counts as a repeat if it arrives within `repeatedWithinMs`.
 */
export const refusalsBeforeServing = 6;
export const repeatedWithinMs = 1_000;
export const sameDeadlineMs = 50;
export let maxRememberedRefusals = 10_000;
/**
 * In election timeouts: how long a `refuse-late` verdict delays the refusal, and how often a sick member reviews its open
 * watches.
 */
export const lateRefusalTimeouts = 4;
export const watchReviewTimeouts = 3;

tunable({ maxUnscreenedBytes }, (value) => (maxUnscreenedBytes = value));
tunable({ maxRememberedRefusals }, (value) => (maxRememberedRefusals = value));
