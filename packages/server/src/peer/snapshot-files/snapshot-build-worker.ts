// Worker thread that builds a store from an external bbolt file. When it reports success, the store is complete and durable.
import { emitTaskEvent, nodeDisk, parkIfAsked, serveTasks } from '@quorate/host';
import {
  type FoundedCluster,
  foreignBuckets,
  type LoadedFile,
  loadStoreFile,
  readEtcdSnapshot,
  restoredPosition,
  StoreBuilder,
  type StorePosition,
  settleRestoredStore,
} from '@quorate/storage';
import { BUILD_PROGRESS_RECORDS } from './limits.ts';

/** Emits the number of records imported so far as progress events. */
async function build(
  file: string,
  directory: string,
  atLeast: StorePosition | undefined,
  restoredFor: FoundedCluster | undefined,
): Promise<LoadedFile> {
  const snapshot = readEtcdSnapshot(nodeDisk, file);
  try {
    const builder = new StoreBuilder(directory);
    try {
      const steps = loadStoreFile(snapshot, builder, {
        ...(atLeast && { atLeast }),
        ...(restoredFor && { restart: { position: restoredPosition(restoredFor), without: foreignBuckets } }),
      });
      for (;;) {
        parkIfAsked();
        const step = steps.next();
        if (step.done === true) {
          if (restoredFor !== undefined)
            settleRestoredStore(builder, restoredFor.members, step.value.revision, 0);
          await builder.finish();
          return step.value;
        }
        if (step.value % BUILD_PROGRESS_RECORDS === 0) emitTaskEvent(step.value);
      }
    } catch (error) {
      await builder.abandon();
      throw error;
    }
  } finally {
    snapshot.close();
  }
}

export type BuildTasks = { build: typeof build };
serveTasks({ build });
