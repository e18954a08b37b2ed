// Rates, and the caveats that belong under the activity tables.
import { formatCount } from '../format.ts';
import { type Activity, sum } from './activity.ts';

export function perSecond({ windowSeconds }: Activity, count: number): number {
  return count / Math.max(1, windowSeconds);
}

/** Formats a rate. One request in a minute is shown as `<0.1`, so that it does not look like zero. */
export function formatPerSecond(activity: Activity, count: number): string {
  const rate = perSecond(activity, count);
  return rate > 0 && rate < 0.1 ? '<0.1' : formatCount(rate);
}

export function notesOn({ isSampled, isV2Hidden, leases, leaseCount }: Activity): string[] {
  const unowned = leaseCount - sum(leases, ['leases']).leases;
  return [
    isSampled && 'Under this load, the counts are estimates from a sample of the requests.',
    isV2Hidden &&
      'v2 keys and users are hidden, because v2 auth is enabled. etcdctl top --v2-user root shows them.',
    unowned > 0 &&
      `Leases without a known owner: ${formatCount(unowned)}. Only the member that granted a lease knows it, until it restarts.`,
  ].filter((note) => note !== false);
}
