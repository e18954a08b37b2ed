// Snapshot download, compaction, defragmentation and leader transfer.

import { formatSize, toArray } from '@quorate/admin';
import type { VNode } from 'preact';
import { useRef, useState } from 'preact/hooks';
import { v2Access } from '../api/access.ts';
import { type Cluster, cluster } from '../api/cluster.ts';
import { call, type Header, stream } from '../api/gateway.ts';
import { isKind } from '../api/http.ts';
import { isGoEtcd } from '../api/scrape.ts';
import { sendV2 } from '../api/v2-store.ts';
import { useAction, useLoad } from '../hooks.ts';
import { useShared } from '../state.ts';
import { Command } from '../ui/command.tsx';
import { Button, Field, Select } from '../ui/controls.tsx';
import { ActionError, ask, toast } from '../ui/dialog.tsx';
import { download } from '../ui/download.ts';
import { Bar, Card, Notice, Page } from '../ui/layout.tsx';
import { Show } from '../ui/load-state.tsx';
import { askToDefragment } from './cluster/actions.tsx';

/** A complete snapshot consists of whole sectors followed by a SHA-256. */
const SECTOR_BYTES = 512;
const CHECKSUM_BYTES = 32;

/** Go etcd and Quorate 0.10, which `etcdctl ui` can show, do not check that a snapshot has every acknowledged write. */
async function checkSource(signal: AbortSignal): Promise<void> {
  const { current } = cluster.value.data ?? {};
  if (!current?.isLearner)
    await call('kv/range', { key: btoa('health'), count_only: true }, { signal }).catch((error: unknown) => {
      if (!isKind(error, 'unavailable')) throw error;
      throw new Error(
        'No quorum has confirmed that this member is current, so nothing was saved. Use another member, or rescue its data with "etcdctl snapshot save --consistency s".',
      );
    });
  if (current === undefined || !isGoEtcd(current)) return;
  const root = await sendV2('keys/').catch(() => undefined);
  if ((await root?.text())?.includes('"nodes":['))
    throw new Error(
      'Go etcd leaves its v2 keys out of a snapshot, so nothing was saved. "etcdctl snapshot save --consistency s" saves only the v3 data.',
    );
}

async function downloadSnapshot(onProgress: (share: number) => void, signal: AbortSignal): Promise<void> {
  await checkSource(signal);
  // Browsers can move blobs to disk, unlike arrays.
  const parts: Blob[] = [];
  let size = 0;
  for await (const message of stream<{ blob?: string; remaining_bytes?: string }>(
    'maintenance/snapshot',
    [{}],
    signal,
  )) {
    const bytes = toArray(atob(message.blob ?? ''));
    parts.push(new Blob([bytes]));
    size += bytes.length;
    onProgress(size / (size + Number(message.remaining_bytes ?? 0)));
  }
  if (size % SECTOR_BYTES !== CHECKSUM_BYTES)
    throw new Error('The snapshot ended before its checksum. Nothing was saved.');
  download(parts, 'snapshot', 'db');
  toast.set(`Downloaded ${formatSize(size)}`);
}

function Snapshot(): VNode {
  const action = useAction();
  const hasV2Auth = useLoad(v2Access.isEnabled, []).data;
  const [share, setShare] = useState(0);
  const transfer = useRef(new AbortController());
  const start = (): void => {
    transfer.current = new AbortController();
    setShare(0);
    action.run(() => downloadSnapshot(setShare, transfer.current.signal));
  };
  const button = action.isBusy ? (
    <Button onClick={() => transfer.current.abort()}>Cancel</Button>
  ) : (
    <Button kind="primary" onClick={start}>
      Download snapshot
    </Button>
  );
  return (
    <Card title="Snapshot" actions={hasV2Auth ? undefined : button}>
      <div class="stack padded">
        <p>
          A consistent backup, taken while the cluster keeps serving. Check the file with{' '}
          <code>etcdutl snapshot status</code> and restore it with <code>etcdutl snapshot restore</code>.
        </p>
        {hasV2Auth && (
          <Notice tone="warn" title="A snapshot needs the v2 root user">
            A download would lack the v2 keys, which v2 authentication protects. Use{' '}
            <Command words={['snapshot', 'save', '--v2-user', 'root', 'snapshot.db']} /> instead.
          </Notice>
        )}
        {action.isBusy && <Bar share={share} />}
        {!transfer.current.signal.aborted && <ActionError error={action.error} />}
      </div>
    </Card>
  );
}

async function askToCompact(): Promise<void> {
  const { header } = await call<{ header: Header }>('maintenance/status');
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
  const metrics = data.current?.metrics;
  return (
    <Card
      title="Compaction"
      actions={<Button onClick={() => action.run(askToCompact)}>Compact history</Button>}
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
