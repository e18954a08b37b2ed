// The TTL of a v2 directory, which deletes everything in it when it runs out.
import { type Bytes, escapeBytes, formatDuration } from '@quorate/admin';
import type { VNode } from 'preact';
import { expiringDirectories, putDirectory } from '../../api/v2-store.ts';
import { useLoad } from '../../hooks.ts';
import { ask, toast } from '../../ui/dialog.tsx';
import { Notice } from '../../ui/layout.tsx';
import { readTtl, TtlField } from './ttl.tsx';

/** Names the first directory to expire of those that hold a key. A directory's own path counts too. */
export function DirectoryExpiry({ path }: { readonly path: Bytes }): VNode | null {
  const { data = [] } = useLoad(
    (signal) => expiringDirectories(path, signal),
    [],
    (found) => (found.length > 0 ? 'poll' : 'changes'),
  );
  const [first] = data.toSorted((a, b) => a.ttlSeconds - b.ttlSeconds);
  if (first === undefined) return null;
  return (
    <Notice
      tone="info"
      title={`The directory ${escapeBytes(first.path)} expires in ${formatDuration(first.ttlSeconds)}`}
    >
      Everything in it is then deleted.
    </Notice>
  );
}

export function askForDirectoryTtl(path: Bytes): void {
  ask({
    title: `Change the TTL of ${escapeBytes(path)}`,
    body: (
      <>
        <TtlField />
        <p class="muted">
          The time starts now. When it runs out, the directory is deleted with everything in it. Without a TTL
          it is permanent.
        </p>
      </>
    ),
    verb: 'Change TTL',
    async submit(field) {
      const expiry = readTtl(field);
      if (!(await putDirectory(path, 'update', expiry))) throw new Error('The directory no longer exists.');
      toast.set(expiry ? 'Changed the TTL' : 'The directory is permanent');
    },
  });
}
