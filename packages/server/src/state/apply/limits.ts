// Limits of the apply stage.
import { tunable } from '@quorate/base';
import { memoryLimitBytes } from '@quorate/host';
import { DEFAULT_LIMITS } from '@quorate/wire';

/** The memory budget of all responses, from when they are built until their clients have read them: a quarter of the memory. */
export const MAX_ANSWERS_BYTES = Math.floor(memoryLimitBytes() / 4);
/** The largest response: the gRPC message size limit, as in etcd, unless the memory budget is smaller. */
export const MAX_ANSWER_BYTES = Math.min(DEFAULT_LIMITS.maxSendMessageBytes, MAX_ANSWERS_BYTES);

/** A request that deletes more keys than this is applied in steps of this size. */
export let DELETE_STEP_KEYS = 128;

/** A step of a large range reads this many bytes at most, or counts this many keys at an older revision. */
export let RANGE_STEP_BYTES = 1024 * 1024;
export let COUNT_STEP_KEYS = 2048;
/** Counting this many keys takes about as long as reading one. */
export const COUNTED_KEYS_PER_KEY = 16;
/** A sorted or filtered range with a limit up to this reads only the values that it returns. */
export let LOOKED_UP_KEYS = 1024;
/** A large range in a txn from the Raft log is encoded into chunks of this size. */
export let TXN_CHUNK_BYTES = 64 * 1024;

/** Keys looked at in one step while a compare walks a range. */
export let COMPARE_SCAN_KEYS = 1000;
export let COMPARE_SCAN_BYTES = 4 * 1024 * 1024;

/** A forecast of a txn's branches compares this many keys at most. A key whose record it must read counts as several. */
export let FORECAST_KEYS = 256;
export const FORECAST_KEYS_PER_RECORD = 16;

/** The backend quota if none is configured. */
export const DEFAULT_QUOTA_BYTES = 2 * 1024 * 1024 * 1024;
/** The quota cost of a key in addition to its bytes, and that of a lease (etcd's estimates). */
export const KEY_OVERHEAD_BYTES = 256;
export const LEASE_OVERHEAD_BYTES = 64;
/** NOSPACE clears itself when usage has come down to this share of the quota. */
export const QUOTA_CLEAR_SHARE = 0.95;
/** If a sorted range in a txn returns at most this many keys, its candidate records are not prefetched. */
export let UNFETCHED_PICKED_KEYS = 8;

tunable({ DELETE_STEP_KEYS }, (value) => (DELETE_STEP_KEYS = value));
tunable({ RANGE_STEP_BYTES }, (value) => (RANGE_STEP_BYTES = value));
tunable({ COUNT_STEP_KEYS }, (value) => (COUNT_STEP_KEYS = value));
tunable({ LOOKED_UP_KEYS }, (value) => (LOOKED_UP_KEYS = value));
tunable({ TXN_CHUNK_BYTES }, (value) => (TXN_CHUNK_BYTES = value));
tunable({ COMPARE_SCAN_KEYS }, (value) => (COMPARE_SCAN_KEYS = value));
tunable({ COMPARE_SCAN_BYTES }, (value) => (COMPARE_SCAN_BYTES = value));
tunable({ FORECAST_KEYS }, (value) => (FORECAST_KEYS = value));
tunable({ UNFETCHED_PICKED_KEYS }, (value) => (UNFETCHED_PICKED_KEYS = value));
