// A prefix: its key count, the space that its children use, and deleting it.
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { type Bytes, escapeBytes } from '../../../src/model/bytes.ts';
import { formatCount, formatSize, plural } from '../../../src/model/format.ts';
import { type Child, childOf, parentOf } from '../../../src/model/listing.ts';
import type { KeyStore } from '../../api/key-store.ts';
import { type Loaded, useAction, useLoad, useTask } from '../../hooks.ts';
import { MAX_SCAN_BATCH_KEYS, PAGE_ROWS } from '../../limits.ts';
import { link } from '../../state.ts';
import { Button } from '../../ui/controls.tsx';
import { ActionError, ask, toast } from '../../ui/dialog.tsx';
import { Badge, Bar, Card, Empty, Fact, Table } from '../../ui/layout.tsx';
import { Show } from '../../ui/load-state.tsx';
import { Breadcrumbs } from './breadcrumbs.tsx';
import { askToExport } from './key-files.tsx';
import { askToUndo } from './undo.tsx';

interface PrefixProps {
  readonly store: KeyStore;
  readonly prefix: Bytes;
}

interface Size {
  keys: number;
  bytes: number;
}

interface Usage extends Size {
  readonly largest: readonly (Child & Size)[];
  readonly isComplete: boolean;
}

/** Keys arrive in order, so only the current child and the largest ones need to be kept. */
async function* measure({ store, prefix }: PrefixProps, signal: AbortSignal): AsyncGenerator<Usage> {
  const total: Size = { keys: 0, bytes: 0 };
  let largest: (Child & Size)[] = [];
  let current: (Child & Size) | undefined;
  for await (const entries of store.scan(prefix, signal)) {
    const candidates = new Set(largest);
    for (const { key, value } of entries) {
      const child = childOf(prefix, key);
      if (current?.path !== child.path) current = { ...child, keys: 0, bytes: 0 };
      candidates.add(current);
      for (const size of [current, total]) {
        size.keys++;
        size.bytes += key.length + value.length;
      }
    }
    largest = [...candidates].sort((a, b) => b.bytes - a.bytes).slice(0, PAGE_ROWS);
    yield { ...total, largest, isComplete: false };
  }
  yield { ...total, largest, isComplete: true };
}

/** Measures again when `trigger` changes. */
function SpaceUsed(props: PrefixProps & { readonly trigger: number | null }): VNode {
  const [loaded, setLoaded] = useState<Loaded<Usage>>({});
  useTask(
    async (signal) => {
      try {
        for await (const data of measure(props, signal)) {
          if (data.isComplete || !loaded.data?.isComplete) setLoaded({ data });
        }
      } catch (error) {
        if (!signal.aborted) setLoaded({ error: error as Error });
      }
    },
    [props.trigger],
  );
  return (
    <Show of={loaded}>
      {(usage) => (
        <>
          <dl class="facts">
            <Fact name={usage.isComplete ? 'Keys measured' : 'Measuring…'}>{formatCount(usage.keys)}</Fact>
            <Fact name="Keys and values, without history">{formatSize(usage.bytes)}</Fact>
          </dl>
          <Table columns={['Largest first', 'Keys', 'Size', 'Share']}>
            {usage.largest.map(({ path, isFolder, keys, bytes }) => (
              <tr key={path}>
                <td>
                  <a
                    class="mono"
                    href={link('keys', props.store.api, isFolder ? { prefix: path } : { key: path })}
                  >
                    {escapeBytes(path)}
                  </a>
                </td>
                <td>{formatCount(keys)}</td>
                <td class="nowrap">{formatSize(bytes)}</td>
                <td>
                  <Bar share={bytes / usage.bytes} />
                </td>
              </tr>
            ))}
          </Table>
        </>
      )}
    </Show>
  );
}

async function askToDelete({ store, prefix }: PrefixProps): Promise<void> {
  const count = await store.count(prefix);
  ask({
    title: `Delete ${plural(count, 'key')}?`,
    body: (
      <p>
        This deletes everything under <code>{escapeBytes(prefix)}</code>.
        {store.api === 'v3'
          ? ' Keys without a lease can be undeleted until the history is compacted.'
          : ' It cannot be undone. Hidden keys, whose names start with an underscore, are deleted too but cannot be counted.'}
      </p>
    ),
    verb: `Delete ${plural(count, 'key')}`,
    isDestructive: true,
    async submit() {
      const current = await store.count(prefix);
      if (current > count)
        throw new Error(
          `The prefix now has ${plural(current, 'key')}. Nothing was deleted; cancel and review it.`,
        );
      await store.removePrefix(prefix);
      toast.set(`Deleted ${escapeBytes(prefix)}`);
      location.assign(link('keys', store.api, { prefix: parentOf(prefix) }));
    },
  });
}

export function PrefixPanel(props: PrefixProps): VNode {
  const { store, prefix } = props;
  const action = useAction();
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
      {prefix !== '' && (
        <Button kind="danger" onClick={() => action.run(() => askToDelete(props))}>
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
      <ActionError error={action.error} />
      <Show of={counted}>
        {(count) => {
          if (count === 0)
            return (
              <Empty icon="folder" title="Nothing stored here">
                Choose New key, or run <code>etcdctl put</code>.
              </Empty>
            );
          if (measurements > 0 || (count !== null && count <= MAX_SCAN_BATCH_KEYS))
            return <SpaceUsed key={measurements} trigger={measurements > 0 ? null : count} {...props} />;
          return (
            <Empty icon="key" title="Select a key to see its value">
              Measure space reads every key under this prefix and shows what uses the most.
            </Empty>
          );
        }}
      </Show>
    </Card>
  );
}
