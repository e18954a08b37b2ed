// Whether a verified store and the WAL beside it belong together, as far as a start must know before it changes either.
import type { Disk } from '@quorate/base';
import {
  findNewestSnapshot,
  StoreDamageError,
  snapFileIndex,
  storeFilePath,
  Wal,
  WalError,
} from '@quorate/storage';
import { UnusableData } from '../contracts/healing.ts';
import type { DataPaths } from './data-dir.ts';

/** What to do about a member that has lost its WAL, or a part of it. */
export const LOST_WAL_ADVICE: string =
  'If other members have a quorum, replace this one: "etcdctl member remove", move its data directory away, ' +
  '"etcdctl member add", and start it with --initial-cluster-state existing. ' +
  'If it is the only member and has WAL files, run "etcdutl recover --data-dir DIR". ' +
  'Otherwise run "etcdutl snapshot restore" on a backup, or with --skip-hash-check on the store file';

/** A start would create a new WAL, and hide the real one if its disk is only unmounted. @throws FatalError */
export function checkWalExists(disk: Disk, paths: DataPaths, appliedIndex: number): void {
  if (appliedIndex === 0 || Wal.exists(disk, paths.walDir)) return;
  throw new UnusableData(
    'damaged log',
    `${storeFilePath(paths.backendDir)} holds data, but there is no WAL in ${paths.walDir}. ` +
      `Check --wal-dir, and that its disk is mounted. If the WAL is lost, this member cannot start. ${LOST_WAL_ADVICE}`,
  );
}

/** The WAL is replayed only from its newest snapshot, so the store must have reached that. @throws StoreDamageError */
export function checkStoreCoversSnapshot(disk: Disk, paths: DataPaths, appliedIndex: number): void {
  if (!disk.list(paths.snapDir).some((name) => snapFileIndex(name) > appliedIndex)) return;
  const snapshotIndex = newestRecordedSnapshot(disk, paths);
  if (appliedIndex >= snapshotIndex) return;
  const file = storeFilePath(paths.backendDir);
  throw new StoreDamageError(
    file,
    appliedIndex === 0
      ? 'the file is missing or empty'
      : `it has applied index ${appliedIndex}, but the WAL continues from the snapshot at index ${snapshotIndex}`,
  );
}

function newestRecordedSnapshot(disk: Disk, { walDir, snapDir }: DataPaths): number {
  try {
    return findNewestSnapshot(disk, snapDir, Wal.validSnapshotEntries(disk, walDir))?.metadata?.index ?? 0;
  } catch (error) {
    // Opening the WAL reports it, with advice.
    if (error instanceof WalError) return 0;
    throw error;
  }
}
