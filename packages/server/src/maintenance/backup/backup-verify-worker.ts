// The thread that reads backups back from disk.
import { nodeDisk, parkIfAsked, serveTasks } from '@quorate/host';
import {
  type EtcdSnapshot,
  etcdSnapshotStatus,
  lineageKey,
  parseLineage,
  readEtcdSnapshot,
  readV2Backup,
} from '@quorate/storage';

/** The ID of the history in which a file was saved; empty if it had none. */
const historyOf = (snapshot: EtcdSnapshot): string => parseLineage(snapshot.get('meta', lineageKey))[0] ?? '';

/** @returns the file's history @throws Error if the hash, the pages or the v2 data are wrong */
function verify(path: string): string {
  const snapshot = readEtcdSnapshot(nodeDisk, path, { requireHash: true });
  try {
    for (const _step of etcdSnapshotStatus(snapshot)) parkIfAsked();
    const v2 = readV2Backup(snapshot);
    if (typeof v2 === 'string') throw new Error(`the v2 data is ${v2}`);
    return historyOf(snapshot);
  } finally {
    snapshot.close();
  }
}

/** For each file, the result of `historyOf`, or undefined if it cannot be read. */
function histories(paths: readonly string[]): (string | undefined)[] {
  return paths.map((path) => {
    parkIfAsked();
    let snapshot: EtcdSnapshot | undefined;
    try {
      snapshot = readEtcdSnapshot(nodeDisk, path, { skipHash: true });
      return historyOf(snapshot);
    } catch {
      return undefined;
    } finally {
      snapshot?.close();
    }
  });
}

export type VerifyTasks = { verify: typeof verify; histories: typeof histories };
serveTasks({ verify, histories });
