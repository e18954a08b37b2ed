// A key that does not exist: its history if it was deleted recently, and undeleting it.

import { type Bytes, escapeBytes, hexId } from '@quorate/admin';
import type { VNode } from 'preact';
import { findDeletion } from '../../api/key-space.ts';
import type { Entry } from '../../api/key-store.ts';
import { v3Store } from '../../api/v3-store.ts';
import { useLoad } from '../../hooks.ts';
import { ask, toast } from '../../ui/dialog.tsx';
import { Empty, Notice } from '../../ui/layout.tsx';
import { Show } from '../../ui/load-state.tsx';
import { Diff } from './diff.tsx';
import { KeyHistory } from './history.tsx';
import { readTtl, TtlField } from './ttl.tsx';

function askToUndelete({ key, value, version, lease }: Entry): void {
  ask({
    title: `Undelete version ${version}?`,
    body: (
      <>
        <Diff before="" after={value} />
        {lease && (
          <>
            <Notice tone="warn" title={`This version had the lease ${hexId(lease)}`}>
              Without a TTL the key becomes permanent. If it is a lock, nobody will release it.
            </Notice>
            <TtlField />
          </>
        )}
      </>
    ),
    verb: 'Undelete',
    async submit(field) {
      if (!(await v3Store.put(key, value, null, readTtl(field))))
        throw new Error('The key exists again. Nothing was saved; cancel and review it.');
      toast.set(`Undeleted ${escapeBytes(key)}`);
    },
  });
}

export function MissingKey({ children }: { readonly children: string }): VNode {
  return (
    <Empty icon="key" title="This key does not exist">
      {children}
    </Empty>
  );
}

export function DeletedKey({ path }: { readonly path: Bytes }): VNode {
  const loaded = useLoad((signal) => findDeletion(path, signal), []);
  if (loaded.data === undefined && loaded.error === undefined)
    return <MissingKey>Searching its history…</MissingKey>;
  return (
    <Show of={loaded}>
      {(deletion) =>
        deletion === null ? (
          <MissingKey>The recent history, back to the last compaction, has no deletion of it.</MissingKey>
        ) : (
          <div class="stack padded">
            <Notice tone="info" title={`This key was deleted at revision ${deletion.revision}`}>
              Its versions are kept until the history is compacted.
            </Notice>
            <KeyHistory key={deletion.revision} entry={deletion.last} onUndelete={askToUndelete} />
          </div>
        )
      }
    </Show>
  );
}
