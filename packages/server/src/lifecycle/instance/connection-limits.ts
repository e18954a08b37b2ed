// Limits open connections, because a member exits if it has no file descriptor left for its WAL or a snapshot.
import { type Clock, Throttle } from '@quorate/base';
import { DEFAULT_LIMITS } from '@quorate/wire';
import { limitOf } from '../../api/ops/process-limits.ts';
import type { Logger } from '../../contracts/logger.ts';

/** Descriptors that client connections may not use, as in etcd. Under a low limit, half of all descriptors are reserved. */
const NOT_FOR_CLIENTS = 150;
/** The part of that reserve that is kept for files and threads. Peers and monitoring may use the rest. */
const NOT_FOR_CONNECTIONS = 75;
const MAX_PROBE_CONNECTIONS = 32;
const REFUSAL_LOG_INTERVAL_MS = 10_000;

function leaving(descriptors: number): { readonly maxConnectionsOfAll: number } {
  // 0 means that the limit is unknown.
  const limit = limitOf('Max open files') || Number.POSITIVE_INFINITY;
  return { maxConnectionsOfAll: Math.max(limit / 2, limit - descriptors) };
}

export const CLIENT_CONNECTIONS = leaving(NOT_FOR_CLIENTS);
export const PEER_CONNECTIONS = leaving(NOT_FOR_CONNECTIONS);

/** The most connections that clients can have. Those of peers count against it too. */
const CLIENT_CONNECTION_LIMIT = Math.floor(
  Math.min(CLIENT_CONNECTIONS.maxConnectionsOfAll, DEFAULT_LIMITS.maxConnections),
);

/** Health checks, metrics, and the reads of `etcdctl doctor` and `endpoint health`. */
const PROBE_PATH =
  /^\/(health$|livez|readyz|metrics$|version$|grpc\.health\.|etcdserverpb\.(KV\/Range|Cluster\/MemberList|Maintenance\/(Status|Alarm|HashKV)|Auth\/(Authenticate|AuthStatus))$)/;

/**
 * Extra connections for probes (`PROBE_PATH`) once the client limit is reached. They get less than half of the descriptors that
 * remain for peers.
 */
export const PROBE_ROOM = {
  connections: Math.min(
    MAX_PROBE_CONNECTIONS,
    Math.floor((PEER_CONNECTIONS.maxConnectionsOfAll - CLIENT_CONNECTION_LIMIT) / 2),
  ),
  isProbe: (path: string): boolean => PROBE_PATH.test(path),
};

/** Returns the function to call for each refused connection. */
export function refusalLog(logger: Logger, clock: Clock): () => void {
  let refused = 0;
  const warnings = new Throttle(REFUSAL_LOG_INTERVAL_MS);
  return () => {
    refused++;
    if (!warnings.allows(clock.nowMs())) return;
    logger.warn(
      'refused a client connection at the limit; find the client that leaks connections, or raise ulimit -n',
      {
        limit: CLIENT_CONNECTION_LIMIT,
        'refused-so-far': refused,
      },
    );
  };
}
