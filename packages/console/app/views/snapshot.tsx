// Downloads a snapshot. The download continues while the user visits other pages.

import { formatSize, toArray } from '@quorate/admin';
import type { VNode } from 'preact';
import { v2Access } from '../api/access.ts';
import { cluster } from '../api/cluster.ts';
import { call, stream } from '../api/gateway.ts';
import { isKind } from '../api/http.ts';
import { isGoEtcd } from '../api/scrape.ts';
import { sendV2 } from '../api/v2-store.ts';
import { useLoad } from '../hooks.ts';
import { Shared, useShared, visit } from '../state.ts';
import { Command } from '../ui/command.tsx';
import { Button } from '../ui/controls.tsx';
import { reportFailure, toast } from '../ui/dialog.tsx';
import { download } from '../ui/download.ts';
import { Bar, Card, Notice } from '../ui/layout.tsx';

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

const transfer = new Shared<{ readonly controller: AbortController; readonly share: number } | undefined>(
  undefined,
);

visit.subscribe(() => transfer.value?.controller.abort());
addEventListener('beforeunload', (event) => transfer.value && event.preventDefault());

function start(): void {
  const controller = new AbortController();
  const showProgress = (share: number): void => transfer.set({ controller, share });
  showProgress(0);
  downloadSnapshot(showProgress, controller.signal)
    .finally(() => transfer.set(undefined))
    .catch((error: Error) => controller.signal.aborted || reportFailure('The snapshot was not saved', error));
}

export function Snapshot(): VNode {
  const hasV2Auth = useLoad(v2Access.isEnabled, []).data;
  const running = useShared(transfer);
  const button = running ? (
    <Button onClick={() => running.controller.abort()}>Cancel</Button>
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
        {running && <Bar share={running.share} />}
      </div>
    </Card>
  );
}
