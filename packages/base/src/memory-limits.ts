// Counts the requests and clients that a limit on memory has refused or dropped. Like the memory itself, the counts are per
// process.

const counts = {
  watches: 0,
  'lock-waiters': 0,
  'keep-alive-streams': 0,
  leases: 0,
  auth: 0,
  'request-buffer': 0,
  'waiting-requests': 0,
  'response-size': 0,
  'response-buffer': 0,
  'v2-store': 0,
  'v2-transfers': 0,
  'v2-events': 0,
};

export type MemoryLimit = keyof typeof counts;

/** Call it where a client is affected, and not where work is only delayed or done in another way. */
export function countRefusal(limit: MemoryLimit): void {
  counts[limit]++;
}

/** `countRefusal` in an expression. @returns the error */
export function refusedBy<T>(limit: MemoryLimit, error: T): T {
  countRefusal(limit);
  return error;
}

/** The totals of all limits, including those that have never acted. */
export function memoryRefusals(): Map<MemoryLimit, number> {
  return new Map(Object.entries(counts) as [MemoryLimit, number][]);
}
