/** Reads the v2 data of a snapshot file. */

import { nodeDisk } from '@quorate/host';
import { readEtcdSnapshot, readV2Backup } from '@quorate/storage';
import { V2Error, V2Store } from '@quorate/v2store';

export const missingV2Text = {
  withheld:
    'the snapshot lacks the v2 keys and users, because v2 authentication is enabled: save it with --v2-user root',
  outdated:
    'the snapshot was saved by Go etcd; its v2 data is left over from an earlier restore and is ignored',
} as const;

/** Reads the v2 data of a file whose hash has already been checked. */
export function v2BackupOf(path: string): ReturnType<typeof readV2Backup> {
  const snapshot = readEtcdSnapshot(nodeDisk, path, { skipHash: true });
  try {
    return readV2Backup(snapshot);
  } finally {
    snapshot.close();
  }
}

export function countV2Backup(saved: Uint8Array): { keys: number; users: number } {
  const store = new V2Store();
  store.recover(saved);
  return { keys: countKeys(store, '/1'), users: countKeys(store, '/2/users') };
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
