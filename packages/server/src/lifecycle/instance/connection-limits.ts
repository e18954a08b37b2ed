// How many connections may be open at a time: a member that has no descriptor left for a file of its log or a snapshot ends.
import { limitOf } from '../../ops/process-limits.ts';

/** Descriptors that clients' connections leave to everything else, as in etcd; where there are few, half of them. */
const NOT_FOR_CLIENTS = 150;
/** Of these, those that connections of peers, and of who looks how the member does, leave to files and threads. */
const NOT_FOR_CONNECTIONS = 75;

function leaving(descriptors: number): { readonly maxConnectionsOfAll: number } {
  // 0: the system does not tell.
  const limit = limitOf('Max open files') || Number.POSITIVE_INFINITY;
  return { maxConnectionsOfAll: Math.max(limit / 2, limit - descriptors) };
}

export const CLIENT_CONNECTIONS = leaving(NOT_FOR_CLIENTS);
export const PEER_CONNECTIONS = leaving(NOT_FOR_CONNECTIONS);
