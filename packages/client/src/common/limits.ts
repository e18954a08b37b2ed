/** Bounds and default times of the client. */

/** Time one endpoint gets to accept a connection. */
export const DEFAULT_DIAL_TIMEOUT_MS = 5_000;

/** How long an endpoint is dialled before the next one is dialled too. */
export const DIAL_HEAD_START_MS = 250;

/** How long a search for a member waits for DNS before it uses the last known addresses. */
export const LOOKUP_WAIT_MS = 250;

/** A member with open calls is checked at this interval, and is unhealthy if it does not respond within the timeout. */
export const DEFAULT_HEALTH_CHECK_INTERVAL_MS = 1_000;
export const HEALTH_CHECK_TIMEOUT_MS = 1_500;
/** A client that had to leave its first member tries to return after this time, or up to twice as long. */
export const RETURN_AFTER_MS = 5_000;
/** A health check's timeout restarts if this much other data has arrived meanwhile. */
export const HEALTH_CHECK_PROGRESS_BYTES = 16 * 1024;

/** A connection that was unused for `LONG_IDLE_MS` is checked before a write, and has at least `IDLE_CHECK_MIN_MS` to respond. */
export const LONG_IDLE_MS = 30_000;
export const IDLE_CHECK_MIN_MS = 250;

/**
 * An idempotent write is resent after this time, multiplied by the attempt number, because a follower may have forwarded it to a
 * dead leader.
 */
export const RESEND_AFTER_MS = 1_500;

/** How long a call without a deadline waits for any endpoint to come up, where dialling has no limit of its own. */
export const NO_DEADLINE_CONNECT_MS = 5_000;

/** Pause after every endpoint has refused; doubles up to the maximum. */
export const RECONNECT_MIN_MS = 25;
export const RECONNECT_MAX_MS = 1_000;

/**
 * The client leaves a member that responds UNAVAILABLE or times out. It leaves each member at most once in this time, so that a
 * cluster without a leader is not flooded with connections.
 */
export const LEAVING_ROUND_MS = 1_000;
/**
 * How long calls wait for the next member before they fall back to the one being left. It is enough to dial a healthy member, and
 * costs a call little if there is none.
 */
export const FAILOVER_WAIT_MS = 100;

/**
 * A connection that is silent while calls are open is probed after this time, and closed if the probe gets no response. A member
 * whose host has lost power does not close its connections.
 */
export const DEFAULT_KEEPALIVE_TIME_MS = 10_000;
export const DEFAULT_KEEPALIVE_TIMEOUT_MS = 6_000;
/** Shorter probing times are raised to this, as grpc-go does: servers end connections that are probed more often. */
export const KEEPALIVE_TIME_MIN_MS = 10_000;

/** Attempts at one call: the first and those after "unavailable" or an expired token. */
export const MAX_ATTEMPTS = 100;
export const RETRY_PAUSE_MS = 25;

/** A watch or keep-alive stream that broke is opened again after this pause. */
export const STREAM_RESUME_MIN_MS = 50;
export const STREAM_RESUME_MAX_MS = 1_000;

/** Pause before a recipe's refused watch is tried again; doubles up to the maximum. */
export const REFUSED_WATCH_MIN_MS = 50;
export const REFUSED_WATCH_MAX_MS = 2_000;
/** How often the holder of a claim (a lock, leadership or registration), or a waiter for one, polls while it has no watch. */
export const CLAIM_CHECK_MS = 500;
/** How long a lock or live view retries its first request at an overloaded member, before its caller gets the error. */
export const OVERLOADED_START_MS = 5_000;

/** How often a watch stream asks for the member's revision. */
export const WATCH_PROGRESS_INTERVAL_MS = 1_000;
/** If a watch fails as compacted at the other members, it waits for this long for its unhealthy member to recover. */
export const COMPACTED_WATCH_WAIT_MS = 30_000;
/** Reads in flight while the watches of one stream check for a rollback. */
export const CONCURRENT_ROLLBACK_CHECKS = 64;
/** How much of its last value a watch remembers for that check. */
export const WITNESS_VALUE_BYTES = 128;

/** The least time between two moves of a watch stream to the member that now serves the client's calls. */
export const FOLLOWING_PAUSE_MS = 10_000;

/** A lease is renewed after this part of its time-to-live. */
export const KEEP_ALIVE_FRACTION = 1 / 3;
/** Renewals are never closer together than this. */
export const KEEP_ALIVE_MIN_MS = 500;

/** The time limit for the first renewal of a lease whose TTL is unknown. It is enough to dial two endpoints. */
export const FIRST_RENEWAL_MS = 2 * DEFAULT_DIAL_TIMEOUT_MS;
/** Longest time Node's timers can wait; a lease may live longer. */
export const MAX_TIMER_MS = 2 ** 31 - 1;

/** How long a caller waits for a cleanup, such as the removal of its key from a lock's queue after it has aborted the wait. */
export const CLEANUP_WAIT_MS = 1_000;

/** Time-to-live of a session's lease, as in etcd's client. */
export const DEFAULT_SESSION_TTL_SECONDS = 60;

/** Largest response the client accepts, as in etcd's client. */
export const MAX_RECEIVE_BYTES = 2 ** 31 - 1;

/** v2: how long one endpoint has to start its response. */
export const DEFAULT_V2_HEADER_TIMEOUT_MS = 5_000;
/** v2: how often a request starts a new connection because this process was paused while it connected. */
export const MAX_V2_REDIALS = 3;
/** v2: a redirect chain longer than this is a loop. */
export const MAX_REDIRECTS = 10;
/** v2: the largest response that is read. A listing of all keys can be large. */
export const MAX_V2_BODY_BYTES = 1024 * 1024 * 1024;

/** The endpoint of a client that is given none. */
export const DEFAULT_ENDPOINT = '127.0.0.1:2379';
/** Consecutive logins on behalf of one request or watch before the failure is reported. */
export const MAX_LOGINS = 10;
/** How long requests wait for a new token after an outage, before they use the old one. */
export const TOKEN_RENEWAL_WAIT_MS = 1_500;

/** Unconsumed events of one watch iterator; beyond this the watch pauses. Also those that a former stream keeps for one watch. */
export const MAX_WATCH_BUFFER_BYTES = 4 * 1024 * 1024;
/** Estimated memory of an event besides its key and value. */
export const EVENT_OVERHEAD_BYTES = 512;

/** Keys per request when listing a prefix. */
export const DEFAULT_PAGE_SIZE = 1_000;
/** Pause before a live map retries a failed listing. */
export const RELIST_PAUSE_MS = 250;

/** Attempts of a read-modify-write that keeps conflicting, and the longest random pause between them. */
export const DEFAULT_STM_ATTEMPTS = 100;
export const STM_BACKOFF_MAX_MS = 250;
/** How long a running update of a key may delay the same client's next update of that key. */
export const MAX_TURN_MS = 1_000;

/** TTL of the lease of a lock, leadership or registration. */
export const DEFAULT_CLAIM_TTL_SECONDS = 10;
/** How long a release waits for the cluster before it continues in the background. */
export const RELEASE_TIMEOUT_MS = 5_000;
/** Pause before an acquisition is attempted again after an outage or a loss. */
export const REACQUIRE_PAUSE_MS = 250;

/**
 * What one request carries for a work queue. With etcd's default `--max-txn-ops`, a nested txn may then have 78 operations. Smaller
 * batches also let the client and the member work at the same time.
 */
export const MAX_BATCH_OPERATIONS = 50;
export const MAX_BATCH_BYTES = 256 * 1024;
/** The unclaimed jobs that a client lists at least and at most. A queue that fills the shorter list has a backlog. */
export const JOB_CANDIDATES = 32;
export const MAX_JOB_CANDIDATES = 1_024;
/** How long a client takes jobs from one listing, and may therefore overlook a job that should come first. */
export const JOB_LISTING_MS = 100;
/** A job that ends sooner needs no watch on its claim. */
export const WATCH_JOB_AFTER_MS = 100;
/** The longest ID that a caller can give a job. */
export const MAX_JOB_ID_BYTES = 256;
/** Keys per request when a job is looked for among the delayed ones. */
export const DELAYED_SCAN_KEYS = 5_000;
/** A member accepts the requests that move a smaller job, whatever its `--max-request-bytes`, or it could not run a queue at all. */
export const SMALL_JOB_BYTES = 1_024;
/** How many races for a job a client may lose before it queues up with the other idle clients. */
export const SPARE_CLAIM_ATTEMPTS = 2;
/** How many idle clients watch a work queue. The others wait until one of those leaves. */
export const QUEUE_WATCHERS = 3;
/** How long the other watching clients wait for the first one to claim a job, before they try too. */
export const QUEUE_STANDBY_MS = 250;
/** Jobs that one consumer may run at a time. Every listing of the queue includes their claims. */
export const MAX_CONCURRENCY = 10_000;
/** The default wait before a failed job is delivered again. */
export const JOB_RETRY_DELAY_MS = 1_000;
/** How much of its error a dead letter keeps. */
export const DEAD_LETTER_ERROR_CHARS = 1_000;
/** How much it keeps if the job leaves no room for more. */
export const BRIEF_ERROR_CHARS = 80;
export const DEAD_LETTER_CAUSES = 5;
export const DEAD_LETTER_CAUSE_CHARS = 300;
export const DEAD_LETTER_CODE_CHARS = 64;
/** The longest delay, about 30 years. A timestamp that is passed as a delay exceeds it. */
export const MAX_DURATION_MS = 1e12;
/** A wait for a time of day reads the clock this often, because the clock may be set or the machine suspended. */
export const CLOCK_CHECK_MS = 5_000;
/** How long a work queue keeps the marker key that deduplicates a push. One lease is used for new markers for half of this time. */
export const PUSH_MARKER_TTL_SECONDS = 120;

/** How late a schedule's tick may start, by default and at least. */
export const DEFAULT_MAX_LATENESS_MS = 60_000;
export const MIN_LATENESS_MS = 1_000;

/** Deadline of the member listing of a periodic endpoint sync. */
export const ENDPOINT_SYNC_TIMEOUT_MS = 5_000;

/** How often the watchdog looks at a client's tasks. It reports an outage that shows in most of its latest samples. */
export const WATCHDOG_INTERVAL_MS = 1_000;
export const OUTAGE_SAMPLES = 7;
/**
 * A lasting obstacle to a task, such as an outage, is reported again at this interval. One that was absent for `OBSTACLE_GONE_MS`
 * counts as new.
 */
export const REPORT_INTERVAL_MS = 60_000;
export const OBSTACLE_GONE_MS = 10_000;
/** The most distinct warnings of one task in `REPORT_INTERVAL_MS`, and the most tasks that a shared warning names. */
export const MAX_WARNINGS = 10;
/** Failed attempts that a retry loop does not report, because a failover explains them. */
export const SILENT_ATTEMPTS = 2;
/**
 * How many values `keepRegistered` remembers before they are stored, so that it can fall back to one if the cluster refuses the
 * later ones.
 */
export const MAX_UNSTORED_VALUES = 16;
/** Pause before a task tries again after a refusal that someone else must resolve, such as a full store. */
export const REFUSED_PAUSE_MS = 1_000;
/** A handler without a timeout is reported after this time, and sooner if its signal has aborted. */
export const SLOW_HANDLER_MS = 30_000;
export const ABORTED_HANDLER_MS = 10_000;
/** How often a stop or an acquisition checks for a circular wait, in which it waits for a handler that is awaiting it. */
export const AWAITER_CHECK_MS = 1_000;
/** A clock that is behind by less than this is waited out, and does not count as a jump. */
export const CLOCK_JUMP_MS = 10_000;

/** The least time between two reports of a schedule's skipped ticks, and how many ticks one report counts. */
export const SKIP_REPORT_INTERVAL_MS = 10_000;
export const MAX_COUNTED_TICKS = 100;
/** Spans of skipped ticks that a schedule's record keeps. */
export const MAX_TICK_GAPS = 4;

/** How long a function may take to return a password or TLS material. */
export const SECRET_TIMEOUT_MS = 10_000;
/** The most distinct warnings of one client about blocked claims, such as a lock that waits for a key without a lease. */
export const MAX_KEY_WARNINGS = 100;
/** Different warnings about unknown or invalid options in one process. */
export const MAX_OPTION_WARNINGS = 100;
