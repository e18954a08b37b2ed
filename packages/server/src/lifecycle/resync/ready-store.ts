// Everything that a start does to the store before it is opened: verify it, resync it if it is damaged, finish an
// interrupted install or import, and upgrade its format.
import { StoreDamageError, storePlacement } from '@quorate/storage';
import { checkStoreCoversSnapshot, checkWalExists } from '../../datadir/check-store-position.ts';
import { type DataPaths, dataPaths } from '../../datadir/data-dir.ts';
import { rewriteIfNeeded, type VerifiedStore, verifyStore } from '../../datadir/verify-store.ts';
import { prepareStore, type StagedIndex } from '../../peer/snapshot-files/index.ts';
import { needsPreparation } from '../../peer/snapshot-files/prepare.ts';
import { damageOrder } from './damage-order.ts';
import { type ResyncOptions, resyncIfOrdered } from './resync.ts';
import { orderPath, writeOrder } from './resync-order.ts';

export interface ReadyStoreOptions extends Omit<ResyncOptions, 'step'> {
  /** Whether a damaged store is replaced by a copy from another member. */
  readonly resyncs: boolean;
  readonly defragThresholdBytes: number;
  readonly onProgress: (revisions: number) => void;
}

/**
 * @param received the index of a store that this process has just received and verified
 * @returns the key index of the store
 * @throws FatalError (rejects)
 */
export async function readyStore(
  options: ReadyStoreOptions,
  received: StagedIndex | undefined,
): Promise<StagedIndex> {
  const paths = dataPaths(options.dataDir, options.walDir);
  const placement = storePlacement(paths.backendDir);
  if (placement !== 'directory') {
    options.logger.warn(
      `the store directory is a ${placement}, but defragmentation and snapshots must replace it; link or mount its parent directory instead`,
      { path: paths.backendDir },
    );
  }
  const isResynced = await resyncIfOrdered(options);
  if (received !== undefined && !isResynced) {
    await prepareStore(options);
    return received;
  }
  if (needsPreparation(paths)) {
    // The preparation opens the present store, and may replace it.
    await verifyOrResync(options, paths, () => {});
    await prepareStore(options);
  }
  const store = await verifyOrResync(options, paths, (appliedIndex) =>
    checkStoreCoversSnapshot(options.disk, paths, appliedIndex),
  );
  await rewriteIfNeeded(paths.backendDir, store, options.defragThresholdBytes, options.logger);
  return store;
}

/** @param checkPosition may throw StoreDamageError */
async function verifyOrResync(
  options: ReadyStoreOptions,
  paths: DataPaths,
  checkPosition: (appliedIndex: number) => void,
): Promise<VerifiedStore> {
  const { disk, clock, logger } = options;
  const onProgress = (revisions: number): void => {
    logger.info('restoring key index', { revisions });
    options.onProgress(revisions);
  };
  try {
    const store = await verifyStore(paths, onProgress);
    checkWalExists(disk, paths, store.position.index);
    checkPosition(store.position.index);
    return store;
  } catch (error) {
    if (!(error instanceof StoreDamageError)) throw error;
    logger.error('the store is CORRUPT', { path: error.file, damage: error.detail });
    const order = options.resyncs ? damageOrder(disk, clock, paths) : undefined;
    if (order === undefined) throw error;
    writeOrder(orderPath(paths.memberDir), order);
    if (!(await resyncIfOrdered(options))) throw error;
    return verifyStore(paths, onProgress);
  }
}
