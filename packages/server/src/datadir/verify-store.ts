// The pass over the store at every start. It verifies each page and record before LMDB maps the file, and builds the key
// index from the same read.
import { statSync } from 'node:fs';
import { systemRandom } from '@quorate/base';
import {
  clearDefragmentation,
  currentStoreFormat,
  IndexBuilder,
  rewriteStore,
  StoreDamageError,
  StoreRecords,
  type StoreScan,
  storeFilePath,
} from '@quorate/storage';
import type { Logger } from '../contracts/logger.ts';
import type { DataPaths } from './data-dir.ts';
import { type StoreFacts, scanFacts } from './store-facts.ts';

export interface VerifiedStore extends StoreScan, StoreFacts {
  readonly index: IndexBuilder;
  readonly fileBytes: number;
}

/** @throws StoreDamageError, StoreFormatError (rejects) */
export async function verifyStore(
  paths: DataPaths,
  onProgress: (revisions: number) => void,
): Promise<VerifiedStore> {
  clearDefragmentation(paths.backendDir);
  const file = storeFilePath(paths.backendDir);
  const fileBytes = statSync(file, { throwIfNoEntry: false })?.size;
  const index = new IndexBuilder(systemRandom);
  const records: StoreRecords = new StoreRecords((portion) => {
    index.add(portion);
    records.reuse(portion);
    onProgress(index.revisions);
  });
  return { ...(await scanFacts(file, records)), index, fileBytes: fileBytes ?? 0 };
}

/**
 * Rewrites the store to repair its free list, to upgrade its format, or to free at least `defragThresholdBytes`
 * (0: never). Only the repair has to succeed.
 * @throws StoreDamageError (rejects)
 */
export async function rewriteIfNeeded(
  directory: string,
  store: VerifiedStore,
  defragThresholdBytes: number,
  logger: Logger,
): Promise<void> {
  const { format, fileBytes, bytesInUse, freeListDamage } = store;
  const path = storeFilePath(directory);
  const fields = { path, 'current-db-size-bytes': fileBytes, 'current-db-size-in-use-bytes': bytesInUse };
  if (freeListDamage !== undefined) logger.warn('repairing the store', { ...fields, damage: freeListDamage });
  else if (format < currentStoreFormat)
    logger.info('upgrading the store format', { ...fields, from: format, to: currentStoreFormat });
  else if (defragThresholdBytes <= 0) return;
  else if (fileBytes - bytesInUse >= defragThresholdBytes) logger.info('defragmenting', fields);
  else {
    logger.info('Skipping defragmentation', {
      ...fields,
      'bootstrap-defrag-threshold-bytes': defragThresholdBytes,
    });
    return;
  }
  try {
    await rewriteStore(directory, store);
    logger.info('finished rewriting the store', { path, 'current-db-size-bytes': statSync(path).size });
  } catch (cause) {
    const error = (cause as Error).message;
    if (freeListDamage !== undefined)
      throw new StoreDamageError(path, `${freeListDamage}; this repair failed: ${error}`);
    logger.warn('failed to rewrite the store; using it as it is until the next start', {
      path,
      format,
      error,
    });
  }
}
