// Combines the activity of several members. A request is counted by the member that received it, so counts add up.
import { type Activity, MEASURES, sorted, sum, type Usage } from './activity.ts';

const MAX_SLOWEST = 20;

function combine<Row extends Readonly<Record<Field, number>>, Field extends string>(
  rows: readonly Row[],
  nameOf: (row: Row) => string,
  fields: readonly Field[],
): Row[] {
  const combined = new Map<string, Row>();
  for (const row of rows) {
    const earlier = combined.get(nameOf(row));
    combined.set(nameOf(row), earlier === undefined ? row : { ...row, ...sum([earlier, row], fields) });
  }
  return [...combined.values()];
}

export function mergeActivity(members: readonly Activity[]): Activity {
  const largest = (of: (member: Activity) => number): number => Math.max(0, ...members.map(of));
  const usage = (table: (member: Activity) => readonly Usage[]): Usage[] =>
    combine(members.flatMap(table), ({ api, name }) => `${api} ${name}`, MEASURES);
  const totals = members.map(({ total }) => total);
  const merged = sorted({
    windowSeconds: largest(({ windowSeconds }) => windowSeconds),
    isSampled: members.some(({ isSampled }) => isSampled),
    isV2Hidden: members.some(({ isV2Hidden }) => isV2Hidden),
    total: { name: 'total', api: '', ...sum(totals, MEASURES) },
    prefixes: usage(({ prefixes }) => prefixes),
    users: usage(({ users }) => users),
    clients: usage(({ clients }) => clients),
    methods: usage(({ methods }) => methods),
    slowest: members.flatMap(({ slowest }) => slowest),
    watchers: members.flatMap(({ watchers }) => watchers),
    heldBack: members.flatMap(({ heldBack }) => heldBack),
    ...sum(members, ['watcherCount']),
    leases: combine(
      members.flatMap(({ leases }) => leases),
      ({ client, user }) => `${client} ${user}`,
      ['leases', 'keys'],
    ),
    // Every member has all leases.
    leaseCount: largest(({ leaseCount }) => leaseCount),
    // Members with different settings get a row each.
    quotas: combine(
      members.flatMap(({ quotas }) => quotas),
      ({ name, maxKeys, maxBytes, isEnforced }) => `${maxKeys} ${maxBytes} ${isEnforced} ${name}`,
      ['exceededWrites'],
    ),
  });
  return { ...merged, slowest: merged.slowest.slice(0, MAX_SLOWEST) };
}
