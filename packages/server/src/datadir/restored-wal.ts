// A restore without --wal-dir writes its WAL to `member/wal`. If the member's --wal-dir is then empty, Go etcd founds the cluster of
// its flags on the restored store. Quorate gets the same result by moving the restored WAL there.
//
// An empty --wal-dir may also be a volume that is not mounted, with a copy of that WAL on which the member has already voted and
// acknowledged entries. The WAL is therefore moved only for a member that has never run.
import { assert, type Disk, DiskError, joinPath, makeDirectoryDurable, readWholeFile } from '@quorate/base';
import { writeFileDurably } from '@quorate/host';
import { Wal } from '@quorate/storage';
import type { Logger } from '../contracts/logger.ts';
import { type DataPaths, reportingDiskErrors } from './data-dir.ts';
import { expectOwnLog, type KnownStore, unusedRestoredWal } from './foreign-log.ts';
import { sideFile } from './side-files.ts';

/**
 * Makes sure that a WAL in --wal-dir is this store's, before a start opens it. A missing WAL is left to the inventory.
 * @param store undefined if it is not yet read
 * @throws FatalError
 */
export function claimWal(disk: Disk, paths: DataPaths, store: KnownStore | undefined, logger: Logger): void {
  reportingDiskErrors(() => {
    const restoredDir = unusedRestoredWal(disk, paths, store);
    const fields = { 'restored-wal-dir': restoredDir, 'wal-dir': paths.walDir };
    if (Wal.exists(disk, paths.walDir)) {
      expectOwnLog(disk, paths, store);
      if (restoredDir === undefined) return;
      logger.warn(
        'the restore ran without --wal-dir; assuming that --wal-dir holds a copy of its WAL',
        fields,
      );
      // Record that the member has run before it can vote. Otherwise only the WAL shows that, until a request is applied.
      sideFile(disk, paths, 'terms').write('');
    } else if (restoredDir !== undefined) {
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
