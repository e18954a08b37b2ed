// One key: its metadata, value and history.

import { type Bytes, escapeBytes, formatDuration, formatSize, hexId } from '@quorate/admin';
import type { VNode } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import { kubernetesKind } from '../../../src/model/kubernetes.ts';
import { parentOf } from '../../../src/model/listing.ts';
import type { Entry, KeyStore } from '../../api/key-store.ts';
import { useLoad } from '../../hooks.ts';
import { link } from '../../state.ts';
import { Button, Choice } from '../../ui/controls.tsx';
import { ask, toast } from '../../ui/dialog.tsx';
import { Card, Fact } from '../../ui/layout.tsx';
import { Show } from '../../ui/load-state.tsx';
import { Breadcrumbs } from './breadcrumbs.tsx';
import { DeletedKey, MissingKey } from './deleted-key.tsx';
import { Editor } from './editor.tsx';
import { KeyHistory } from './history.tsx';
import { type Format, formatsOf, Value } from './value.tsx';

function askToDelete(store: KeyStore, entry: Entry): void {
  ask({
    title: 'Delete this key?',
    body: (
      <p>
        <code>{escapeBytes(entry.key)}</code>
      </p>
    ),
    verb: 'Delete',
    isDestructive: true,
    async submit() {
      if (!(await store.remove(entry)))
        throw new Error('The key has changed. Nothing was deleted; cancel and review it.');
      toast.set(`Deleted ${escapeBytes(entry.key)}`);
      location.assign(link('keys', store.api, { prefix: parentOf(entry.key) }));
    },
  });
}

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
        {tab === 'Value' ? <Value value={entry.value} format={format} /> : <KeyHistory entry={entry} />}
      </div>
    </>
  );
}

export function KeyPanel({ store, path }: { readonly store: KeyStore; readonly path: Bytes }): VNode {
  const loaded = useLoad(() => store.get(path), [], 'changes');
  const [editing, setEditing] = useState<Entry>();
  const { data } = loaded;
  const actions = data && !editing && (
    <>
      <Button onClick={() => setEditing(data)}>Edit</Button>
      <Button kind="danger" onClick={() => askToDelete(store, data)}>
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
      {editing ? (
        <Editor store={store} original={editing} onClose={() => setEditing(undefined)} />
      ) : (
        <Show of={loaded}>{(entry) => (entry ? <Details store={store} entry={entry} /> : missing)}</Show>
      )}
    </Card>
  );
}
