// Limits of cluster discovery. Times are in milliseconds, and sizes in bytes.

/** The delays between attempts to reach the service, as in etcd. */
export const FIRST_BACKOFF_MS = 2000;
export const MAX_BACKOFF_MS = 256_000;

/** v2: the timeout of every request except a watch. */
export const V2_REQUEST_TIMEOUT_MS = 5000;
/** v2: a watch is restarted after this long without events, because its connection may have died silently. */
export const V2_WATCH_TIMEOUT_MS = 120_000;
/** If a watch ends sooner than this without a new member, the next is delayed. Some proxies end every long poll immediately. */
export const SHORTEST_WATCH_MS = 1000;

/** The maximum number of redirects. More are treated as a redirect loop. */
export const MAX_REDIRECTS = 10;
/** The size limit of a discovery response. The registry of a cluster takes a few hundred bytes. */
export const MAX_ANSWER_BYTES = 1024 * 1024;

/** A larger cluster size is rejected as a mistake. */
export const MAX_CLUSTER_SIZE = 1000;

/** Host names that do not resolve are retried at this interval, and for as long as in etcd. */
export const RESOLVE_RETRY_MS = 1000;
export const RESOLVE_TIMEOUT_MS = 30_000;
