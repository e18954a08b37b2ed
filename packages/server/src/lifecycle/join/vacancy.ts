// Finds the place that an operator has made for this process with `member add`. It is taken as it is: a cluster of one has no
// quorum until that member runs, and the operator's next command may name its ID.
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
  // A founder has a name before it starts. Where nobody has started, the list is that of a restore that has had no quorum yet.
  if (place === undefined || place.name !== '' || hasStarted(place) || !members.some(hasStarted))
    return undefined;
  if (place.isLearner && seen.isJoining === true) return undefined;
  const { unusable, formerId = place.id } = seen;
  // The unusable data may be that very member's, with its votes.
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
  if (isDenied || !(isConfirmed || seen.wasAdded === true)) return undefined;
  // A peer that has just restarted may still be replaying its log.
  if (!seen.hasListened) return { action: 'survey again' };
  const { unusable, formerId } = seen;
  if (unusable === undefined) return { action: 'take place', via, place };
  // Go etcd does not list its removed members, and neither does data without a history name its own.
  const { removed } = via.standing;
  const isRemoved =
    removed === undefined || formerId === undefined
      ? unusable.trouble === 'removed' && formerId !== place.id
      : removed.includes(formerId);
  const setAside = { ...settingAside(seen, via.standing), hasQuorum: false, isReplaced: isRemoved };
  if (objectionTo(setAside) === undefined) return { action: 'take place', via, place, setAside };
  // Another member's data may be a voter's only disk, and has its own advice.
  return unusable.trouble === 'copied'
    ? undefined
    : { action: 'wait', reason: `${diagnosisOf(unusable)}. ${OLD_DATA}` };
}
