/** Computes HashKV of a snapshot or store file, with the code that a member uses. */

import { systemClock, systemRandom } from '@quorate/base';
import { nodeDisk } from '@quorate/host';
import {
  copyStoreFile,
  isStoreFile,
  LmdbBackend,
  MvccError,
  openMvccStore,
  type RevisionHash,
  readEtcdSnapshot,
  StoreBuilder,
} from '@quorate/storage';
import type { Observer } from '../observer.ts';
import { RecoveryError } from '../recovery-error.ts';
import { loadStore } from './load.ts';

/** @param directory for a temporary store; it must not exist */
export async function hashFile(
  path: string,
  directory: string,
  asked: number,
  observer: Observer,
): Promise<RevisionHash> {
  await (isStoreFile(path) ? copyStore(path, directory) : loadSnapshot(path, directory, observer));
  const failures: Error[] = [];
  const onError = (error: Error): void => void failures.push(error);
  const backend = new LmdbBackend({ directory, clock: systemClock, onError });
  try {
    const store = await openMvccStore({
      backend,
      clock: systemClock,
      random: systemRandom,
      leases: { attach: () => {}, detach: () => {} },
      onError,
    });
    try {
      return await store.hashByRevision(asked);
    } finally {
      store.close();
    }
  } catch (error) {
    if (error instanceof MvccError) throw new RecoveryError(reasonOf(error));
    throw failures[0] ?? error;
  } finally {
    await backend.close();
  }
}

async function loadSnapshot(path: string, directory: string, observer: Observer): Promise<void> {
  const snapshot = readEtcdSnapshot(nodeDisk, path);
  try {
    await loadStore(snapshot, directory, observer);
  } finally {
    snapshot.close();
  }
}

/** Copies the store for hashing, because opening a store writes to it and the original must not change. */
async function copyStore(path: string, directory: string): Promise<void> {
  const builder = new StoreBuilder(directory);
  try {
    await copyStoreFile(path, builder);
    await builder.finish();
  } catch (error) {
    await builder.abandon();
    throw error;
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
