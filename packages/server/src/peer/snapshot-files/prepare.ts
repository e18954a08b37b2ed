// Before a member starts, imports the data of a Go etcd that ran in its directory, and finishes work that a crash interrupted.

import { existsSync } from 'node:fs';
import { dirname } from 'node:path';
import { type Disk, emptyBytes, FatalError, systemClock } from '@quorate/base';
import { nodeDisk, renameOrLinkDirectory, renameSync, rmSync } from '@quorate/host';
import type { Snapshot } from '@quorate/raft';
import {
  LmdbBackend,
  readEtcdSnapshot,
  readPosition,
  Snapshotter,
  storageVersionKey,
  v2SourceOf,
  Wal,
} from '@quorate/storage';
import { V2Store } from '@quorate/v2store';
import type { Logger } from '../../contracts/logger.ts';
import { type DataPaths, dataPaths } from '../../datadir/data-dir.ts';
import { unusedWalDir } from '../../datadir/foreign-log.ts';
import { restoredSnapshot } from '../../datadir/restored-snapshot.ts';
import { claimWal } from '../../datadir/restored-wal.ts';
import { Cluster } from '../../state/membership/cluster.ts';
import { EXPORT_MARKER_SUFFIX } from './downgrade-export.ts';
import {
  hasUnfinishedInstall,
  type InstallHooks,
  recoverStore,
  stagedPath,
  stageSnapshot,
  storedPosition,
  switchStore,
} from './install.ts';

export interface PrepareOptions extends InstallHooks {
  readonly dataDir: string;
  readonly walDir?: string;
  readonly initialCluster?: string;
  /** Must be the real disk, because the store is LMDB, which a simulated disk cannot hold. */
  readonly disk: Disk;
  readonly logger: Logger;
}

/** The suffix of a Go etcd database after it has been imported. */
export const BACKUP_SUFFIX = '.go-etcd-backup';

/** The suffix of a Quorate store that is moved aside because Go etcd has run in the directory since. */
export const ASIDE_SUFFIX = '.before-import';

/**
 * Prepares the data directory for a Quorate member. In the normal case it returns immediately. If the process crashes partway,
 * the next call completes the work.
 *
 * @throws FatalError (rejects) if the directory has data that cannot be used
 */
export async function prepareStore(options: PrepareOptions): Promise<void> {
  const paths = dataPaths(options.dataDir, options.walDir);
  if (!needsPreparation(paths)) return;
  const release = lock(options.disk, paths);
  try {
    // Deal with a Go etcd database first, because it may be newer than the store.
    if (existsSync(paths.boltPath)) await importDatabase(paths, options);
    rmSync(paths.boltPath + EXPORT_MARKER_SUFFIX, { force: true });
    const { index = 0, term = 0 } = newestSnapshot(options.disk, paths)?.metadata ?? {};
    await recoverStore(paths.backendDir, { index, term }, options.logger, options);
  } catch (cause) {
    if (cause instanceof FatalError) throw cause;
    throw new FatalError(`cannot prepare the key-value store: ${(cause as Error).message}`, { cause });
  } finally {
    release();
  }
}

/** Whether `prepareStore` has anything to do. */
export function needsPreparation(paths: DataPaths): boolean {
  return existsSync(paths.boltPath) || hasUnfinishedInstall(paths.backendDir);
}

/** Excludes other processes: both Quorate and Go etcd lock the WAL. */
function lock(disk: Disk, paths: DataPaths): () => void {
  if (!existsSync(paths.walDir)) return () => {};
  try {
    const held = disk.lockDirectory(paths.walDir);
    return () => held.release();
  } catch (cause) {
    throw new FatalError(`the data directory is in use: ${(cause as Error).message}`, { cause });
  }
}

/** The newest intact snapshot that the WAL records. */
function newestSnapshot(disk: Disk, paths: DataPaths): Snapshot | undefined {
  if (!Wal.exists(disk, paths.walDir)) return undefined;
  return new Snapshotter(disk, paths.snapDir).loadNewest(Wal.validSnapshotEntries(disk, paths.walDir));
}

async function importDatabase(paths: DataPaths, options: PrepareOptions): Promise<void> {
  const { disk, logger } = options;
  const { boltPath, backendDir } = paths;
  const store = await storedPosition(backendDir);
  // If the database is ahead of the store, Go etcd has run here since the store was last written.
  const behind = store === undefined ? -1 : store.index - databaseIndex(boltPath, disk);
  if (behind >= 0 && existsSync(boltPath + EXPORT_MARKER_SUFFIX)) {
    // The file is a downgrade export that Go etcd never wrote to. Delete it, so that
    // it does not replace the backup of an earlier import.
    rmSync(boltPath);
    disk.syncDirectory(paths.snapDir);
    return;
  }
  if (behind > 0 && existsSync(boltPath + BACKUP_SUFFIX)) {
    // This is not the imported database, but a new one from a Go etcd that was started on Quorate's data. Keep the backup.
    logger.warn('removing a Go etcd database that is behind the key-value store', { path: boltPath });
    rmSync(boltPath);
    return;
  }
  if (behind >= 0) {
    // An import was interrupted after it had installed the store.
    backUp(boltPath, options);
    return;
  }
  if (unusedWalDir(disk, paths) === undefined) expectWal(disk, paths);
  logger.info('importing the Go etcd database', {
    path: boltPath,
    'size-bytes': disk.stat(boltPath)?.size,
  });
  try {
    const loaded = await stageSnapshot(boltPath, backendDir, {
      ...options,
      onProgress: (records) => logger.info('importing the Go etcd database', { records }),
    });
    if (loaded.foreignBuckets.length > 0) {
      logger.warn('skipped unknown buckets', { buckets: loaded.foreignBuckets });
    }
    claimWal(disk, paths, { position: loaded.position, removed: [] }, options);
    expectWal(disk, paths);
    if (hasNoV2Api(boltPath, disk)) supplyMissingSnapFile(disk, paths);
    else supplyRestoredSnapFile(disk, paths);
    const snapshot = newestSnapshot(disk, paths);
    if (snapshot?.metadata.index === loaded.position.index && snapshot.data.length > 0) {
      await takeMembersOf(snapshot, stagedPath(backendDir));
    }
    setAside(backendDir, logger);
    switchStore(backendDir, options);
    logger.info('imported the Go etcd database', {
      records: loaded.records,
      revision: loaded.revision,
      'applied-index': loaded.position.index,
      backup: boltPath + BACKUP_SUFFIX,
    });
  } catch (cause) {
    throw new FatalError(`cannot import ${boltPath}: ${(cause as Error).message}`, { cause });
  }
  backUp(boltPath, options);
}

function expectWal(disk: Disk, { boltPath, walDir }: DataPaths): void {
  if (Wal.exists(disk, walDir)) return;
  throw new FatalError(
    `${boltPath} is a Go etcd database, but its WAL is not in ${walDir}: set --wal-dir, or if it is a snapshot, run "etcdutl snapshot restore" on it; remove it if it is not needed`,
  );
}

/**
 * A database restored by `etcdctl snapshot restore` of Go etcd 3.4 still lists the members of the snapshot's cluster. The new
 * members are only in the v2 store, which is where etcd 3.4 reads them. This copies them into the backend.
 */
async function takeMembersOf(snapshot: Snapshot, storeDirectory: string): Promise<void> {
  const v2 = new V2Store();
  v2.recover(snapshot.data);
  const failures: Error[] = [];
  const backend = new LmdbBackend({
    directory: storeDirectory,
    clock: systemClock,
    onError: (error) => failures.push(error),
  });
  const cluster = new Cluster({ localId: 0n, clusterId: 0n, v2, backend });
  cluster.recover();
  cluster.replaceStoredMembers();
  await backend.close();
  if (failures[0] !== undefined) throw failures[0];
}

/** etcd 3.6 introduced the storage version and removed the v2 API. */
function hasNoV2Api(path: string, disk: Disk): boolean {
  const file = readEtcdSnapshot(disk, path);
  try {
    return file.get('meta', storageVersionKey) !== undefined;
  } finally {
    file.close();
  }
}

/**
 * etcd 3.8 records its snapshots only in the WAL. The file written here has no v2 data, which startup then rebuilds. For an etcd
 * with a v2 API, doing this would hide the loss of its v2 keys.
 */
function supplyMissingSnapFile(disk: Disk, paths: DataPaths): void {
  const { index = 0, term = 0, confState } = Wal.validSnapshotEntries(disk, paths.walDir).at(-1) ?? {};
  if (confState === undefined || index <= (newestSnapshot(disk, paths)?.metadata.index ?? 0)) return;
  new Snapshotter(disk, paths.snapDir).save({ data: emptyBytes, metadata: { index, term, confState } });
}

/**
 * Writes the missing .snap file of a cluster that Go etcd restored, which has no v2 data. A restore
 * is recognized by its snapshot in term 1, in which no leader is elected.
 */
function supplyRestoredSnapFile(disk: Disk, paths: DataPaths): void {
  if (disk.list(paths.snapDir).some((name) => name.endsWith('.snap'))) return;
  const mark = Wal.validSnapshotEntries(disk, paths.walDir).at(-1);
  if (mark?.term !== 1) return;
  const entries = Wal.read(
    disk,
    paths.walDir,
    { index: 0, term: 0 },
    { ignoresTornTail: true },
  ).entries.slice(0, mark.index);
  if (entries[0] !== undefined && v2SourceOf(entries[0]) !== 'data')
    new Snapshotter(disk, paths.snapDir).save(restoredSnapshot(entries));
}

/** The index that a database of Go etcd has applied. */
export function databaseIndex(path: string, disk: Disk): number {
  const file = readEtcdSnapshot(disk, path);
  try {
    return readPosition((key) => file.get('meta', key)).index;
  } finally {
    file.close();
  }
}

/** Go etcd has run on this store's log since it was last written. Keep the store, in case that was a mistake. */
function setAside(backendDir: string, logger: Logger): void {
  if (!existsSync(backendDir)) return;
  const aside = backendDir + ASIDE_SUFFIX;
  logger.warn('the Go etcd database is newer than the key-value store; moving the store aside', {
    path: aside,
  });
  rmSync(aside, { recursive: true, force: true });
  renameOrLinkDirectory(nodeDisk, backendDir, aside);
}

/** Keeps the database under a name that Go etcd ignores, so that an operator can roll back. */
function backUp(boltPath: string, options: PrepareOptions): void {
  rmSync(boltPath + BACKUP_SUFFIX, { force: true });
  renameSync(boltPath, boltPath + BACKUP_SUFFIX);
  options.disk.syncDirectory(dirname(boltPath));
  options.step?.('backed-up');
}
