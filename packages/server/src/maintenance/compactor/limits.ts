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

tunable({ DEFRAG_MIN_FREE_BYTES }, (value) => (DEFRAG_MIN_FREE_BYTES = value));
