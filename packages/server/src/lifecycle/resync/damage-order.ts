// Finds the members to resync from when the store, which lists them, is damaged: the snapshot and the WAL list them too.
import type { Clock, Disk } from '@quorate/base';
import { ConfChange, ConfChangeType, EntryType, WalMetadata } from '@quorate/proto';
import {
  findNewestSnapshot,
  type MemberLog,
  MemoryBackend,
  readMemberLog,
  Wal,
  WalError,
} from '@quorate/storage';
import { V2Store } from '@quorate/v2store';
import type { DataPaths } from '../../datadir/data-dir.ts';
import { isAboutPosition } from '../../datadir/read-log.ts';
import { Cluster } from '../../state/membership/cluster.ts';
import { parseMemberContext } from '../../state/membership/cluster-member.ts';
import type { ResyncOrder } from './resync-order.ts';

/** Undefined if the member is alone. @throws WalError */
export function damageOrder(disk: Disk, clock: Clock, paths: DataPaths): ResyncOrder | undefined {
  if (!Wal.exists(disk, paths.walDir)) return undefined;
  const { contents, snapshot } = peekLog(disk, paths);
  const { nodeID: memberId, clusterID: clusterId } = WalMetadata.decode(contents.metadata);
  const v2 = new V2Store();
  if (snapshot !== undefined && snapshot.data.length > 0) v2.recover(snapshot.data);
  const backend = new MemoryBackend({ clock, onError: () => {} });
  const cluster = new Cluster({ localId: memberId, clusterId, v2, backend });
  cluster.recover();
  const peers = new Map(cluster.members().map(({ id, peerURLs }) => [id, peerURLs]));
  for (const entry of contents.entries) {
    if (entry.type !== EntryType.EntryConfChange) continue;
    const { type, nodeID, context } = ConfChange.decode(entry.data);
    if (type === ConfChangeType.ConfChangeRemoveNode) peers.delete(nodeID);
    else {
      // An update may have been rejected, so the earlier URLs stay as candidates.
      const { peerURLs } = parseMemberContext(Buffer.from(context).toString()).member;
      peers.set(nodeID, [...new Set([...peerURLs, ...(peers.get(nodeID) ?? [])])]);
    }
  }
  peers.delete(memberId);
  const others = [...peers].map(([id, urls]) => ({ id, urls, isSource: true }));
  return others.length === 0 ? undefined : { memberId, clusterId, others, isDamaged: true };
}

/** Opening the WAL would erase the entries after a zeroed sector, which the repair of a single member needs. */
function peekLog(disk: Disk, { walDir, snapDir }: DataPaths): Pick<MemberLog, 'snapshot' | 'contents'> {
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
