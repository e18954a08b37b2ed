// Founds a cluster: derives the member IDs, the cluster ID and the first log entries from the initial member list. Each founder
// does this by itself, in the server or in `etcdutl snapshot restore`, and all must get the same result.
import { FatalError, hex64, utf8Bytes } from '@quorate/base';
import { ConfChange, ConfChangeType, type Entry, EntryType } from '@quorate/proto';
import { type ClusterMember, computeClusterId, encodeMember, newMember } from './cluster-member.ts';

export interface FoundedCluster {
  readonly local: ClusterMember;
  readonly clusterId: bigint;
  /** All founders, ordered by id. */
  readonly members: readonly ClusterMember[];
}

/**
 * @param cluster validated peer URLs by member name
 * @throws FatalError when two members get the same id or the local one is missing
 */
export function foundCluster(
  cluster: ReadonlyMap<string, readonly string[]>,
  token: string,
  localName: string,
): FoundedCluster {
  const members: ClusterMember[] = [];
  for (const [name, peerURLs] of cluster) {
    const member = newMember(name, peerURLs, token);
    if (member.id === 0n) throw new FatalError('cannot use 0 as member id');
    if (members.some((other) => other.id === member.id)) {
      throw new FatalError(`member exists with identical ID ${hex64(member.id)} (${name})`);
    }
    members.push(member);
  }
  members.sort((a, b) => (a.id < b.id ? -1 : 1));
  const local = members.find((member) => member.name === localName);
  if (local === undefined) {
    throw new FatalError(`couldn't find local name "${localName}" in the initial cluster configuration`);
  }
  return { local, clusterId: computeClusterId(members.map((member) => member.id)), members };
}

/** The first log entries: one addition per founder, with the member as its context. */
export function foundingEntries(members: readonly ClusterMember[]): Entry[] {
  return members.map((member, at) => {
    const context = utf8Bytes(encodeMember(member));
    const change = ConfChange.create({ type: ConfChangeType.ConfChangeAddNode, nodeID: member.id, context });
    return { type: EntryType.EntryConfChange, term: 1, index: at + 1, data: ConfChange.encode(change) };
  });
}
