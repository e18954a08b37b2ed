// The thread that reads a new backup back from disk.
import { nodeDisk, parkIfAsked, serveTasks } from '@quorate/host';
import { etcdSnapshotStatus, readEtcdSnapshot, readV2Backup } from '@quorate/storage';

/** @throws Error if the hash, the pages or the v2 data are wrong */
function verify(path: string): void {
  const snapshot = readEtcdSnapshot(nodeDisk, path, { requireHash: true });
  try {
    for (const _step of etcdSnapshotStatus(snapshot)) parkIfAsked();
    const v2 = readV2Backup(snapshot);
    if (typeof v2 === 'string') throw new Error(`the v2 data is ${v2}`);
  } finally {
    snapshot.close();
  }
}

export type VerifyTasks = { verify: typeof verify };
serveTasks({ verify });
