/** Changes the store of a stopped member without changing its keys. */

import { systemClock } from '@quorate/base';
import { LmdbBackend, rewriteStore, scanStoreFile, storeFilePath } from '@quorate/storage';

const VERSION_KEY = Buffer.from('clusterVersion');

/** @returns the format that the store had */
export async function convertStore(directory: string): Promise<number> {
  const scan = await scanStoreFile(storeFilePath(directory), () => {});
  await rewriteStore(directory, scan);
  return scan.format;
}

/** @returns the store's size in bytes */
export function defragmentStore(directory: string): Promise<{ before: number; after: number }> {
  return withStore(directory, async (backend) => {
    const before = backend.size().bytes;
    await backend.defragment();
    return { before, after: backend.size().bytes };
  });
}

/** @returns the version that the store had */
export function setStorageVersion(directory: string, version: string): Promise<string> {
  return withStore(directory, async (backend) => {
    const previous = Buffer.from(backend.get('cluster', VERSION_KEY) ?? []).toString();
    if (previous !== version) {
      backend.put('cluster', VERSION_KEY, Buffer.from(version));
      await backend.forceCommit();
    }
    return previous;
  });
}

async function withStore<Result>(
  directory: string,
  work: (backend: LmdbBackend) => Promise<Result>,
): Promise<Result> {
  const backend = new LmdbBackend({
    directory,
    clock: systemClock,
    defragmentSpareBytes: 0, // nothing else writes
    onError: () => {}, // the call that failed rejects as well
  });
  try {
    return await work(backend);
  } finally {
    await backend.close();
  }
}
