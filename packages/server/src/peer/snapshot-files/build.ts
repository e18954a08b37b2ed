// Builds a store from a bbolt file on a worker thread.

import { TaskThread, workerUrl } from '@quorate/host';
import type { FoundedCluster, LoadedFile, StorePosition } from '@quorate/storage';
import { WORKER_LIMITS } from './limits.ts';
import type { BuildTasks } from './snapshot-build-worker.ts';

export interface BuildOptions {
  /** The position after which the log continues. If the file records a lower index, the store gets this position instead. */
  readonly atLeast?: StorePosition | undefined;
  /** For a restore: the cluster whose members and position replace those in the file. */
  readonly restoredFor?: FoundedCluster;
  /** Called periodically with the number of records imported so far. */
  readonly onProgress?: (records: number) => void;
}

/**
 * Builds a store from an etcd bbolt file in `directory`, which must not exist. On success the store is complete and durable.
 * On failure the caller must remove the directory.
 * @throws Error (rejects) if the file is not an etcd database or is corrupt, or if the disk is full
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
    return await thread.call('build', [file, directory, options.atLeast, options.restoredFor]);
  } finally {
    await thread.close();
  }
}
