// Defragmenting, disarming alarms and comparing the members' data.
import { formatSize, plural } from '@quorate/admin';
import type { Cluster, Member } from '../../api/cluster.ts';
import { call } from '../../api/gateway.ts';
import { compareMembers } from '../../api/health.ts';
import { isGoEtcd } from '../../api/scrape.ts';
import { MAINTENANCE_TIMEOUT_MS } from '../../limits.ts';
import { Select } from '../../ui/controls.tsx';
import { ask, toast } from '../../ui/dialog.tsx';

function freeBytes({ metrics }: Member): number {
  const size = (name: string): number => metrics?.sum(`etcd_mvcc_db_total_size_${name}`) ?? 0;
  return Math.max(0, size('in_bytes') - size('in_use_in_bytes'));
}

export function askToDefragment({ members }: Cluster): void {
  const reachable = members.filter(({ base, isLearner }) => base !== undefined && !isLearner);
  const options = reachable.map(
    (member) => [member.ID, `${member.name} (${formatSize(freeBytes(member))} reclaimable)`] as const,
  );
  ask({
    title: 'Defragment a member',
    body: (
      <>
        <p>
          The member rewrites its database file without the free pages, and needs disk space for the copy.
          {reachable.some(isGoEtcd) && ' A Go etcd member serves no requests until it has finished.'}
        </p>
        <Select label="Member" name="member" options={options} />
      </>
    ),
    verb: 'Defragment',
    async submit(field) {
      const { name, base } = reachable.find(({ ID }) => ID === field('member'))!;
      await call('maintenance/defragment', {}, { base, timeoutMs: MAINTENANCE_TIMEOUT_MS });
      toast.set(`Defragmented ${name}`);
    },
  });
}

export function askToDisarm(alarm: string): void {
  ask({
    title: `Disarm the ${alarm} alarm?`,
    body: (
      <p>
        {alarm === 'NOSPACE'
          ? 'Free space first. The alarm returns with the next write if a member is still over its quota.'
          : 'Resolve the difference first, as the finding advises. Otherwise the members serve different data again.'}
      </p>
    ),
    verb: 'Disarm',
    isDestructive: alarm !== 'NOSPACE',
    async submit() {
      const { alarms = [] } = await call<{ alarms?: { memberID?: string; alarm: string }[] }>(
        'maintenance/alarm',
      );
      for (const raised of alarms)
        if (raised.alarm === alarm) await call('maintenance/alarm', { ...raised, action: 'DEACTIVATE' });
      toast.set(`Disarmed the ${alarm} alarm`);
    },
  });
}

export function askToCompare(data: Cluster): void {
  ask({
    title: "Compare the members' data",
    body: <p>Each member that this page can reach reads its whole v3 store and reports a hash.</p>,
    verb: 'Compare',
    isReadOnly: true,
    async submit() {
      const { count, agree } = await compareMembers(data);
      toast.set(agree ? `${plural(count, 'member')} hold the same data` : 'The members hold different data');
    },
  });
}
