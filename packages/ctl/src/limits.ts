/** Bounds and default times of the command-line tools. */

/** Defaults of the global flags, as in etcd's etcdctl. */
export const DEFAULT_ENDPOINT = '127.0.0.1:2379';
export const DEFAULT_DIAL_TIMEOUT_NS = 2_000_000_000n;
export const DEFAULT_COMMAND_TIMEOUT_NS = 5_000_000_000n;
export const DEFAULT_KEEPALIVE_TIME_NS = 2_000_000_000n;
export const DEFAULT_KEEPALIVE_TIMEOUT_NS = 6_000_000_000n;

/** Time-to-live of the lease behind `lock`, in seconds. */
export const LOCK_TTL_SECONDS = 10;
/** How long the command of `lock` has to exit between SIGTERM and SIGKILL, and how often that is checked. */
export const COMMAND_GRACE_MS = 5_000;
export const COMMAND_POLL_MS = 50;

/** The largest value read from standard input. The servers' request limits are far lower. */
export const MAX_STDIN_BYTES = 512 * 1024 * 1024;

/** Commands within this edit distance of a mistyped name are suggested. */
export const SUGGESTION_DISTANCE = 2;

/** Cells of a table are wrapped at this width. */
export const TABLE_CELL_WIDTH = 30;

/** Keys copied per request by make-mirror. */
export const MIRROR_BATCH = 1000;
/** make-mirror prints its count this often. */
export const MIRROR_REPORT_MS = 30_000;
/** Pause before make-mirror tries a cluster again that has become unavailable. */
export const MIRROR_RETRY_MS = 500;
/** Default of make-mirror's --max-txn-ops. */
export const MIRROR_TXN_OPS = 128;
/** The maximum bytes of keys and values in one make-mirror transaction. Servers limit requests to 1.5 MiB by default. */
export const MIRROR_TXN_BYTES = 1024 * 1024;
/** The maximum bytes of changes that make-mirror buffers while its destination is unavailable. Later changes are fetched again. */
export const MIRROR_WAITING_BYTES = 64 * 1024 * 1024;

/** import raises shorter and expired TTLs to this, as etcd 2 did, so that their owners have time to refresh them. */
export const IMPORT_MIN_TTL_SECONDS = 300;
/** Delay before a progress line appears, and between its updates. */
export const PROGRESS_INTERVAL_MS = 200;
/** Time to interrupt `del key range_end` on a terminal. */
export const RANGE_DELETE_DELAY_MS = 2_000;

/** How long after the dial timeout a watch or keep-alive reports that it has no connection. */
export const CONNECTION_WARNING_DELAY_MS = 500;
/** How long `get` and `watch` on a terminal look for their key in the v2 API. */
export const V2_KEY_NOTE_TIMEOUT_MS = 1_000;

/** The bounds of `top --interval`. */
export const MIN_TOP_INTERVAL_MS = 100;
export const MAX_TOP_INTERVAL_MS = 3_600_000;

/** The length of the CPU profile in `doctor --bundle`, and the least time between its two samples of the metrics. */
export const BUNDLE_PROFILE_SECONDS = 5;
export const BUNDLE_SAMPLE_INTERVAL_MS = 2_000;
