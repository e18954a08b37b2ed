// Finds the members to resync from when the store, which lists them, is damaged: the snapshot and the WAL list them too.
import type { Clock, Disk } from '@quorate/base';
import { ConfChange, ConfChangeType, EntryType, WalMetadata } from '@quorate/proto';
import { MemoryBackend, Snapshotter, Wal } from '@quorate/storage';
import { V2Store } from '@quorate/v2store';
import type { DataPaths } from '../../datadir/data-dir.ts';
import { readLog } from '../../datadir/read-log.ts';
import { Cluster } from '../../membership/cluster.ts';
import { parseMemberContext } from '../../membership/cluster-member.ts';
import type { ResyncOrder } from './resync-order.ts';

/** Undefined if the member is alone. @throws WalError */
export function damageOrder(disk: Disk, clock: Clock, paths: DataPaths): ResyncOrder | undefined {
  if (!Wal.exists(disk, paths.walDir)) return undefined;
  const { wal, contents, snapshot } = readLog(disk, paths.walDir, new Snapshotter(disk, paths.snapDir), {
    clock,
  });
  wal.close();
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
