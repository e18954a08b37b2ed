// The log of a member from its newest snapshot on, read without touching its files.
import type { Disk } from '@quorate/base';
import type { RaftSnapshot } from '@quorate/proto';
import { committedIndex, Wal, type WalContents } from '../wal/index.ts';
import type { WalReadOptions } from '../wal/read.ts';
import { findNewestSnapshot } from './find-snapshot.ts';

export interface MemberLog {
  /** The snapshot of the v2 store and the membership; undefined while the log still has its beginning. */
  readonly snapshot: RaftSnapshot | undefined;
  readonly contents: WalContents;
  /** Entries up to this one are committed. */
  readonly committed: number;
}

/** @throws WalError, DiskError */
export function readMemberLog(
  disk: Disk,
  walDirectory: string,
  snapDirectory: string,
  options?: WalReadOptions,
): MemberLog {
  const snapshots = Wal.validSnapshotEntries(disk, walDirectory);
  const snapshot =
    disk.stat(snapDirectory) !== undefined ? findNewestSnapshot(disk, snapDirectory, snapshots) : undefined;
  const { index = 0, term = 0, confState } = snapshot?.metadata ?? {};
  const contents = Wal.read(disk, walDirectory, { index, term }, options);
  return { snapshot, contents, committed: committedIndex(contents, confState) };
}
