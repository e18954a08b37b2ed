// Limits and intervals of the console. docs/reference/LIMITS.md lists those that users notice.

export const REQUEST_TIMEOUT_MS = 15_000;
/** For requests that find out whether a member is reachable. */
export const PROBE_TIMEOUT_MS = 3_000;
/** For requests that read or rewrite a whole store. */
export const MAINTENANCE_TIMEOUT_MS = 600_000;
export const POLL_INTERVAL_MS = 2_000;
/** The first polls follow each other quickly, because a rate needs two of them and a chart line needs three. */
export const FIRST_POLLS = 4;
export const FIRST_POLL_INTERVAL_MS = 300;
export const AUTH_POLL_INTERVAL_MS = 60_000;
/** A live view waits at least this long after a reload, and `REST_FACTOR` times as long as the reload took. */
export const MIN_REST_MS = 500;
export const REST_FACTOR = 4;
export const SEARCH_DELAY_MS = 200;
export const TOAST_MS = 4_000;

/** Rows added by "Show more". */
export const PAGE_ROWS = 50;
export const ACTIVITY_ROWS = 8;
export const HISTORY_PAGE_VERSIONS = 20;
/** Keys requested at a time while listing a folder. */
export const LIST_BATCH_KEYS = 64;
/** Measuring space reads batches of about this size. */
export const SCAN_BATCH_BYTES = 2 * 1024 * 1024;
export const MAX_SCAN_BATCH_KEYS = 1_000;
/** A store up to this size is scanned for its history without being asked. */
export const AUTOMATIC_SCAN_BYTES = 32 * 1024 * 1024;
/** The pause between two automatic scans is this multiple of a scan's duration. */
export const SCAN_REST_FACTOR = 10;
export const SEARCH_BATCH_KEYS = 5_000;
/** Keys read at a time for export, import and undo. With the largest values, a response still fits in a string. */
export const MAX_PAGE_KEYS = 200;
export const LISTED_PAST_CHANGES = 10;
/** Leases inspected to discover locks and elections. */
export const MAX_LOCK_LEASES = 200;
/** Key names read to discover queues and schedules, and values read to tell a schedule from another key named `last`. */
export const MAX_RECIPE_SCAN_KEYS = 200_000;
export const MAX_SCHEDULE_CANDIDATES = 500;
/** Jobs shown at first in each state. */
export const QUEUE_ROWS = 5;
/** Reads in one transaction, well below the default of `--max-txn-ops`. */
export const TXN_READS = 40;
export const MAX_WATCH_EVENTS = 500;
/** The watch page keeps this much of the latest Kubernetes objects. */
export const MAX_WATCH_OBJECT_BYTES = 32 * 1024 * 1024;
/** A longer draft is parsed only when it is saved. */
export const MAX_LIVE_CHECK_LENGTH = 20_000;
export const DIFF_CONTEXT_LINES = 4;
export const MAX_HIGHLIGHTED_TOKENS = 20_000;
export const DIFF_TIMEOUT_MS = 500;
export const CHART_POINTS = 150;

export const QUOTA_WARNING_SHARE = 0.8;
export const CERTIFICATE_WARNING_SECONDS = 30 * 86_400;
/** A search examines at most this many folders that contain a key named like a lock key. */
export const MAX_CONTEST_CANDIDATES = 100;
/** Before keys are created, this many of their parent folders are checked for a lock, by reading this many keys in each. */
export const LOCK_CHECK = { folders: 16, keys: 20 } as const;
