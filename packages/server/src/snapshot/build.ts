// Makes a store out of a file, in a thread of its own.

import { TaskThread, workerUrl } from '@quorate/base';
import type { LoadedFile, StorePosition } from '@quorate/storage';
import { WORKER_LIMITS } from './limits.ts';
import type { BuildTasks } from './snapshot-build-worker.ts';

export interface BuildOptions {
  /** The log goes on after this place: a store that claims less is taken to stand here. */
  readonly atLeast?: StorePosition | undefined;
  /** Told now and then how many records are done. */
  readonly onProgress?: (records: number) => void;
}

/**
 * Makes a store in `directory`, where nothing may be, from a bbolt file of etcd's. When this resolves the store is
 * complete and on stable storage; when it rejects the directory is the caller's to remove.
 * @throws Error (rejects) with the reason: not a database of etcd, damaged, no space
 */
export async function buildStore(
  file: string,
  directory: string,
  options: BuildOptions = {},
): Promise<LoadedFile> {
  const url = workerUrl('snapshot-build-worker', import.meta.url);
  const thread = new TaskThread<BuildTasks, number>('snapshot-build', url, WORKER_LIMITS);
  thread.onEvent = options.onProgress;
  try {
    return await thread.call('build', [file, directory, options.atLeast]);
  } finally {
    await thread.close();
  }
}
