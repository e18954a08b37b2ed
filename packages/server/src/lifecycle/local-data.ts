// What a member finds on its own disk, and how it sets unusable data aside.
import { type Disk, DiskError, FatalError, joinPath, makeDirectoryDurable } from '@quorate/base';
import { moveDirectory } from '@quorate/host';
import { StoreDamageError, storeFilePath, Wal, WalError } from '@quorate/storage';
import { UnusableData } from '../contracts/healing.ts';
import { type DataPaths, hasSeparateWal, hasStore } from '../datadir/data-dir.ts';
import { CORRUPT_SUFFIX } from '../peer/snapshot-files/install.ts';
import { WrongHistoryError } from '../state/membership/wrong-history.ts';

const list = (disk: Disk, path: string): string[] => (disk.stat(path) === undefined ? [] : disk.list(path));

/** Whether the data directory was emptied, or is not mounted, while --wal-dir may still hold the log. */
export function lacksStore(disk: Disk, paths: DataPaths): boolean {
  return hasSeparateWal(paths) && !hasStore(disk, paths);
}

/** Creates --wal-dir if it is absent. @throws FatalError if that fails, as on a mount point without its disk */
export function expectWalDirectory(disk: Disk, paths: DataPaths): void {
  try {
    if (hasSeparateWal(paths)) makeDirectoryDurable(disk, paths.walDir);
  } catch (cause) {
    if (!(cause instanceof DiskError)) throw cause;
    throw new FatalError(
      `the WAL directory ${paths.walDir} is missing and cannot be created, so its disk may not be mounted; nothing was changed. If the WAL is lost, create the empty directory, and this member replaces itself`,
      { cause },
    );
  }
}

/** Undefined for failures that a new identity would not fix, such as I/O errors or a port in use. */
export function asUnusable(error: unknown): UnusableData | undefined {
  if (error instanceof UnusableData) return error;
  if (!(error instanceof FatalError)) return undefined;
  if (error instanceof WrongHistoryError) {
    if (error.reason === 'lost-data') return new UnusableData('damaged log', error.message);
    if (error.reason === 'sibling') return new UnusableData('sibling', error.message);
    // Whether the others' history is a successor is checked before the data is set aside.
    const isBehind = error.reason === 'superseded' || error.reason === 'outvoted';
    return isBehind ? new UnusableData('superseded', error.message) : undefined;
  }
  if (error instanceof StoreDamageError) return new UnusableData('damaged store', error.message);
  const cause = error instanceof WalError ? error : error.cause;
  if (!(cause instanceof WalError) || ['DISK', 'POISONED', 'EXISTS'].includes(cause.code)) return undefined;
  return new UnusableData('damaged log', error.message);
}

/**
 * Renames the member's files. If that takes several steps, the WAL goes first, oldest segment first, so that what a crash leaves cannot start.
 * @returns the new name of the `member` directory
 * @throws FatalError
 */
export function setAside(disk: Disk, paths: DataPaths, wallMs: number): string {
  const { memberDir, walDir } = paths;
  const time = new Date(wallMs).toISOString().replace(/[-:]|\.\d+/g, '');
  try {
    let suffix = `set-aside-${time}`;
    const isTaken = (path: string): boolean => disk.stat(path) !== undefined;
    for (let n = 2; isTaken(`${memberDir}.${suffix}`) || isTaken(joinPath(walDir, suffix)); n++)
      suffix = `set-aside-${time}-${n}`;
    if (hasSeparateWal(paths) && Wal.exists(disk, walDir)) {
      // Move the segments one by one, because --wal-dir may be a mount point, and may hold other files.
      const target = joinPath(walDir, suffix);
      makeDirectoryDurable(disk, target);
      for (const name of disk.list(walDir).filter((one) => one.endsWith('.wal'))) {
        disk.rename(joinPath(walDir, name), joinPath(target, name));
        disk.syncDirectory(target);
        disk.syncDirectory(walDir);
      }
    }
    moveDirectory(disk, memberDir, `${memberDir}.${suffix}`, ['wal', 'snap']);
    return `${memberDir}.${suffix}`;
  } catch (cause) {
    if (!(cause instanceof DiskError)) throw cause;
    throw new FatalError(`cannot set the data in ${memberDir} aside: ${cause.message}`, { cause });
  }
}

/** A new member's first WAL segment and an empty store, with some slack. */
const MIN_ROOM_BYTES = 8 * 2 ** 20;

function sizeOf(disk: Disk, path: string): number {
  const found = disk.stat(path);
  if (found?.isDirectory !== true) return found?.size ?? 0;
  return disk.list(path).reduce((sum, name) => sum + sizeOf(disk, joinPath(path, name)), 0);
}

/**
 * Notices a WAL or a store that is absent now and appears later, as on a volume that is mounted late.
 * The files are `changing` until two looks find the same size, because somebody may still be copying them.
 * @returns a function that looks again. Both throw DiskError.
 */
export function watchAbsentFiles(disk: Disk, paths: DataPaths): () => 'none' | 'changing' | 'appeared' {
  const absent = [() => Wal.exists(disk, paths.walDir), () => hasStore(disk, paths)].filter(
    (exists) => !exists(),
  );
  let bytes: number | undefined;
  return () => {
    if (!absent.some((exists) => exists())) return 'none';
    const before = bytes;
    // --wal-dir may hold other directories, such as a lost+found that this user cannot read.
    bytes = [paths.walDir, paths.snapDir]
      .flatMap((path) =>
        list(disk, path).flatMap((name) => (/^db|\.(snap|wal)$/.test(name) ? joinPath(path, name) : [])),
      )
      .reduce((sum, path) => sum + sizeOf(disk, path), 0);
    return bytes === before ? 'appeared' : 'changing';
  };
}

/** The directories that earlier healings have left. @throws DiskError */
export function setAsideDirectories(disk: Disk, { dataDir }: DataPaths): string[] {
  return list(disk, dataDir).flatMap((name) =>
    name.startsWith('member.set-aside-') ? [joinPath(dataDir, name)] : [],
  );
}

/** The stores that earlier resyncs have left. @throws DiskError */
function setAsideStores(disk: Disk, { snapDir, backendDir }: DataPaths): string[] {
  const paths = list(disk, snapDir).map((name) => joinPath(snapDir, name));
  return paths.filter((path) => path.startsWith(backendDir + CORRUPT_SUFFIX));
}

/** Old data stays on the disk, so a second copy of the store and of its recent entries must fit. @throws FatalError, DiskError */
export function checkRoomBeside(disk: Disk, paths: DataPaths): void {
  const storeBytes = sizeOf(disk, storeFilePath(paths.backendDir));
  const walBytes = hasSeparateWal(paths) ? 0 : Math.min(storeBytes, sizeOf(disk, paths.walDir));
  const shortage = shortageOf(disk, paths, paths.memberDir, storeBytes + walBytes);
  if (shortage === undefined) return;
  const kept = [paths.memberDir, ...setAsideDirectories(disk, paths)];
  throw new FatalError(
    `${shortage} Enlarge the disk, or move ${kept.join(' or ')} to another one, and start this member again`,
  );
}

/**
 * Why a resync cannot put a new store beside the old one. Undefined if it can.
 * @param model a file that is about as large as the new store
 * @throws DiskError
 */
export function resyncShortage(disk: Disk, paths: DataPaths, model: string): string | undefined {
  const shortage = shortageOf(disk, paths, paths.backendDir, sizeOf(disk, model));
  const kept = [...setAsideStores(disk, paths), ...setAsideDirectories(disk, paths)];
  const move = kept.length > 0 ? `, or move ${kept.join(' or ')} to another one` : '';
  return shortage && `${shortage} Enlarge the disk${move}, and restart this member`;
}

function shortageOf(disk: Disk, paths: DataPaths, old: string, newBytes: number): string | undefined {
  const neededBytes = newBytes + MIN_ROOM_BYTES;
  const { freeBytes } = disk.space(paths.dataDir);
  if (freeBytes >= neededBytes) return undefined;
  return `there is no room to keep ${old} as set-aside data beside a new copy: that needs about ${neededBytes} bytes, and ${freeBytes} are free. Nothing was changed.`;
}
