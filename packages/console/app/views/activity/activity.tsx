// Who is causing the load: the data of `etcdctl top`.

import {
  type Activity,
  formatCount,
  formatDuration,
  formatSize,
  notesOn,
  plural,
  type WatcherGroup,
} from '@quorate/admin';
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { measureSpace, readClusterActivity } from '../../api/activity.ts';
import { cluster } from '../../api/cluster.ts';
import { isKind } from '../../api/http.ts';
import { type Loaded, useLoad } from '../../hooks.ts';
import { useShared } from '../../state.ts';
import { Button, Picker } from '../../ui/controls.tsx';
import { Badge, Card, Empty, Fact, Notice, Page } from '../../ui/layout.tsx';
import { Show } from '../../ui/load-state.tsx';
import { type Ranking, SpaceTable } from '../../ui/space-table.tsx';
import { Quotas } from './quotas.tsx';
import { formatRate, MEASURE_NAMES, Requests } from './requests.tsx';
import { TopRows } from './top-rows.tsx';

interface ActivityProps {
  readonly activity: Activity;
}

function Owner({ user, client }: Pick<WatcherGroup, 'user' | 'client'>): VNode {
  return (
    <td class="owner">
      {user} <span class="mono muted">{client}</span>
    </td>
  );
}

function Slowest({ activity }: ActivityProps): VNode {
  return (
    <Card title="Slowest requests">
      <TopRows
        columns={['Request', 'Took', 'Owner', 'Member', 'Keys scanned', 'Sent', 'When']}
        rows={activity.slowest}
        empty="No requests in the last minute."
      >
        {(request) => (
          <>
            <td>
              {request.method} <span class="mono muted">{request.range}</span>{' '}
              {request.error && <Badge tone="bad">{request.error}</Badge>}
            </td>
            <td class="nowrap">{formatCount(request.durationMs)} ms</td>
            <Owner {...request} />
            <td>{request.member}</td>
            <td>{formatCount(request.keysScanned)}</td>
            <td class="nowrap">{formatSize(request.bytesOut)}</td>
            <td class="nowrap muted">{formatDuration(request.ageMs / 1000)} ago</td>
          </>
        )}
      </TopRows>
    </Card>
  );
}

function Watchers({ activity }: ActivityProps): VNode {
  return (
    <Card title="Watchers" actions={<Badge>{plural(activity.watcherCount, 'watcher')}</Badge>}>
      <TopRows
        columns={['Range', 'Owner', 'Member', 'Watchers', 'Lag', 'Buffered']}
        rows={activity.watchers}
        empty="Nobody is watching."
      >
        {(group) => (
          <>
            <td>
              <span class="mono">{group.range}</span> {group.api === 'v2' && <Badge>v2</Badge>}
            </td>
            <Owner {...group} />
            <td>{group.member}</td>
            <td>{formatCount(group.count)}</td>
            <td>
              {group.lag > 0 ? (
                <Badge tone="warn">{plural(group.lag, group.api === 'v2' ? 'event' : 'revision')}</Badge>
              ) : (
                <span class="muted">None</span>
              )}
            </td>
            <td class="nowrap">{formatSize(group.bufferedBytes)}</td>
          </>
        )}
      </TopRows>
    </Card>
  );
}

function Leases({ activity }: ActivityProps): VNode {
  return (
    <Card title="Leases" actions={<Badge>{plural(activity.leaseCount, 'lease')}</Badge>}>
      <TopRows
        columns={['Owner', 'Leases', 'Keys']}
        rows={activity.leases}
        empty="No lease has a known owner."
      >
        {(owner) => (
          <>
            <Owner {...owner} />
            <td>{formatCount(owner.leases)}</td>
            <td>{formatCount(owner.keys)}</td>
          </>
        )}
      </TopRows>
    </Card>
  );
}

function SpaceRanking(): VNode {
  // A failed scan is retried, but a finished one is not repeated.
  const loaded: Loaded<Ranking> = useLoad(async (signal) => loaded.data ?? measureSpace(signal), []);
  return <Show of={loaded}>{(ranking) => <SpaceTable api="v3" ranking={ranking} leaves="prefix" />}</Show>;
}

function Space(): VNode {
  const [measurements, setMeasurements] = useState(0);
  return (
    <Card
      title="Space"
      actions={<Button onClick={() => setMeasurements(measurements + 1)}>Measure space</Button>}
    >
      {measurements > 0 ? (
        <SpaceRanking key={measurements} />
      ) : (
        <p class="padded muted">
          Scans one member's v3 store and ranks the prefixes, including their history.
        </p>
      )}
    </Card>
  );
}

function Tables({ activity }: ActivityProps): VNode {
  return (
    <>
      <dl class="tiles">
        {(['requests', 'errors', 'bytesIn', 'bytesOut'] as const).map((measure) => (
          <Fact key={measure} name={MEASURE_NAMES[measure]}>
            {formatRate(activity, activity.total, measure)}
          </Fact>
        ))}
      </dl>
      <Requests activity={activity} />
      <Slowest activity={activity} />
      <Watchers activity={activity} />
      <Leases activity={activity} />
      <Quotas quotas={activity.quotas} />
      <Space />
      {notesOn(activity).map((note) => (
        <p key={note} class="muted">
          {note}
        </p>
      ))}
    </>
  );
}

/** @param memberId empty for all members */
function Report({ memberId }: { readonly memberId: string }): VNode {
  const loaded = useLoad(
    (signal) =>
      readClusterActivity(
        cluster.value.data!.members.filter(({ ID }) => memberId === '' || ID === memberId),
        signal,
      ),
    [memberId],
    'poll',
  );
  if (isKind(loaded.error, 'forbidden')) {
    return (
      <Empty icon="lock" title="Permission denied">
        Activity names every user's keys, so it needs the root role.
      </Empty>
    );
  }
  return (
    <Show of={loaded}>
      {({ activity, missing }) => (
        <>
          {missing.length > 0 && (
            <Notice tone="warn" title={activity ? 'Some members are not included' : 'No activity data'}>
              {missing.map(({ name, reason }) => `${name}: ${reason}`).join(' ')}
            </Notice>
          )}
          {activity && <Tables activity={activity} />}
        </>
      )}
    </Show>
  );
}

export function ActivityView(): VNode {
  const loaded = useShared(cluster);
  const [memberId, setMemberId] = useState('');
  const members = loaded.data?.members.map(({ ID, name }) => [ID, name] as const) ?? [];
  return (
    <Page
      title="Activity"
      summary="Who is using the cluster, over the last minute."
      actions={
        members.length > 1 && (
          <Picker
            label="Member"
            options={[['', 'All members'], ...members]}
            value={memberId}
            onChange={setMemberId}
          />
        )
      }
    >
      <Show of={loaded}>{() => <Report memberId={memberId} />}</Show>
    </Page>
  );
}
