// The cluster's health, load and members.

import {
  type Condition,
  describeSoftware,
  formatCount,
  formatDuration,
  formatSize,
  hexId,
  plural,
} from '@quorate/admin';
import type { VNode } from 'preact';
import { type Cluster, cluster, type Member } from '../../api/cluster.ts';
import { status } from '../../api/health.ts';
import { hasLeader, isGoEtcd } from '../../api/scrape.ts';
import { CERTIFICATE_WARNING_SECONDS, QUOTA_WARNING_SHARE } from '../../limits.ts';
import { servesV2, useShared } from '../../state.ts';
import { Chart } from '../../ui/chart.tsx';
import { Button } from '../../ui/controls.tsx';
import { Badge, Bar, Card, Fact, Page, Table, type Tone } from '../../ui/layout.tsx';
import { Show } from '../../ui/load-state.tsx';
import { askToCompare, askToDefragment } from './actions.tsx';
import { Backups } from './backups.tsx';
import { Findings } from './findings.tsx';

function storageOf(member: Member): { used: number; quota: number; share: number } {
  const { metrics } = member;
  // Go etcd counts its file size against the quota.
  const used =
    metrics?.sum(
      isGoEtcd(member) ? 'etcd_mvcc_db_total_size_in_bytes' : 'quorate_quota_backend_used_bytes',
    ) ?? 0;
  const quota = metrics?.sum('etcd_server_quota_backend_bytes') ?? 0;
  return { used, quota, share: quota > 0 ? used / quota : 0 };
}

function Storage({ member }: { readonly member: Member }): VNode {
  const { used, quota, share } = storageOf(member);
  return (
    <>
      {formatSize(used)} <span class="muted">{quota > 0 ? `of ${formatSize(quota)}` : '(no quota)'}</span>
      <Bar share={share} tone={share >= QUOTA_WARNING_SHARE ? 'warn' : 'info'} />
    </>
  );
}

function Certificate({ member }: { readonly member: Member }): VNode {
  const expiries = member.metrics?.samples('quorate_tls_certificate_expiry_timestamp_seconds') ?? [];
  if (expiries.length === 0) {
    return (
      <span class="muted">
        {member.clientURLs?.some((url) => url.startsWith('http:')) &&
        !member.clientURLs.some((url) => url.startsWith('https:'))
          ? 'No TLS'
          : 'Not reported'}
      </span>
    );
  }
  const seconds = Math.min(...expiries.map(({ value }) => value)) - Date.now() / 1000;
  if (seconds <= 0) return <Badge tone="bad">Expired</Badge>;
  return (
    <Badge tone={seconds < CERTIFICATE_WARNING_SECONDS ? 'warn' : undefined}>
      Expires in {formatDuration(seconds)}
    </Badge>
  );
}

/** Conditions of a member that responds, but does not work. */
const FAULTS: Partial<Record<Condition, string>> = {
  stalled: 'Stalled',
  'disk-full': 'Disk full',
  'files-lost': 'Files lost',
  'out-of-connections': 'Connection limit',
};

function faultOf({ ID }: Member): string | undefined {
  const condition = status.value.health?.conditions.get(hexId(ID));
  return condition && FAULTS[condition];
}

function Role({ member }: { readonly member: Member }): VNode {
  const fault = faultOf(member);
  if (fault !== undefined) return <Badge tone="bad">{fault}</Badge>;
  if (member.clientURLs === undefined && !member.isUnlisted) return <Badge tone="warn">Not started</Badge>;
  if (!member.isUp) return <Badge tone="bad">{member.metrics ? 'No leader' : 'Down'}</Badge>;
  if (member.isLeader) return <Badge tone="info">Leader</Badge>;
  return <Badge>{member.isLearner ? 'Learner' : 'Follower'}</Badge>;
}

function toneOf(member: Member): Tone {
  if (!member.isUp || faultOf(member) !== undefined) return 'bad';
  return (hasLeader(member) ?? !member.wasReached) ? 'good' : 'warn';
}

function MemberRow({ member, committed }: { readonly member: Member; readonly committed: number }): VNode {
  const { metrics } = member;
  return (
    <tr>
      <td>
        <div class="row nowrap">
          <span class={`dot ${toneOf(member)}`} />
          <div>
            <b>{member.name}</b>
            <div class="mono muted">{hexId(member.ID)}</div>
          </div>
        </div>
      </td>
      <td>
        <Role member={member} />
      </td>
      <td class="mono nowrap">
        {member.clientURLs?.map((url) => (
          <div key={url}>{url}</div>
        ))}
      </td>
      {metrics === undefined ? (
        <td colSpan={4} class="muted">
          {member.isUp ? 'Connected to its peers, but not reachable from this page' : 'Not responding'}
        </td>
      ) : (
        <>
          <td class="nowrap">
            {describeSoftware(member)}
            {!isGoEtcd(member) && (
              <div class="muted">API {metrics.label('etcd_server_version', 'server_version')}</div>
            )}
          </td>
          <td>{formatCount(Math.max(0, committed - metrics.sum('etcd_server_proposals_applied_total')))}</td>
          <td class="nowrap">
            <Storage member={member} />
          </td>
          <td>
            <Certificate member={member} />
          </td>
        </>
      )}
    </tr>
  );
}

function Overview({ data }: { readonly data: Cluster }): VNode {
  const { members, current, points } = data;
  const gauges = (name: string): number[] => members.map(({ metrics }) => metrics?.sum(name) ?? 0);
  const own = (name: string): string => (current?.metrics ? formatCount(current.metrics.sum(name)) : '–');
  const committed =
    members.find(({ isLeader }) => isLeader)?.metrics?.sum('etcd_server_proposals_committed_total') ??
    Math.max(...gauges('etcd_server_proposals_committed_total'));
  const requestLatency = points.some(({ requestMs }) => requestMs !== undefined)
    ? [['requestMs', 'KV p99'] as const]
    : [];
  const v2Requests = useShared(servesV2) ? [['v2PerSecond', 'v2'] as const] : [];
  const comparable = members.filter(({ base, isUp, isLearner }) => base && isUp && !isLearner);
  const actions = (
    <>
      {comparable.length > 1 && <Button onClick={() => askToCompare(data)}>Compare data</Button>}
      <Button onClick={() => askToDefragment(data)}>Defragment</Button>
    </>
  );
  return (
    <>
      <dl class="tiles">
        <Fact name="Leader">
          {members.find(({ isLeader, isUp }) => isLeader && isUp)?.name ?? '–'}{' '}
          <small>term {data.header.raft_term}</small>
        </Fact>
        <Fact name="v3 keys">{own('etcd_debugging_mvcc_keys_total')}</Fact>
        <Fact name="Revision">{own('etcd_debugging_mvcc_current_revision')}</Fact>
        <Fact name="Watchers">
          {formatCount(gauges('etcd_debugging_mvcc_watcher_total').reduce((a, b) => a + b))}
        </Fact>
      </dl>
      <div class="columns">
        <Chart title="Requests" unit="/s" points={points} series={[['v3PerSecond', 'v3'], ...v2Requests]} />
        <Chart
          title="Latency"
          unit=" ms"
          points={points}
          series={[['readMs', 'Read from here'], ['fsyncMs', 'fsync p99'], ...requestLatency]}
        />
      </div>
      <Card title="Members" actions={actions}>
        <Table columns={['Name', 'Role', 'Client URL', 'Version', 'Lag (entries)', 'Storage', 'Certificate']}>
          {members.map((member) => (
            <MemberRow key={member.ID} member={member} committed={committed} />
          ))}
        </Table>
      </Card>
      <Backups data={data} />
    </>
  );
}

export function ClusterView(): VNode {
  const loaded = useShared(cluster);
  const { data } = loaded;
  const { health } = useShared(status);
  return (
    <Page
      title="Cluster"
      summary={data ? `${plural(data.members.length, 'member')} · ID ${hexId(data.header.cluster_id)}` : ''}
    >
      {health && <Findings health={health} />}
      <Show of={loaded}>{(shown) => <Overview data={shown} />}</Show>
    </Page>
  );
}
