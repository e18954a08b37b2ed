// Who a member without data used to be, and what its operator can do about it.
import { hex64 } from '@quorate/base';
import type { ClusterMember } from '../../contracts/cluster-member.ts';
import { sharesUrl } from '../../datadir/evidence/authority.ts';
import { lostHolderAdvice } from '../../datadir/evidence/lost-holder.ts';
import { replacementAdvice } from '../../state/membership/replacement.ts';
import { PATIENCE_MS } from '../limits.ts';
import {
  type Decision,
  exit,
  isRunning,
  isSelf,
  type Observation,
  ownUrlsOf,
  type Peer,
  type RunningPeer,
  withQuorum,
} from './observation.ts';

/** The name of members that were given none. It identifies nobody. */
const DEFAULT_NAME = 'default';
const MOUNT = 'Mount its volume if that is missing';

/** The members with this one's peer URL or, if it has moved, the only one with its name. */
export function formerIdentities(seen: Observation, members: readonly ClusterMember[]): ClusterMember[] {
  const { name } = seen;
  const atOwnUrl = members.filter(({ peerURLs }) => sharesUrl(peerURLs, ownUrlsOf(seen)));
  if (atOwnUrl.length > 0) return atOwnUrl;
  const namesakes = members.filter((member) => member.name === name);
  return namesakes.length === 1 && name !== DEFAULT_NAME ? namesakes : [];
}

/** Refuses the member `id`, which has lost its data. The steps of a replacement change the membership, so they need a quorum. */
export function refuseLostData(seen: Observation, via: RunningPeer, id: bigint, problem: string): Decision {
  if (!withQuorum(seen.peers).some(({ standing }) => standing.clusterId === via.standing.clusterId))
    return awaitQuorum(
      seen,
      `${problem}. ${MOUNT}. Its ${noQuorum(seen, via)}. Once it has a quorum, start this member again`,
    );
  const reason = `${problem}. ${replacementAdvice(id, `${MOUNT}; otherwise replace it`)}`;
  return { action: 'exit', reason, lostData: reason };
}

/** Peers that have just started may still elect a leader, or take the witness's record. */
function awaitQuorum(seen: Observation, lostData: string): Decision {
  if (seen.hasWaited === true) return { action: 'exit', reason: lostData, lostData };
  const reason = `this member has lost its data, and gives the others ${PATIENCE_MS / 1000} s to reach a quorum before it names the cure. ${MOUNT}`;
  return { action: 'wait', reason, lostData };
}

/** A refusal stands when the peer that caused it falls silent. Only another refusal, or a place that the peers confirm, replaces it. */
export function keepRefusal(seen: Observation, decision: Decision): Decision {
  const { lostData } = seen;
  const { action } = decision;
  if (lostData === undefined || action === 'take place' || action === 'exit' || 'lostData' in decision)
    return decision;
  // No quorum is coming if the peers are all empty by now, or would found a cluster with this member.
  const isDeserted = seen.peers.every((peer) => isSelf(seen, peer) || isEmpty(peer));
  return action === 'wait' && !isDeserted ? awaitQuorum(seen, lostData) : exit(lostData);
}

/** A recovered or restored member also waits while it starts. */
function isEmpty({ standing }: Peer): boolean {
  return standing.kind === 'waiting' && standing.recovery === undefined && standing.isRestored !== true;
}

export function noQuorum(seen: Observation, { urls, standing }: RunningPeer): string {
  const problem = `cluster ${hex64(standing.clusterId)} at ${urls} has no quorum`;
  // A recovery needs a survivor's files, and stopping a member that runs without them may destroy the last copy.
  const running = seen.peers
    .filter(isRunning)
    .filter((peer) => peer.standing.clusterId === standing.clusterId);
  if (running.every((peer) => peer.standing.sickCauses?.includes('files-lost')))
    return (
      `${problem}, and its running members have lost their files. They may hold the last copy, so save a snapshot of each now, with "etcdctl snapshot save --consistency s". ` +
      'Then start the other members; if their data is lost, restore the most up-to-date snapshot. "etcdctl doctor" compares the members'
    );
  const holder = formerIdentities(seen, standing.members).find(({ id }) => id === standing.waitsForHolder);
  if (holder !== undefined && seen.unusable === undefined)
    return `${problem}, and this member has no data. ${lostHolderAdvice(holder, `the member at ${urls}`)}`;
  return (
    `${problem}. Start its other members; ` +
    'if their data is lost, run "etcdutl recover" on the most up-to-date survivor. Given a --data-dir for each, it compares them'
  );
}
