// Leases, and the locks and elections built on them.
import { type Bytes, hexId, prefixRange } from '@quorate/admin';
import { PAGE_ROWS } from '../limits.ts';
import { call } from './gateway.ts';
import { isKind } from './http.ts';
import type { Entry } from './key-store.ts';
import { readRange, toEntry } from './v3-store.ts';

export interface Lease {
  /** Decimal. */
  readonly id: string;
  readonly remainingSeconds: number;
  readonly grantedSeconds: number;
  /** Undefined if the user may not read them. */
  readonly keys: readonly Bytes[] | undefined;
}

export interface Queue {
  readonly name: Bytes;
  /** The holder first, then the waiters in order. */
  readonly entries: readonly Entry[];
  readonly count: number;
}

export async function listLeaseIds(): Promise<string[]> {
  const { leases = [] } = await call<{ leases?: { ID: string }[] }>('lease/leases');
  return leases.map(({ ID }) => ID).sort();
}

function unlessForbidden(error: unknown): undefined {
  if (!isKind(error, 'forbidden')) throw error;
}

/** Omits leases that have expired. */
export async function readLeases(ids: readonly string[], signal?: AbortSignal): Promise<Lease[]> {
  const timeToLive = (request: object): Promise<{ TTL?: string; grantedTTL?: string; keys?: string[] }> =>
    call('lease/timetolive', request, { signal });
  const leases = await Promise.all(
    ids.map(async (id) => {
      const withKeys = await timeToLive({ ID: id, keys: true }).catch(unlessForbidden);
      const { TTL = 0, grantedTTL = 0, keys = [] } = withKeys ?? (await timeToLive({ ID: id }));
      return {
        id,
        remainingSeconds: Number(TTL),
        grantedSeconds: Number(grantedTTL),
        keys: withKeys && keys.map((key) => atob(key)).sort(),
      };
    }),
  );
  return leases.filter(({ remainingSeconds }) => remainingSeconds >= 0);
}

/** The holder is the key under `<name>/` that was created first. */
export async function readQueue(name: Bytes, signal: AbortSignal): Promise<Queue> {
  const order = { sort_target: 'CREATE', sort_order: 'ASCEND', limit: PAGE_ROWS };
  const { kvs = [], count = 0 } = await readRange(prefixRange(`${name}/`), order, signal);
  return { name, entries: kvs.map(toEntry), count: Number(count) };
}

/** Finds locks and elections by the form of their keys: `<name>/<lease ID in hex>`. */
export async function findQueues(leases: readonly Lease[], signal: AbortSignal): Promise<Queue[]> {
  const names = leases.flatMap(({ id, keys = [] }) => {
    const suffix = `/${hexId(id)}`;
    return keys.filter((key) => key.endsWith(suffix)).map((key) => key.slice(0, -suffix.length));
  });
  const queues = await Promise.all(
    [...new Set(names)].sort().map((name) => readQueue(name, signal).catch(unlessForbidden)),
  );
  return queues.filter((queue) => queue !== undefined);
}
