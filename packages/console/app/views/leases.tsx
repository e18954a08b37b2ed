// Leases with their remaining time and attached keys.

import { formatCount, formatDuration, hexId, plural } from '@quorate/admin';
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { call } from '../api/gateway.ts';
import { type Lease, listLeaseIds, readLeases } from '../api/leases.ts';
import { useLoad } from '../hooks.ts';
import { PAGE_ROWS } from '../limits.ts';
import type { Route } from '../state.ts';
import { Command } from '../ui/command.tsx';
import { Button, Search } from '../ui/controls.tsx';
import { ask } from '../ui/dialog.tsx';
import { Bar, Card, Empty, KeyLink, Page, Table } from '../ui/layout.tsx';
import { Show } from '../ui/load-state.tsx';

const SHOWN_KEYS = 5;

function LeaseKeys({ keys }: Pick<Lease, 'keys'>): VNode {
  return (
    <div>
      {keys?.slice(0, SHOWN_KEYS).map((key) => (
        <div key={key}>
          <KeyLink path={key} />
        </div>
      ))}
      {!keys?.length && <span class="muted">{keys ? 'None' : 'Permission denied'}</span>}
      {keys && keys.length > SHOWN_KEYS && (
        <span class="muted">and {formatCount(keys.length - SHOWN_KEYS)} more</span>
      )}
    </div>
  );
}

export function askToRevoke({ id, keys }: Lease): void {
  ask({
    title: `Revoke lease ${hexId(id)}?`,
    body: (
      <>
        <p>
          This deletes its {keys ? plural(keys.length, 'key') : 'keys'} and releases its locks. The client
          that owns it may still be running.
        </p>
        {keys?.length ? <LeaseKeys keys={keys} /> : null}
      </>
    ),
    verb: 'Revoke',
    isDestructive: true,
    async check(_, { signal }) {
      const [current] = await readLeases([id], signal);
      const known = new Set(keys);
      if (keys && current && (current.keys?.some((key) => !known.has(key)) ?? true))
        throw new Error(
          `The lease now has ${current.keys ? plural(current.keys.length, 'key') : 'keys'}, including new ones. Nothing was deleted; cancel and review it.`,
        );
    },
    submit: () => call('lease/revoke', { ID: id }),
  });
}

function LeaseRow({ lease }: { readonly lease: Lease }): VNode {
  const { id, keys, remainingSeconds, grantedSeconds } = lease;
  return (
    <tr>
      <td class="mono nowrap">{hexId(id)}</td>
      <td class="nowrap">
        {formatDuration(remainingSeconds)} <span class="muted">of {formatDuration(grantedSeconds)}</span>
        <Bar share={remainingSeconds / grantedSeconds} />
      </td>
      <td>
        <LeaseKeys keys={keys} />
      </td>
      <td class="actions">
        <Button kind="danger" onClick={() => askToRevoke(lease)}>
          Revoke
        </Button>
      </td>
    </tr>
  );
}

export function LeasesView({ route }: { readonly route: Route }): VNode {
  const [search, setSearch] = useState(route.params.get('id') ?? '');
  const [limit, setLimit] = useState(PAGE_ROWS);
  const loaded = useLoad(
    async (signal) => {
      const ids = (await listLeaseIds()).filter((id) =>
        hexId(id).padStart(16, '0').includes(search.trim().toLowerCase()),
      );
      return { total: ids.length, leases: await readLeases(ids.slice(0, limit), signal) };
    },
    [search, limit],
    'poll',
  );
  return (
    <Page
      title="Leases"
      summary="When a lease expires, its keys are deleted."
      actions={<Search label="Search by lease ID" initial={search} onSearch={setSearch} />}
    >
      <Show of={loaded}>
        {({ total, leases }) => (
          <Card
            title={plural(total, 'lease')}
            actions={total > limit && <Button onClick={() => setLimit(limit + PAGE_ROWS)}>Show more</Button>}
          >
            {total === 0 ? (
              <Empty icon="clock" title="No leases found">
                Create one with <Command words={['lease', 'grant', '60']} />.
              </Empty>
            ) : (
              <Table columns={['ID', 'Time left', 'Keys', '']}>
                {leases.map((lease) => (
                  <LeaseRow key={lease.id} lease={lease} />
                ))}
              </Table>
            )}
          </Card>
        )}
      </Show>
    </Page>
  );
}
