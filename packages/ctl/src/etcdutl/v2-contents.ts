/** What a snapshot file holds of the v2 API, for `snapshot save`, `status` and `restore`. */
import { nodeDisk } from '@quorate/host';
import { readEtcdSnapshot, readV2Backup } from '@quorate/storage';
import { V2Error, V2Store } from '@quorate/v2store';
import type { Flags } from '../cli/flag-set.ts';
import { stderr } from '../cli/output.ts';
import type { Column } from './print.ts';

export const missingV2Text = {
  withheld:
    'the snapshot lacks the v2 keys and users, because v2 authentication is enabled: save it with --v2-user root',
  outdated:
    'the snapshot was saved by Go etcd; its v2 data is left over from an earlier restore and is ignored',
} as const;

/** Of a file whose hash has been checked. */
export function v2BackupOf(path: string): ReturnType<typeof readV2Backup> {
  const snapshot = readEtcdSnapshot(nodeDisk, path, { skipHash: true });
  try {
    return readV2Backup(snapshot);
  } finally {
    snapshot.close();
  }
}

/** The extra columns of `snapshot status`. Scripts split the simple format by position, so there they go to stderr. */
export function reportV2(path: string, flags: Flags): Column[] {
  const saved = v2BackupOf(path);
  if (saved === undefined) return [];
  if (typeof saved === 'string') {
    stderr.write(`Warning: ${missingV2Text[saved]}\n`);
    return [];
  }
  const store = new V2Store();
  store.recover(saved);
  const columns: Column[] = [
    { title: 'v2 keys', field: 'V2 keys', jsonName: 'v2Keys', value: countKeys(store, '/1') },
    { title: 'v2 users', field: 'V2 users', jsonName: 'v2Users', value: countKeys(store, '/2/users') },
  ];
  if (flags.string('write-out') !== 'simple') return columns;
  stderr.write(`${columns.map(({ title, value }) => `${title}: ${value}`).join(', ')}\n`);
  return [];
}

/** Counts the keys below `path`: hidden ones too, but no directories. */
function countKeys(store: V2Store, path: string): number {
  const pending = [path];
  let keys = 0;
  for (let next = pending.pop(); next !== undefined; next = pending.pop()) {
    const found = store.get(next, false, false, 0);
    if (!(found instanceof V2Error) && !found.node.dir) keys++;
    for (const name of store.childNames(next)) pending.push(`${next}/${name}`);
  }
  return keys;
}
