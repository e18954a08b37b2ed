// Some restore scripts copy a snapshot to an empty member's `snap/db` and start it with --force-new-cluster. Go etcd then founds
// the cluster of --initial-cluster on that data. This does the same, as a restore.
import { FatalError, joinPath, systemClock } from '@quorate/base';
import { nodeDisk as disk, renameDurably } from '@quorate/host';
import {
  type FoundedCluster,
  lineageKey,
  parseLineage,
  readEtcdSnapshot,
  readV2Backup,
  restoredOrigin,
  v2MembersOf,
  Wal,
  writeRestoredLog,
} from '@quorate/storage';
import { restoreV2 } from '@quorate/v2store';
import type { ServerConfig } from '../../config/index.ts';
import type { Logger } from '../../contracts/logger.ts';
import { type DataPaths, dataPaths, lockDataDir, reportingDiskErrors } from '../../datadir/data-dir.ts';
import { discardRecord, readHistory } from '../../datadir/record.ts';
import { stagedPath, stageSnapshot } from '../../peer/snapshot-files/install.ts';
import { foundingOf } from './founding.ts';

const RESTORED_SUFFIX = '.restored';

/** @returns whether there was such a snapshot @throws FatalError (rejects) */
export async function restoreCopiedSnapshot(config: ServerConfig, logger: Logger): Promise<boolean> {
  const paths = dataPaths(config.dataDir, config.walDir);
  if (!config.forceNewCluster || config.initialClusterState !== 'new' || config.join !== undefined)
    return false;
  if (!reportingDiskErrors(() => isOnlySnapshot(paths))) return false;
  const cluster = await foundingOf({ ...config, clock: systemClock, logger });
  const lock = lockDataDir(disk, paths);
  try {
    if (!isOnlySnapshot(paths)) return false;
    await restore(paths, cluster, logger);
    return true;
  } catch (cause) {
    throw new FatalError(`cannot restore ${paths.boltPath}: ${(cause as Error).message}`, { cause });
  } finally {
    lock.release();
  }
}

function isOnlySnapshot({ boltPath, backendDir, memberDir, walDir, snapDir }: DataPaths): boolean {
  if (disk.stat(boltPath) === undefined || disk.stat(backendDir) !== undefined) return false;
  if (!Wal.exists(disk, walDir) && !disk.list(snapDir).some((name) => name.endsWith('.snap'))) return true;
  // A crash has interrupted `restore`. A history gets its ID before the member serves, so this log has no client's write.
  const history = readHistory(disk, memberDir)?.history;
  return (
    history?.kind === 'restored' &&
    history.id === undefined &&
    disk.stat(stagedPath(backendDir)) !== undefined
  );
}

/** The last rename completes the restore. The start then installs the staged store, as it does one that a leader has sent. */
async function restore(paths: DataPaths, cluster: FoundedCluster, logger: Logger): Promise<void> {
  const { boltPath, backendDir, walDir, snapDir } = paths;
  for (const directory of Wal.exists(disk, walDir) ? [walDir, snapDir] : [snapDir]) {
    for (const name of disk.list(directory))
      if (/\.(wal|snap)$/.test(name)) disk.remove(joinPath(directory, name));
    disk.syncDirectory(directory);
  }
  const loaded = await stageSnapshot(boltPath, backendDir, { restoredFor: cluster });
  discardRecord(disk, paths);
  const file = readEtcdSnapshot(disk, boltPath, { skipHash: true });
  try {
    const saved = readV2Backup(file);
    if (typeof saved === 'string') logger.warn(`the snapshot's v2 data is ${saved}, and was not restored`);
    const { data: v2, source: v2Source } = restoreV2(
      v2MembersOf(cluster.members),
      typeof saved === 'string' ? undefined : saved,
    );
    const ancestors = parseLineage(file.get('meta', lineageKey));
    const origin = restoredOrigin(ancestors, loaded, 0, v2);
    writeRestoredLog(disk, paths, { cluster, v2, v2Source, origin, ancestors }, { clock: systemClock });
  } finally {
    file.close();
  }
  renameDurably(disk, boltPath, boltPath + RESTORED_SUFFIX);
  logger.warn(
    '--force-new-cluster restored a snapshot that had no WAL; remove the flag before the next start',
    {
      path: boltPath + RESTORED_SUFFIX,
      revision: loaded.revision,
    },
  );
}
