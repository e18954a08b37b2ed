// Asks the peers of a member without its files whether they have its writes, and derives its `RestartVerdict`.
import { foundCluster } from '@quorate/storage';
import type { ServerConfig } from '../../config/index.ts';
import type { ClusterMember } from '../../contracts/cluster-member.ts';
import type { MemberStanding, Standing } from '../../contracts/healing.ts';
import type { MemberApi } from '../../contracts/member-api.ts';
import type { LogPosition } from '../../contracts/peer-report.ts';
import { sharesUrl } from '../../datadir/evidence/authority.ts';
import { hasWritesOf, type RestartVerdict } from '../../datadir/evidence/restart-verdict.ts';
import { pointFor } from '../../datadir/evidence/unrecovered-writes.ts';
import { votersOf } from '../working-voters.ts';
import { listedIn } from './membership-warning.ts';

export interface CopySearch {
  readonly member: Pick<MemberApi, 'memberId' | 'clusterId' | 'membership' | 'agreement'>;
  readonly config: Pick<
    ServerConfig,
    | 'name'
    | 'initialCluster'
    | 'initialClusterToken'
    | 'initialClusterState'
    | 'selfHeal'
    | 'join'
    | 'discovery'
  >;
  ask(peerURLs: readonly string[]): Promise<Standing>;
}

interface Peer {
  readonly id: bigint;
  readonly urls: readonly string[];
  readonly standing: MemberStanding;
}

/** @param last the end of the member's log; undefined if it has closed its files, and so holds no copy */
export async function askForCopies(search: CopySearch, last?: LogPosition): Promise<RestartVerdict> {
  const { memberId, agreement } = search.member;
  const peers = await findPeers(search);
  const history = agreement.history();
  const holders = peers.filter(({ id, standing }) => {
    if (last === undefined) return standing.sickCauses?.includes('files-lost') !== true;
    // After a fork, the same history has other entries at the same positions.
    const isFork = agreement.isForeign(id) && pointFor(history?.id, standing.recoveryPoints) === undefined;
    return !isFork && hasWritesOf(history, last, standing);
  });
  // Go etcd does not report its log, but a quorum of voters has every committed entry.
  const goPeers = peers.filter(
    ({ standing }) => standing.committed === undefined && standing.members.some(({ id }) => id === memberId),
  );
  if (![...holders, ...goPeers].some((peer) => preventsFounding(search, peer))) return 'wait';
  const serving = [...holders, ...goPeers].filter(({ standing }) => standing.hasQuorum !== false);
  if (serving.some(({ standing }) => votersOf(standing, serving).hasQuorum)) return 'exit';
  return holders.length > 0 ? 'offer' : 'wait';
}

/** Whether a start on an empty directory would hear of this peer, or found no cluster anyway. */
function preventsFounding({ config, member }: CopySearch, { urls, standing }: Peer): boolean {
  const { name, initialClusterState, initialClusterToken, selfHeal, join, discovery } = config;
  const initial = listedIn(config.initialCluster);
  const foundsFromFlags =
    initialClusterState === 'new' && !join && discovery.kind === 'none' && initial.has(name);
  if (!foundsFromFlags || sharesUrl(urls, [...initial.values()].flat())) return true;
  // --self-heal listens first, but only to the cluster that its flags describe.
  const isDialled = standing.members.some(({ id }) => id === member.memberId);
  return (
    selfHeal !== undefined &&
    isDialled &&
    foundCluster(initial, initialClusterToken, name).clusterId === member.clusterId
  );
}

/** Also asks the members that the peers list now, because the cluster may have gone on without this member. */
async function findPeers({ member, ask }: CopySearch): Promise<Peer[]> {
  const survey = async (members: readonly ClusterMember[]): Promise<Peer[]> => {
    const responses = members.map(async ({ id, peerURLs: urls }) => {
      const standing = id === member.memberId ? undefined : await ask(urls);
      return standing?.kind === 'member' && standing.clusterId === member.clusterId
        ? [{ id, urls, standing }]
        : [];
    });
    return (await Promise.all(responses)).flat();
  };
  const known = member.membership.members();
  const peers = await survey(known);
  const added = peers
    .flatMap(({ standing }) => standing.members)
    .filter(({ peerURLs }) => !known.some((one) => sharesUrl(one.peerURLs, peerURLs)));
  return [...peers, ...(await survey([...new Map(added.map((one) => [one.id, one])).values()]))];
}
