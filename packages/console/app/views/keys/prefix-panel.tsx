// A prefix: its key count, the space that its children use, and deleting it.

import { type Bytes, escapeBytes, plural } from '@quorate/admin';
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { KeyStore } from '../../api/key-store.ts';
import { useAction, useLifetime, useLoad } from '../../hooks.ts';
import { MAX_SCAN_BATCH_KEYS } from '../../limits.ts';
import { Button } from '../../ui/controls.tsx';
import { ActionError, ask, toast } from '../../ui/dialog.tsx';
import { Badge, Card, Empty } from '../../ui/layout.tsx';
import { Show } from '../../ui/load-state.tsx';
import { Breadcrumbs, parentLink } from './breadcrumbs.tsx';
import { askForDirectoryTtl, DirectoryExpiry } from './directory.tsx';
import { askToExport } from './key-files.tsx';
import { PrefixWarning } from './recipe-warning.tsx';
import { SpaceUsed } from './space.tsx';
import { askToUndo } from './undo.tsx';

interface PrefixProps {
  readonly store: KeyStore;
  readonly prefix: Bytes;
}

async function askToDelete({ store, prefix }: PrefixProps, shown: AbortSignal): Promise<void> {
  const count = await store.count(prefix, shown);
  ask({
    title: `Delete ${plural(count, 'key')}?`,
    body: (
      <>
        <p>
          This deletes everything under <code>{escapeBytes(prefix)}</code>.
          {store.api === 'v3'
            ? ' Keys without a lease can be undeleted until the history is compacted.'
            : ' It cannot be undone. Hidden keys, whose names start with an underscore, are deleted too but cannot be counted.'}
        </p>
        {store.api === 'v3' && <PrefixWarning prefix={prefix} />}
      </>
    ),
    verb: `Delete ${plural(count, 'key')}`,
    isDestructive: true,
    async check(_, { signal }) {
      const current = await store.count(prefix, signal);
      if (current > count)
        throw new Error(
          `The prefix now has ${plural(current, 'key')}. Nothing was deleted; cancel and review it.`,
        );
    },
    async submit(_, { go }) {
      await store.removePrefix(prefix);
      toast.set(`Deleted ${escapeBytes(prefix)}`);
      go(parentLink(store, prefix));
    },
  });
}

export function PrefixPanel(props: PrefixProps): VNode {
  const { store, prefix } = props;
  const action = useAction();
  const shown = useLifetime();
  const [measurements, setMeasurements] = useState(0);
  // v2 can count keys only by reading them all.
  const counted = useLoad(
    async (signal) => (store.api === 'v3' ? store.count(prefix, signal) : null),
    [],
    'changes',
  );
  const actions = (
    <>
      {typeof counted.data === 'number' && <Badge>{plural(counted.data, 'key')}</Badge>}
      <Button onClick={() => setMeasurements(measurements + 1)}>Measure space</Button>
      {store.api === 'v3' && (
        <>
          <Button onClick={() => askToExport(prefix)}>Export</Button>
          <Button onClick={() => askToUndo(prefix)}>Undelete</Button>
        </>
      )}
      {store.api === 'v2' && /[^/]/.test(prefix) && (
        <Button onClick={() => askForDirectoryTtl(prefix)}>Change TTL</Button>
      )}
      {prefix !== '' && (
        <Button kind="danger" onClick={() => action.run(() => askToDelete(props, shown))}>
          Delete prefix
        </Button>
      )}
    </>
  );
  return (
    <Card
      title={prefix === '' ? 'All keys' : <Breadcrumbs api={store.api} path={prefix} />}
      actions={actions}
    >
      <ActionError error={action.error} isReadOnly />
      {store.api === 'v2' && <DirectoryExpiry path={prefix} />}
      <Show of={counted}>
        {(count) => {
          if (count === 0 && measurements === 0)
            return (
              <Empty icon="folder" title="Nothing stored here">
                Choose New key, or run <code>etcdctl put</code>.
              </Empty>
            );
          if (measurements > 0 || (count !== null && count <= MAX_SCAN_BATCH_KEYS))
            return <SpaceUsed key={measurements} trigger={measurements > 0 ? null : count} {...props} />;
          return (
            <Empty icon="key" title="Select a key to see its value">
              Measure space shows what uses the most under this prefix.
            </Empty>
          );
        }}
      </Show>
    </Card>
  );
}
