// Finds a vacancy: an unstarted member that an operator has added for this process with `member add`. The process takes that
// identity instead of replacing it, because a cluster that had one member has no quorum until the added member runs, and the
// operator's next command may name its ID.
import { compareHistories } from '@quorate/storage';
import type { ClusterMember } from '../../contracts/cluster-member.ts';
import { diagnosisOf } from '../../contracts/healing.ts';
import { hasStarted, sharesUrl } from '../../datadir/evidence/authority.ts';
import { objectionTo } from '../../datadir/evidence/gate.ts';
import { type Decision, type Observation, ownUrlsOf, type RunningPeer, settingAside } from './observation.ts';

const OLD_DATA =
  'The cluster has added a place for this member, and has no quorum until it is taken. To take it, stop this member, move its old data aside, and start it again';

/** The member at this process's peer URL, if it has never started. @param via the peer whose list is read */
export function vacancyIn(seen: Observation, via: RunningPeer): ClusterMember | undefined {
  const { members } = via.standing;
  const place = members.find(({ peerURLs }) => sharesUrl(peerURLs, ownUrlsOf(seen)));
  // An unstarted member with a name is a founder, not a vacancy. Nor is there a vacancy if no member has started: such a list is
  // that of a restored cluster that has had no quorum yet.
  if (place === undefined || place.name !== '' || hasStarted(place) || !members.some(hasStarted))
    return undefined;
  if (place.isLearner && seen.isJoining === true) return undefined;
  const { unusable, formerId = place.id } = seen;
  // Do not take the identity if the unusable data may belong to it, because it may then have voted.
  return unusable === undefined || unusable.trouble === 'removed' || formerId !== place.id
    ? place
    : undefined;
}

/**
 * Without a quorum a list may be outdated, and the member may have voted since. So all the other voters must confirm the vacancy,
 * or, as in etcd, the operator must have said with --initial-cluster-state that the member was just added.
 */
export function vacancyWithoutQuorum(
  seen: Observation,
  running: readonly RunningPeer[],
): Decision | undefined {
  const via = running.find((peer) => vacancyIn(seen, peer) !== undefined);
  const place = via && vacancyIn(seen, via);
  if (via === undefined || place === undefined) return undefined;
  const { clusterId, history, members } = via.standing;
  const witnesses = running.filter(
    ({ standing }) =>
      standing.clusterId === clusterId &&
      ['same', 'unknown'].includes(compareHistories(history, standing.history)),
  );
  const isDenied = witnesses.some(
    ({ standing }) =>
      standing.removed?.includes(place.id) ||
      standing.members.some((one) => one.id === place.id && hasStarted(one)),
  );
  const isConfirmed = members.every(
    ({ id, isLearner, peerURLs }) =>
      id === place.id || isLearner || witnesses.some(({ urls }) => sharesUrl(urls, peerURLs)),
  );
  if (isDenied || !(isConfirmed || !seen.mayFound)) return undefined;
  // A peer that has just restarted may still be replaying its log.
  if (!seen.hasListened) return { action: 'survey again' };
  const { unusable, formerId } = seen;
  if (unusable === undefined) return { action: 'take place', via, place };
  // Fall back on the start's error if the peer lists no removed members (Go etcd), or the data has no history file to give its
  // member ID.
  const { removed } = via.standing;
  const isRemoved =
    removed === undefined || formerId === undefined
      ? unusable.trouble === 'removed' && formerId !== place.id
      : removed.includes(formerId);
  const setAside = { ...settingAside(seen, via.standing), hasQuorum: false, isReplaced: isRemoved };
  if (objectionTo(setAside) === undefined) return { action: 'take place', via, place, setAside };
  // Data that seems to be copied from another member may be a voter's only disk, so `decide` gives other advice for it.
  return unusable.trouble === 'copied'
    ? undefined
    : { action: 'wait', reason: `${diagnosisOf(unusable)}. ${OLD_DATA}` };
}
