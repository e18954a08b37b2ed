// Size and time limits of the proxies. docs/PROXIES.md lists those that users act on.
const KIB = 1024;
const MIB = 1024 * KIB;

/** Time for requests in flight to finish when a proxy stops. */
export const SHUTDOWN_GRACE_MS = 1_000;
/** Time for a member to accept a connection, where no flag sets it. */
export const DIAL_TIMEOUT_MS = 2_000;
/** Timeout of the proxy's own requests: health checks, member lists and registration. */
export const CONTROL_TIMEOUT_MS = 3_000;
/** Delay before one of those requests is repeated. */
export const CONTROL_RETRY_MS = 1_000;
/** Largest response to one of those requests over HTTP. */
export const MAX_CONTROL_RESPONSE_BYTES = 8 * MIB;
/** Interval between the health checks of a member that is in use. */
export const HEALTH_INTERVAL_MS = 1_000;
/** The timeout of a health check. A member is abandoned after two failures in a row, so within one interval and two timeouts. */
export const HEALTH_TIMEOUT_MS = 1_000;
/** How long the gateway remembers that a member rejects a kind of health check. */
export const PROBE_KIND_TTL_MS = 600_000;
/** Interval at which the gateway resolves DNS names again. */
export const RESOLVE_INTERVAL_MS = 2_000;
/** Idle time before TCP keepalive probes start. */
export const TCP_KEEPALIVE_MS = 30_000;

/** Memory for the requests that wait for a member, over all clients. */
export const MAX_PENDING_REQUEST_BYTES = 256 * MIB;
/** Counted for each waiting gRPC request in addition to its message. */
export const REQUEST_OVERHEAD_BYTES = 2 * KIB;
/** Largest HTTP request body. Bodies are buffered so that another member can be tried. */
export const MAX_HTTP_BODY_BYTES = 16 * MIB;
/** Idle HTTP connections kept for each member. */
export const MAX_IDLE_CONNECTIONS = 256;
/** Idle HTTP connections are closed after this time, before the member would close them. */
export const IDLE_CONNECTION_MS = 30_000;

/** Attempts for a read that fails with UNAVAILABLE. */
export const READ_ATTEMPTS = 3;
/** A larger unary response is not queued for a client that has exceeded its response buffer. */
export const SMALL_RESPONSE_BYTES = 4 * KIB;
/** Unread bytes on a client's watch stream above which its watchers are suspended. */
export const MAX_WATCH_BUFFER_BYTES = 8 * MIB;
/** A watch at most this far behind its member may be coalesced, so a long replay delays nobody else. */
export const COALESCE_LAG_REVISIONS = 1_000;
/** Members ignore progress requests while a watch catches up; the proxy waits this long for a response. */
export const PROGRESS_TIMEOUT_MS = 1_000;
/** Interval of the progress requests that keep idle watches ahead of compaction. */
export const IDLE_PROGRESS_INTERVAL_MS = 1_000;
/** Time left for a write to finish on a member that failed its health check. */
export const ABANDONED_WRITE_GRACE_MS = 1_000;
/** Keep-alive requests of one client stream that may wait for a member before the stream is paused. */
export const MAX_PENDING_KEEPALIVES = 1_024;
/** Delay before a shared stream is reopened. */
export const REOPEN_DELAY_MS = 100;

/** Longest time for which a serializable read is served from the cache. */
export const CACHE_TTL_MS = 1_000;
export const MAX_CACHE_ENTRIES = 2_048;
export const MAX_CACHE_BYTES = 64 * MIB;

/** Largest cluster for which the discovery service issues a token. */
export const MAX_DISCOVERY_SIZE = 255;
/** Largest request body that the discovery service accepts. */
export const MAX_DISCOVERY_BODY_BYTES = 8 * KIB;

/** A watch response of this size is delivered over several turns if necessary. Smaller ones gain more from sharing socket writes. */
export const PACED_WATCH_RESPONSE_BYTES = 4 * 1024;
