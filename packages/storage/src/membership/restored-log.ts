// The record and the log of a restored member: one addition for each member, all committed, and the snapshot that covers them.

import { type Disk, hex64, parentPath, utf8Bytes, utf8Text } from '@quorate/base';
import { ConfChange, ConfState, type Entry, WalMetadata } from '@quorate/proto';
import { Snapshotter } from '../snap/index.ts';
import { Wal, type WalOptions } from '../wal/index.ts';
import { type ClusterMember, encodeRaftAttributes } from './cluster-member.ts';
import { type FoundedCluster, foundingEntries } from './founding.ts';
import type { History } from './history.ts';
import { type StoredHistory, writeRecordFile } from './record-file.ts';

export interface RestoredCluster extends Pick<History, 'origin' | 'ancestors'> {
  readonly cluster: FoundedCluster;
  /** The saved v2 store, with the new members. */
  readonly v2: Uint8Array;
  readonly v2Source?: V2Source;
}

/**
 * `data` if the backup had v2 keys, users or roles, and otherwise its v2 index. The first entry records it, so that a member whose
 * `.snap` file was deleted knows whether anything is lost. It is one more field in the member's JSON, which other readers ignore.
 */
type V2Source = number | 'data';

/** Undefined after a restore by Go etcd or by Quorate 0.7 and earlier, and for a backup by Go etcd. */
export function v2SourceOf({ data }: Entry): V2Source | undefined {
  const found = /,"quorateV2":(\d+|"data")\}$/.exec(utf8Text(ConfChange.decode(data).context))?.[1];
  return found === undefined ? undefined : (JSON.parse(found) as V2Source);
}

function withV2Source(entry: Entry, source: V2Source): Entry {
  const change = ConfChange.decode(entry.data);
  const context = utf8Bytes(
    `${utf8Text(change.context).slice(0, -1)},"quorateV2":${JSON.stringify(source)}}`,
  );
  return { ...entry, data: ConfChange.encode({ ...change, context }) };
}

/** The members as the v2 store keeps them. */
export function v2MembersOf(members: readonly ClusterMember[]): [id: string, attributes: string][] {
  return members.map((member) => [hex64(member.id), encodeRaftAttributes(member)]);
}

/** The position of the last entry, which must also be the restored store's position. */
export function restoredPosition({ members }: FoundedCluster): { index: number; term: number } {
  return { index: members.length, term: 1 };
}

/** @throws DiskError, WalError */
export function writeRestoredLog(
  disk: Disk,
  { walDir, snapDir }: { readonly walDir: string; readonly snapDir: string },
  { cluster, v2, v2Source, origin, ancestors }: RestoredCluster,
  options: WalOptions,
): void {
  const { members, local, clusterId } = cluster;
  const { index, term } = restoredPosition(cluster);
  const history: StoredHistory = {
    memberId: local.id,
    clusterId,
    history: { kind: 'restored', origin, id: undefined, ancestors, beganMs: 0 },
    originIndex: index,
  };
  writeRecordFile(disk, parentPath(snapDir), { history });
  const mark = { index, term, confState: ConfState.create({ voters: members.map(({ id }) => id) }) };
  new Snapshotter(disk, snapDir).save({ data: v2, metadata: mark });
  const metadata = WalMetadata.encode(WalMetadata.create({ nodeID: local.id, clusterID: clusterId }));
  const entries = foundingEntries(members);
  if (v2Source !== undefined) entries[0] = withV2Source(entries[0] as Entry, v2Source);
  const wal = Wal.create(disk, walDir, metadata, options);
  try {
    wal.save({ term, vote: members[0]?.id ?? 0n, commit: index }, entries);
    wal.saveSnapshot(mark);
  } finally {
    wal.close();
  }
}
