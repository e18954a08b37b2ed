// Worker thread that builds a store from an external bbolt file. When it reports success, the store is complete and durable.
import { emitTaskEvent, nodeDisk, parkIfAsked, serveTasks } from '@quorate/host';
import {
  type LoadedFile,
  loadStoreFile,
  readEtcdSnapshot,
  StoreBuilder,
  type StorePosition,
} from '@quorate/storage';
import { BUILD_PROGRESS_RECORDS } from './limits.ts';

/** Emits the number of records imported so far as progress events. */
async function build(
  file: string,
  directory: string,
  atLeast: StorePosition | undefined,
): Promise<LoadedFile> {
  const snapshot = readEtcdSnapshot(nodeDisk, file);
  try {
    const builder = new StoreBuilder(directory);
    try {
      const steps = loadStoreFile(snapshot, builder, atLeast === undefined ? {} : { atLeast });
      for (;;) {
        parkIfAsked();
        const step = steps.next();
        if (step.done === true) {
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
