// One key: its metadata, value and history.

import { type Bytes, formatDuration, formatSize, hexId, kubernetesKind } from '@quorate/admin';
import type { VNode } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import type { Entry, KeyStore } from '../../api/key-store.ts';
import { readRemainingSeconds } from '../../api/leases.ts';
import { useLoad } from '../../hooks.ts';
import { link } from '../../state.ts';
import { Button, Choice } from '../../ui/controls.tsx';
import { Card, Fact } from '../../ui/layout.tsx';
import { Show } from '../../ui/load-state.tsx';
import { Breadcrumbs, parentLink } from './breadcrumbs.tsx';
import { DeletedKey, MissingKey } from './deleted-key.tsx';
import { DirectoryExpiry } from './directory.tsx';
import { Editor } from './editor.tsx';
import { KeyHistory } from './history.tsx';
import { askForTtl, askToCopy, askToDelete } from './key-actions.tsx';
import { type Format, formatsOf, Value } from './value.tsx';

function Details({ store, entry }: { readonly store: KeyStore; readonly entry: Entry }): VNode {
  const [tab, setTab] = useState<'Value' | 'History'>('Value');
  const [chosen, setChosen] = useState<Format>();
  const formats = useMemo(() => formatsOf(entry.value), [entry.value]);
  const format = formats.find((candidate) => candidate === chosen) ?? formats[0]!;
  const kind = useMemo(() => kubernetesKind(entry.value), [entry.value]);
  const unit = store.api === 'v3' ? 'revision' : 'index';
  const lease = entry.lease && hexId(entry.lease);
  return (
    <>
      <dl class="facts">
        {kind && <Fact name="Kubernetes kind">{kind}</Fact>}
        <Fact name="Size">{formatSize(entry.value.length)}</Fact>
        {entry.version && <Fact name="Version">{entry.version}</Fact>}
        <Fact name="Modified">
          {unit} {entry.modified}
        </Fact>
        <Fact name="Created">
          {unit} {entry.created}
        </Fact>
        {lease && (
          <Fact name="Lease">
            <a class="mono" href={link('leases', 'v3', { id: lease })}>
              {lease}
            </a>
          </Fact>
        )}
        {entry.ttlSeconds !== undefined && <Fact name="TTL">{formatDuration(entry.ttlSeconds)}</Fact>}
      </dl>
      <div class="stack padded">
        <div class="row spread">
          {store.api === 'v3' && <Choice options={['Value', 'History']} value={tab} onChange={setTab} />}
          {tab === 'Value' && <Choice options={formats} value={format} onChange={setChosen} />}
        </div>
        {tab === 'Value' ? <Value entry={entry} format={format} /> : <KeyHistory entry={entry} />}
      </div>
    </>
  );
}

export function KeyPanel({ store, path }: { readonly store: KeyStore; readonly path: Bytes }): VNode {
  const loaded = useLoad(
    () => store.get(path),
    [],
    (entry) => (entry?.ttlSeconds === undefined ? 'changes' : 'poll'),
  );
  const [editing, setEditing] = useState<Entry>();
  const lease = loaded.data?.lease;
  const remaining = useLoad(
    async (signal) => (lease ? readRemainingSeconds(lease, signal) : undefined),
    [lease],
    lease ? 'poll' : undefined,
  );
  const data = loaded.data && lease ? { ...loaded.data, ttlSeconds: remaining.data } : loaded.data;
  const isDecoded = useMemo(() => data && kubernetesKind(data.value), [data?.value]);
  const actions = data && !editing && (
    <>
      <Button onClick={() => setEditing(loaded.data!)}>{isDecoded ? 'Edit raw' : 'Edit'}</Button>
      {store.api === 'v3' && (
        <>
          <Button onClick={() => askToCopy(data, 'Copy')}>Copy</Button>
          <Button onClick={() => askToCopy(data, 'Rename')}>Rename</Button>
        </>
      )}
      <Button onClick={() => askForTtl(store, data)}>Change TTL</Button>
      <Button kind="danger" onClick={() => askToDelete(store, data, parentLink(store, path))}>
        Delete
      </Button>
    </>
  );
  const missing =
    store.api === 'v3' ? (
      <DeletedKey path={path} />
    ) : (
      <MissingKey>It may have been deleted, or it may have expired.</MissingKey>
    );
  return (
    <Card title={<Breadcrumbs api={store.api} path={path} />} actions={actions}>
      {store.api === 'v2' && <DirectoryExpiry path={path} />}
      {editing ? (
        <Editor store={store} entry={editing} onClose={() => setEditing(undefined)} />
      ) : (
        <Show of={loaded}>{() => (data ? <Details store={store} entry={data} /> : missing)}</Show>
      )}
    </Card>
  );
}
