// Locks and elections, with their holders and waiters.

import { escapeBytes, formatCount, hexId, plural, preview, unescapeBytes } from '@quorate/admin';
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { findQueues, listLeaseIds, type Queue, readLeases, readQueue } from '../api/leases.ts';
import { useLoad } from '../hooks.ts';
import { MAX_LOCK_LEASES } from '../limits.ts';
import { link } from '../state.ts';
import { Command } from '../ui/command.tsx';
import { Search } from '../ui/controls.tsx';
import { Badge, Card, Empty, Notice, Page, Table } from '../ui/layout.tsx';
import { Show } from '../ui/load-state.tsx';

function QueueCard({ queue: { name, entries, count } }: { readonly queue: Queue }): VNode {
  // The two are stored alike, except that candidates have a value.
  const isElection = entries.some(({ value }) => value !== '');
  const title = (
    <span class="row">
      <span class="breadcrumbs">{escapeBytes(name)}</span>
      <Badge>{isElection ? 'Election' : 'Lock'}</Badge>
    </span>
  );
  return (
    <Card title={title} actions={<span class="muted">{formatCount(count - 1)} waiting</span>}>
      <div class="even">
        <Table columns={['Position', 'Lease', 'Since revision', isElection ? 'Value' : '']}>
          {entries.map(({ key, lease, created, value }, position) => (
            <tr key={key}>
              <td>
                {position === 0 ? (
                  <Badge tone="good">{isElection ? 'Leader' : 'Holder'}</Badge>
                ) : (
                  <Badge>Waiter {position}</Badge>
                )}
              </td>
              <td>
                {lease ? (
                  <a class="mono" href={link('leases', 'v3', { id: hexId(lease) })}>
                    {hexId(lease)}
                  </a>
                ) : (
                  'None'
                )}
              </td>
              <td>
                <a href={link('keys', 'v3', { key })}>{created}</a>
              </td>
              <td class="mono">{preview(value)}</td>
            </tr>
          ))}
        </Table>
      </div>
    </Card>
  );
}

async function loadQueues(
  name: string,
  signal: AbortSignal,
): Promise<{ queues: Queue[]; leaseCount: number }> {
  const ids = name === '' ? await listLeaseIds() : [];
  const queues =
    name === ''
      ? await findQueues(await readLeases(ids.slice(0, MAX_LOCK_LEASES), signal), signal)
      : [await readQueue(unescapeBytes(name), signal)];
  return {
    queues: queues.filter(({ entries }) => entries.some(({ lease }) => lease)),
    leaseCount: ids.length,
  };
}

export function LocksView(): VNode {
  const [name, setName] = useState('');
  const loaded = useLoad((signal) => loadQueues(name, signal), [name], 'poll');
  return (
    <Page
      title="Locks and elections"
      summary="Who holds each one, and who is next."
      actions={<Search label="Look up by exact name" onSearch={setName} />}
    >
      <Show of={loaded}>
        {({ queues, leaseCount }) => (
          <>
            {leaseCount > MAX_LOCK_LEASES && (
              <Notice tone="info" title="This list may be incomplete">
                It covers {MAX_LOCK_LEASES} of {plural(leaseCount, 'lease')}. Look up other locks by name.
              </Notice>
            )}
            {queues.length === 0 && (
              <div class="card">
                <Empty icon="lock" title="No locks or elections found">
                  Take a lock with <Command words={['lock', 'my-lock']} />.
                </Empty>
              </div>
            )}
            {queues.map((queue) => (
              <QueueCard key={queue.name} queue={queue} />
            ))}
          </>
        )}
      </Show>
    </Page>
  );
}
