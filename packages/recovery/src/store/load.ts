/** Loads a snapshot file into a new store. */

import {
  type EtcdSnapshot,
  type LoadedFile,
  type LoadOptions,
  loadStoreFile,
  StoreBuilder,
} from '@quorate/storage';
import type { Observer } from '../observer.ts';

/**
 * Makes a store in `directory`, which must not exist. `adjust` may change it before it is finished.
 * @throws BboltError if the file is not an etcd database
 */
export async function loadStore(
  snapshot: EtcdSnapshot,
  directory: string,
  observer: Observer,
  options: LoadOptions & { readonly isScratch?: boolean } = {},
  adjust: (builder: StoreBuilder, loaded: LoadedFile) => void = () => {},
): Promise<LoadedFile> {
  const builder = new StoreBuilder(directory, undefined, options);
  const progress = observer.progress('Loading snapshot', 'records');
  try {
    const steps = loadStoreFile(snapshot, builder, options);
    let step = steps.next();
    for (; step.done !== true; step = steps.next()) progress.update(step.value);
    progress.clear();
    const loaded = step.value;
    if (loaded.foreignBuckets.length > 0) {
      observer.info('skipped unknown buckets', { buckets: loaded.foreignBuckets });
    }
    adjust(builder, loaded);
    await builder.finish();
    return loaded;
  } catch (error) {
    progress.clear();
    await builder.abandon();
    throw error;
  }
}
