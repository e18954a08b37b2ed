// The paths of a member's files, in etcd's layout.

import {
  type Disk,
  DiskError,
  type DiskLock,
  FatalError,
  joinPath,
  makeDirectoryDurable,
  parentPath,
} from '@quorate/base';
import { namedPath } from '@quorate/host';
import { Wal } from '@quorate/storage';

export interface DataPaths {
  readonly dataDir: string;
  readonly memberDir: string;
  readonly walDir: string;
  readonly snapDir: string;
  /** The key-value store: a directory of its own beside the snapshots. */
  readonly backendDir: string;
  /** Where Go etcd keeps its key-value store. */
  readonly boltPath: string;
}

export function dataPaths(dataDir: string, walDir: string | undefined): DataPaths {
  const memberDir = joinPath(dataDir, 'member');
  const snapDir = joinPath(memberDir, 'snap');
  return {
    dataDir,
    memberDir,
    walDir: walDir === undefined || walDir === '' ? joinPath(memberDir, 'wal') : walDir,
    snapDir,
    backendDir: joinPath(snapDir, 'db.lmdb'),
    boltPath: joinPath(snapDir, 'db'),
  };
}

export function hasSeparateWal({ memberDir, walDir }: DataPaths): boolean {
  return namedPath(walDir) !== namedPath(joinPath(memberDir, 'wal'));
}

/** Whether there is anything to restart from. Only a start can tell whether it is usable. A record alone is not data. */
export function hasData(disk: Disk, paths: DataPaths): boolean {
  return Wal.exists(disk, paths.walDir) || hasStore(disk, paths);
}

/** Whether a store or a `.snap` file is left, in any state. */
export function hasStore(disk: Disk, { snapDir }: DataPaths): boolean {
  return disk.stat(snapDir) !== undefined && disk.list(snapDir).some((name) => /^db|\.snap/.test(name));
}

/** Names, for a message, everything that must be moved away before the member counts as empty. */
export function describeMemberFiles(paths: DataPaths): string {
  return hasSeparateWal(paths) ? `${paths.memberDir} and the WAL files in ${paths.walDir}` : paths.memberDir;
}

/**
 * Creates the missing directories (0700) durably, because a WAL would be lost with a directory that a power failure removes.
 * @throws FatalError
 */
export function makeDataDirs(disk: Disk, paths: DataPaths): void {
  try {
    if (disk.stat(joinPath(paths.dataDir, 'proxy')) !== undefined) {
      throw new FatalError(
        `data directory ${paths.dataDir} belongs to a v2 proxy; a member needs one of its own`,
      );
    }
    makeDirectoryDurable(disk, paths.dataDir);
    makeDirectoryDurable(disk, paths.memberDir);
    makeDirectoryDurable(disk, paths.snapDir);
    makeDirectoryDurable(disk, parentPath(paths.walDir));
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    // Only paths that seemed to be missing are created, so EEXIST suggests a dangling symbolic link.
    const advice =
      error.code === 'EEXIST'
        ? '. If it is a symbolic link, check that the disk of its target is mounted'
        : error.code === 'EROFS'
          ? '. If it is on a volume, check that the volume is mounted and writable'
          : '';
    throw new FatalError(`cannot access data directory: ${error.message}${advice}`, { cause: error });
  }
}

/**
 * Creates the data directory and locks its store and snapshots, before a start repairs or replaces any of them.
 * The WAL's own lock does not cover these: two processes may be given different WAL directories.
 * @throws FatalError when another process uses the data directory or the WAL
 */
export function lockDataDir(disk: Disk, paths: DataPaths): DiskLock {
  makeDataDirs(disk, paths);
  try {
    // Go etcd locks only the WAL.
    if (disk.stat(paths.walDir) !== undefined) disk.lockDirectory(paths.walDir).release();
    return disk.lockDirectory(paths.snapDir);
  } catch (cause) {
    if (!(cause instanceof DiskError)) throw cause;
    const what = cause.code === 'ELOCKED' ? 'the data directory is in use' : 'cannot lock the data directory';
    throw new FatalError(`${what}: ${cause.message}`, { cause });
  }
}

/** @throws FatalError in place of a DiskError */
export function reportingDiskErrors<T>(work: () => T): T {
  try {
    return work();
  } catch (cause) {
    if (!(cause instanceof DiskError)) throw cause;
    throw new FatalError(`cannot access data directory: ${cause.message}`, { cause });
  }
}
