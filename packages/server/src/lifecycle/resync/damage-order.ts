// Finds the members to resync from when the store, which lists them, is damaged: the snapshot and the WAL list them too.
import type { Clock } from '@quorate/base';
import { ConfChange, ConfChangeType, EntryType, WalMetadata } from '@quorate/proto';
import { MemoryBackend } from '@quorate/storage';
import { V2Store } from '@quorate/v2store';
import type { HeldLog } from '../../datadir/read-log.ts';
import type { ResyncOrder } from '../../datadir/record-fields.ts';
import { Cluster } from '../../state/membership/cluster.ts';
import { parseMemberContext } from '../../state/membership/cluster-member.ts';

/** Undefined if the member is alone. */
export function damageOrder(clock: Clock, { contents, snapshot }: HeldLog): ResyncOrder | undefined {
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
