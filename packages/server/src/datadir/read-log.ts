// Finds the snapshot to start from and reads the log after it, in one pass if possible.
import type { Disk } from '@quorate/base';
import type { Snapshot } from '@quorate/raft';
import {
  findNewestSnapshot,
  readMemberLog,
  type Snapshotter,
  Wal,
  type WalContents,
  WalError,
  type WalOptions,
} from '@quorate/storage';
import type { DataPaths } from './data-dir.ts';

/** A log, and the newest snapshot that it records. */
export interface HeldLog {
  readonly contents: WalContents;
  readonly snapshot: Snapshot | undefined;
}

export interface ReadLog extends HeldLog {
  readonly wal: Wal;
}

/**
 * The newest snapshot file is nearly always recorded in the log, so it is tried first, and only the segments from it on are read.
 * Otherwise the whole log is read to find the recorded snapshots.
 * @param appliedIndex the store's applied index, if known
 * @throws WalError
 */
export function readLog(
  disk: Disk,
  directory: string,
  snapshotter: Snapshotter,
  options: WalOptions,
  appliedIndex = 0,
): ReadLog {
  const newest = snapshotter.loadNewest();
  if (newest === undefined) return readFrom(disk, directory, undefined, options);
  try {
    const read = readFrom(disk, directory, newest, options);
    // A snapshot beyond the log's commit index cannot be trusted.
    if (read.contents.hardState.commit >= newest.metadata.index) return read;
    read.wal.close();
  } catch (error) {
    if (!(error instanceof WalError) || !isAboutPosition(error)) throw error;
  }
  const snapshots = Wal.validSnapshotEntries(disk, directory);
  const known = snapshotter.loadNewest(snapshots);
  const read = readFrom(disk, directory, known, options);
  const knownIndex = known?.metadata.index ?? 0;
  // A log that ends before the store is truncated or another member's. The start fails, and the right log needs these files.
  if (knownIndex + read.contents.entries.length >= appliedIndex) snapshotter.setAsideAfter(knownIndex);
  return read;
}

/** Reads what `readLog` would, and changes nothing. Opening the WAL would erase the entries after a zeroed sector, which a repair needs. */
export function peekLog(disk: Disk, { walDir, snapDir }: DataPaths): HeldLog {
  const options = { ignoresTornTail: true };
  // As at a start, damage in the segments before the newest snapshot does not matter.
  const snapshot = findNewestSnapshot(disk, snapDir);
  const from = snapshot?.metadata ?? { index: 0, term: 0 };
  try {
    const contents = Wal.read(disk, walDir, from, options);
    if (contents.hardState.commit >= from.index) return { snapshot, contents };
  } catch (error) {
    if (!(error instanceof WalError) || !isAboutPosition(error)) throw error;
  }
  return readMemberLog(disk, walDir, snapDir, options);
}

function readFrom(
  disk: Disk,
  directory: string,
  snapshot: Snapshot | undefined,
  options: WalOptions,
): ReadLog {
  const from = { index: snapshot?.metadata.index ?? 0, term: snapshot?.metadata.term ?? 0 };
  return { ...Wal.openAndRead(disk, directory, from, options), snapshot };
}

/** Whether the error means that the log is intact, but does not contain the requested position. */
export function isAboutPosition({ code }: WalError): boolean {
  return (
    code === 'SNAPSHOT_NOT_FOUND' ||
    code === 'SNAPSHOT_MISMATCH' ||
    code === 'SLICE_OUT_OF_RANGE' ||
    code === 'NOT_FOUND'
  );
}
