// The thread that makes a store out of a file that came from elsewhere. When it reports success the store is complete
// and on stable storage.
import { emitTaskEvent, nodeDisk, parkIfAsked, serveTasks } from '@quorate/base';
import {
  type LoadedFile,
  loadStoreFile,
  readEtcdSnapshot,
  StoreBuilder,
  type StorePosition,
} from '@quorate/storage';
import { BUILD_PROGRESS_RECORDS } from './limits.ts';

/** Its events are the number of records so far. */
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
