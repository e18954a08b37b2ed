// A restore without --wal-dir writes its WAL to `member/wal`. If the member's --wal-dir is then empty, Go etcd founds the cluster of
// its flags on the restored store. Quorate gets the same result by moving the restored WAL there, if the restore named those members.
//
// An empty --wal-dir may also be a volume that is not mounted, with a copy of that WAL on which the member has already voted and
// acknowledged entries. The WAL is therefore moved only for a member that has never run.
import { assert, type Disk, DiskError, joinPath, makeDirectoryDurable, readWholeFile } from '@quorate/base';
import { writeFileDurably } from '@quorate/host';
import { Wal } from '@quorate/storage';
import { UnusableData } from '../contracts/healing.ts';
import type { Logger } from '../contracts/logger.ts';
import { parseInitialCluster } from '../state/membership/urls.ts';
import { type DataPaths, reportingDiskErrors } from './data-dir.ts';
import { expectOwnLog, type KnownStore, readEnd, unusedRestoredWal } from './foreign-log.ts';
import { updateRecord } from './record.ts';

/**
 * Makes sure that a WAL in --wal-dir is this store's, before a start opens it. A missing WAL is left to the inventory.
 * @param store undefined if it is not yet read
 * @throws FatalError
 */
export function claimWal(
  disk: Disk,
  paths: DataPaths,
  store: KnownStore | undefined,
  { logger, initialCluster }: { readonly logger: Logger; readonly initialCluster?: string },
): void {
  reportingDiskErrors(() => {
    const restoredDir = unusedRestoredWal(disk, paths, store);
    const fields = { 'restored-wal-dir': restoredDir, 'wal-dir': paths.walDir };
    if (Wal.exists(disk, paths.walDir)) {
      expectOwnLog(disk, paths, store);
      // A member cannot run on a damaged WAL, which may be the reason for the restore.
      if (restoredDir === undefined || readEnd(disk, paths.walDir) === undefined) return;
      logger.warn(
        'the restore ran without --wal-dir; assuming that --wal-dir holds a copy of its WAL',
        fields,
      );
      // Record that the member has run before it can vote. Otherwise only the WAL shows that, until a request is applied.
      updateRecord(disk, paths, { hasRun: true });
    } else if (restoredDir !== undefined) {
      if (initialCluster !== undefined) expectAllMembers(disk, paths, restoredDir, initialCluster);
      try {
        moveSegment(disk, restoredDir, paths.walDir);
        logger.warn('the restore ran without --wal-dir; moved its WAL there', fields);
      } catch (error) {
        if (!(error instanceof DiskError)) throw error;
        logger.warn('cannot move the restored WAL to --wal-dir', { ...fields, error: error.message });
      }
    }
  });
}

/**
 * A restore that omitted --initial-cluster too makes each member a cluster of its own, and they would all serve.
 * @param initialCluster empty with discovery, which may find other members
 * @throws UnusableData
 */
function expectAllMembers(disk: Disk, paths: DataPaths, restoredDir: string, initialCluster: string): void {
  // A restore writes one entry for each member.
  const restored = readEnd(disk, restoredDir)?.last.index ?? 0;
  if (initialCluster === '' ? restored > 1 : restored >= parseInitialCluster(initialCluster).size) return;
  throw new UnusableData(
    'damaged log',
    `there is no WAL in ${paths.walDir}, and the restore that wrote ${restoredDir} may lack members of this cluster: it named ${restored}. ` +
      'On each member, move the data directory away and restore it again with --wal-dir and the full --initial-cluster',
  );
}

/** Copies, because the directories may be on different disks. A crash leaves a whole WAL in one of them or in both. */
function moveSegment(disk: Disk, from: string, to: string): void {
  const [name, ...more] = disk.list(from).filter((one) => one.endsWith('.wal'));
  assert(name !== undefined && more.length === 0, 'a restore writes one segment');
  makeDirectoryDurable(disk, to);
  writeFileDurably(disk, joinPath(to, name), [readWholeFile(disk, joinPath(from, name))], {
    temporary: joinPath(to, '0.tmp'),
  });
  disk.remove(joinPath(from, name));
  disk.syncDirectory(from);
}
