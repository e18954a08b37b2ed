// Compaction, defragmentation and leader transfer.

import type { VNode } from 'preact';
import { type Cluster, cluster } from '../api/cluster.ts';
import { call, type Header } from '../api/gateway.ts';
import { useAction, useLifetime } from '../hooks.ts';
import { useShared } from '../state.ts';
import { Button, Field, Select } from '../ui/controls.tsx';
import { ActionError, ask, toast } from '../ui/dialog.tsx';
import { Card, Page } from '../ui/layout.tsx';
import { Show } from '../ui/load-state.tsx';
import { askToDefragment } from './cluster/actions.tsx';
import { Snapshot } from './snapshot.tsx';

async function askToCompact(signal: AbortSignal): Promise<void> {
  const { header } = await call<{ header: Header }>('maintenance/status', {}, { signal });
  ask({
    title: 'Compact the history?',
    body: (
      <>
        <p>Earlier revisions can no longer be read, watched or rolled back to. This cannot be undone.</p>
        <Field label="Oldest revision to keep" name="revision" initial={header.revision ?? ''} />
      </>
    ),
    verb: 'Compact',
    isDestructive: true,
    async submit(field) {
      const revision = field('revision').trim();
      if (!/^[1-9]\d*$/.test(revision)) throw new Error('The revision must be a positive whole number.');
      await call('kv/compaction', { revision });
      toast.set(`Compacted to revision ${revision}`);
    },
  });
}

function Compaction({ data }: { readonly data: Cluster }): VNode {
  const action = useAction();
  const shown = useLifetime();
  const metrics = data.current?.metrics;
  return (
    <Card
      title="Compaction"
      actions={<Button onClick={() => action.run(() => askToCompact(shown))}>Compact history</Button>}
    >
      <p class="padded">
        Frees the space of old versions and deleted keys. Current values stay.
        {metrics &&
          ` The history covers revisions ${Math.max(1, metrics.sum('etcd_debugging_mvcc_compact_revision'))} to ${metrics.sum('etcd_debugging_mvcc_current_revision')}.`}
      </p>
      <ActionError error={action.error} />
    </Card>
  );
}

function Defragmentation({ data }: { readonly data: Cluster }): VNode {
  return (
    <Card title="Defragmentation" actions={<Button onClick={() => askToDefragment(data)}>Defragment</Button>}>
      <p class="padded">
        Returns the space that compaction has freed to the file system, one member at a time.
      </p>
    </Card>
  );
}

function Leadership({ data: { members } }: { readonly data: Cluster }): VNode {
  const leader = members.find(({ isLeader }) => isLeader);
  const candidates = members.filter(({ isLeader, isLearner, isUp }) => isUp && !isLeader && !isLearner);
  const transfer = (): void =>
    ask({
      title: 'Transfer leadership',
      body: (
        <Select label="New leader" name="target" options={candidates.map(({ ID, name }) => [ID, name])} />
      ),
      verb: 'Transfer',
      async submit(field) {
        await call('maintenance/transfer-leadership', { targetID: field('target') }, { base: leader?.base });
        toast.set('Leadership transferred');
      },
    });
  return (
    <Card
      title="Leadership"
      actions={
        <Button disabled={!leader?.base || candidates.length === 0} onClick={transfer}>
          Transfer leadership
        </Button>
      }
    >
      <p class="padded">
        {leader
          ? `${leader.name} is the leader. Transfer leadership before you take its machine out of service.`
          : 'No leader is known.'}
        {candidates.length === 0 && ' No other voting member is up.'}
        {leader && !leader.base && ' This page cannot reach the leader; open the console there.'}
      </p>
    </Card>
  );
}

export function MaintenanceView(): VNode {
  return (
    <Page title="Maintenance" summary="With authentication on, these actions need the root role.">
      <Snapshot />
      <Show of={useShared(cluster)}>
        {(data) => (
          <>
            <Compaction data={data} />
            <Defragmentation data={data} />
            <Leadership data={data} />
          </>
        )}
      </Show>
    </Page>
  );
}
