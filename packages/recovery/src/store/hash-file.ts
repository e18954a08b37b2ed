/** Computes HashKV of a snapshot or store file, which is only read. */

import { closeSync, openSync } from 'node:fs';
import { nodeDisk } from '@quorate/host';
import {
  checkEtcdDatabase,
  FileView,
  hashStored,
  isStoreFile,
  MvccError,
  type RevisionHash,
  readEtcdSnapshot,
  scanStoreFile,
} from '@quorate/storage';
import { RecoveryError } from '../recovery-error.ts';

/** @param asked a revision, or 0 for the newest */
export async function hashFile(path: string, asked: number): Promise<RevisionHash> {
  try {
    return isStoreFile(path) ? await hashStoreFile(path, asked) : hashSnapshot(path, asked);
  } catch (error) {
    throw error instanceof MvccError ? new RecoveryError(reasonOf(error)) : error;
  }
}

function hashSnapshot(path: string, asked: number): RevisionHash {
  const snapshot = readEtcdSnapshot(nodeDisk, path);
  try {
    checkEtcdDatabase(snapshot);
    return hashStored(snapshot.runs, asked);
  } finally {
    snapshot.close();
  }
}

async function hashStoreFile(path: string, asked: number): Promise<RevisionHash> {
  const { format, bytesInUse } = await scanStoreFile(path, () => {});
  if (bytesInUse === 0) return hashStored(() => [], asked);
  const descriptor = openSync(path, 'r');
  try {
    const view = new FileView({ descriptor, format, path });
    view.pin();
    return hashStored((bucket) => view.runs(bucket, 'bytes'), asked);
  } finally {
    closeSync(descriptor);
  }
}

function reasonOf(error: MvccError): string {
  switch (error.kind) {
    case 'compacted':
      return 'mvcc: required revision has been compacted';
    case 'futureRevision':
      return 'mvcc: required revision is a future revision';
    default:
      return error.message;
  }
}
