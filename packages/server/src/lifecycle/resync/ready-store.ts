// Everything that a start does to the store before it is opened: verify it, resync it if it is damaged, finish an
// interrupted install or import, and upgrade its format.

import { assert } from '@quorate/base';
import { StoreDamageError, snapFileIndex, storeFilePath, storePlacement, Wal } from '@quorate/storage';
import { type DataPaths, dataPaths, hasData } from '../../datadir/data-dir.ts';
import { expectNoLoss, takeInventory } from '../../datadir/inventory.ts';
import { updateRecord } from '../../datadir/record.ts';
import { expectNoRecovery } from '../../datadir/refusal.ts';
import { claimWal } from '../../datadir/restored-wal.ts';
import { rewriteIfNeeded, type VerifiedStore, verifyStore } from '../../datadir/verify-store.ts';
import { prepareStore, type StagedIndex } from '../../peer/snapshot-files/index.ts';
import { needsPreparation } from '../../peer/snapshot-files/prepare.ts';
import { damageOrder } from './damage-order.ts';
import { type ResyncOptions, resyncIfOrdered } from './resync.ts';

export interface ReadyStoreOptions extends Omit<ResyncOptions, 'step'> {
  /** Whether a damaged store is replaced by a copy from another member. */
  readonly resyncs: boolean;
  /** See `MemberOrigin`. Such a member needs a new identity, not a resync. */
  readonly lacksStore: boolean;
  readonly initialCluster?: string;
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
  expectNoRecovery(options.disk, paths);
  const placement = storePlacement(paths.backendDir);
  if (placement !== 'directory') {
    options.logger.warn(
      `the store directory is a ${placement}, but defragmentation and snapshots must replace it; link or mount its parent directory instead`,
      { path: paths.backendDir },
    );
  }
  const isResynced = hasData(options.disk, paths) && (await resyncIfOrdered(options));
  if (received !== undefined && !isResynced) {
    await prepareStore(options);
    return received;
  }
  if (needsPreparation(paths)) {
    // The preparation opens the present store, and may replace it.
    await verifyOrResync(options, paths, () => false);
    await prepareStore(options);
  }
  const store = await verifyOrResync(
    options,
    paths,
    (applied) =>
      (applied === 0 && !options.lacksStore) ||
      options.disk.list(paths.snapDir).some((name) => snapFileIndex(name) > applied),
  );
  await rewriteIfNeeded(paths.backendDir, store, options.defragThresholdBytes, options.logger);
  return store;
}

/** @param mayLag whether the store may need a resync. If not, the verdict waits until the WAL is open, which saves reading it twice. */
async function verifyOrResync(
  options: ReadyStoreOptions,
  paths: DataPaths,
  mayLag: (appliedIndex: number) => boolean,
): Promise<VerifiedStore> {
  const { disk, clock, logger } = options;
  const onProgress = (revisions: number): void => {
    logger.info('restoring key index', { revisions });
    options.onProgress(revisions);
  };
  const store = await verifyStore(paths, onProgress).catch((error: unknown) => {
    if (error instanceof StoreDamageError) return error;
    throw error;
  });
  const isDamaged = store instanceof StoreDamageError;
  if (!isDamaged) {
    // Opening another store's WAL would set this store's `.snap` file aside.
    claimWal(disk, paths, store, options);
    if (Wal.exists(disk, paths.walDir) && !mayLag(store.position.index)) return store;
  }
  const inventory = takeInventory(disk, paths, store);
  const { log, lostStore, continuesFromStore } = inventory;
  if (lostStore !== undefined) {
    logger.error('the store is CORRUPT', { path: storeFilePath(paths.backendDir), damage: lostStore.detail });
    const order = options.resyncs && log !== undefined ? damageOrder(clock, log) : undefined;
    if (order !== undefined) {
      updateRecord(disk, paths, { resync: order });
      if (await resyncIfOrdered(options)) return verifyStore(paths, onProgress);
    }
  }
  if (continuesFromStore !== true) expectNoLoss(inventory);
  assert(!isDamaged, 'a damaged store is a loss');
  return store;
}
