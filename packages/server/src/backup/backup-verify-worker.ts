// The thread that reads a new backup back from disk. It throws if the hash, the pages or the v2 data are wrong.
import { workerData } from 'node:worker_threads';
import { nodeDisk } from '@quorate/base';
import { etcdSnapshotStatus, readEtcdSnapshot, readV2Backup } from '@quorate/storage';

const snapshot = readEtcdSnapshot(nodeDisk, workerData as string, { requireHash: true });
try {
  for (const _step of etcdSnapshotStatus(snapshot));
  const v2 = readV2Backup(snapshot);
  if (typeof v2 === 'string') throw new Error(`the v2 data is ${v2}`);
} finally {
  snapshot.close();
}
