// Bounds and intervals of automatic compaction.
import { tunable } from '@quorate/base';

/** How often the revision mode looks at the store (etcd: every five minutes). */
export const revisionCheckIntervalMs = 5 * 60_000;

/** The longest interval between compactions in periodic mode, however long the retention. */
export const periodicMaxIntervalMs = 60 * 60_000;

/** Periodic mode samples the revision this many times per interval. */
export const samplesPerInterval = 10;

/** --auto-defrag looks at the store after this long, plus a random time of up to the same. */
export const DEFRAG_CHECK_MS = 2000;
/** The least gain in bytes for which a routine defragmentation, or one on a full disk, is worthwhile. */
export let DEFRAG_MIN_FREE_BYTES = 2 ** 20;
/** The delay before a failed defragmentation is retried. */
export const DEFRAG_RETRY_MS = 60 * 60_000;
/** The same while writes are refused. It doubles with each failure, up to `DEFRAG_RETRY_MS`. */
export const DEFRAG_URGENT_RETRY_MS = 10_000;
/** On a full disk, the least gain for which a defragmentation is worthwhile, as a share of the file's size. */
export const DEFRAG_MIN_GAIN_SHARE = 0.1;
/** Even without the flag, a member defragments when its file grows while this share of it cannot be reused, */
export const DEFRAG_STRANDED_SHARE = 0.2;
/** and at least this much. */
export let DEFRAG_MIN_STRANDED_BYTES = 16 * 2 ** 20;
/** It also does so when the store has reached this share of its quota, */
export const DEFRAG_SLACK_QUOTA_SHARE = 0.9;
/** and merging its pages would save this share. */
export const DEFRAG_SLACK_SHARE = 0.25;
/** Finding that out reads the whole store, so it is repeated only when the usage has grown by this share of the quota. */
export const DEFRAG_SLACK_STEP_SHARE = 0.05;

tunable({ DEFRAG_MIN_STRANDED_BYTES }, (value) => (DEFRAG_MIN_STRANDED_BYTES = value));
tunable({ DEFRAG_MIN_FREE_BYTES }, (value) => (DEFRAG_MIN_FREE_BYTES = value));
