// Who a member without data used to be, and what its operator can do about it.
import { hex64 } from '@quorate/base';
import type { ClusterMember } from '../../contracts/cluster-member.ts';
import { sharesUrl } from '../../datadir/evidence/authority.ts';
import { lostHolderAdvice } from '../../datadir/evidence/lost-holder.ts';
import { votersOf } from '../working-voters.ts';
import {
  AGAIN,
  type Decision,
  exit,
  isRunning,
  type Observation,
  ownUrlsOf,
  type RunningPeer,
  wait,
  withQuorum,
} from './observation.ts';

/** The name of members that were given none. It identifies nobody. */
const DEFAULT_NAME = 'default';

/** The members with this one's peer URL or, if it has moved, the only one with its name. */
export function formerIdentities(seen: Observation, members: readonly ClusterMember[]): ClusterMember[] {
  const { name } = seen;
  const atOwnUrl = members.filter(({ peerURLs }) => sharesUrl(peerURLs, ownUrlsOf(seen)));
  if (atOwnUrl.length > 0) return atOwnUrl;
  const namesakes = members.filter((member) => member.name === name);
  return namesakes.length === 1 && name !== DEFAULT_NAME ? namesakes : [];
}

/**
 * Refuses a member that has lost its data. The steps of a replacement change the membership, so they need a quorum.
 * @param reasonWith puts the lead before those steps
 */
export function refuseLostData(
  seen: Observation,
  via: RunningPeer,
  reasonWith: (lead: string) => string,
): Decision {
  const mount = 'Mount its volume if that is missing';
  // Members that have started together with this one have no leader yet, but need no help to elect one.
  const { canCommit, voters, working } = votersOf(via.standing, seen.peers);
  const isQuorate =
    canCommit || withQuorum(seen.peers).some(({ standing }) => standing.clusterId === via.standing.clusterId);
  if (isQuorate) return exit(reasonWith(`${mount}; otherwise replace it`));
  // Go etcd does not report a quorum, and the voters that the flags lack are asked from the second survey on.
  if (!seen.previous.some(isRunning)) return AGAIN;
  // The other member of a pair is about to serve alone, or to find that this one holds the record.
  const mayTakeRecord = seen.hasWitness && voters.length === 2 && working.length > 0;
  if (mayTakeRecord && via.standing.waitsForHolder === undefined && seen.hasWaited !== true)
    return wait(
      `this member has no data, and waits to see whether the member at ${via.urls} can serve alone with the witness. ${mount}`,
    );
  return exit(
    reasonWith(`${mount}. Its ${noQuorum(seen, via)}. Only once it has a quorum, replace this one`),
  );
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
