// Leases and their keys.
import type { Bytes } from '@quorate/admin';
import { call } from './gateway.ts';
import { isKind } from './http.ts';

export interface Lease {
  /** Decimal. */
  readonly id: string;
  readonly remainingSeconds: number;
  readonly grantedSeconds: number;
  /** Undefined if the user may not read them. */
  readonly keys: readonly Bytes[] | undefined;
}

export async function listLeaseIds(): Promise<string[]> {
  const { leases = [] } = await call<{ leases?: { ID: string }[] }>('lease/leases');
  return leases.map(({ ID }) => ID).sort();
}

export function unlessForbidden(error: unknown): undefined {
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

/** Undefined if the lease has expired, or the user may not ask. */
export async function readRemainingSeconds(id: string, signal: AbortSignal): Promise<number | undefined> {
  const lease = await call<{ TTL?: string }>('lease/timetolive', { ID: id }, { signal }).catch(
    unlessForbidden,
  );
  return Number(lease?.TTL) > 0 ? Number(lease?.TTL) : undefined;
}
