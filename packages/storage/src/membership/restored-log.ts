// The history and the log of a restored member: one addition for each member, all committed, and the snapshot that stands for them.
import { type Disk, parentPath } from '@quorate/base';
import { ConfState, WalMetadata } from '@quorate/proto';
import { Snapshotter } from '../snap/index.ts';
import { Wal, type WalOptions } from '../wal/index.ts';
import { type FoundedCluster, foundingEntries } from './founding.ts';
import type { History } from './history.ts';
import { writeHistory } from './history-file.ts';

export interface RestoredCluster extends Pick<History, 'origin' | 'ancestors'> {
  readonly cluster: FoundedCluster;
  /** The saved v2 store, with the new members. */
  readonly v2: Uint8Array;
}

/** The last entry, at which the restored store must stand. */
export function restoredPosition({ members }: FoundedCluster): { index: number; term: number } {
  return { index: members.length, term: 1 };
}

/** @throws DiskError, WalError */
export function writeRestoredLog(
  disk: Disk,
  { walDir, snapDir }: { readonly walDir: string; readonly snapDir: string },
  { cluster, v2, origin, ancestors }: RestoredCluster,
  options: WalOptions,
): void {
  const { members, local, clusterId } = cluster;
  const { index, term } = restoredPosition(cluster);
  writeHistory(disk, parentPath(snapDir), {
    memberId: local.id,
    clusterId,
    history: { kind: 'restored', origin, id: undefined, ancestors, beganMs: 0 },
    originIndex: index,
  });
  const mark = { index, term, confState: ConfState.create({ voters: members.map(({ id }) => id) }) };
  new Snapshotter(disk, snapDir).save({ data: v2, metadata: mark });
  const metadata = WalMetadata.encode(WalMetadata.create({ nodeID: local.id, clusterID: clusterId }));
  const wal = Wal.create(disk, walDir, metadata, options);
  try {
    wal.save({ term, vote: members[0]?.id ?? 0n, commit: index }, foundingEntries(members));
    wal.saveSnapshot(mark);
  } finally {
    wal.close();
  }
}
