// How a member without usable data comes by an identity.

import { hex64 } from '@quorate/base';
import { compareHistories, type History } from '@quorate/storage';
import type { ClusterMember } from '../../contracts/cluster-member.ts';
import { type MemberStanding, RelocatedData } from '../../contracts/healing.ts';
import {
  hasStarted,
  isRestoredMinority,
  overrules,
  restoredMinorityAdvice,
  sharesUrl,
} from '../../datadir/evidence/authority.ts';
import { type Claim, objectionTo, type Step } from '../../datadir/evidence/gate.ts';
import { acknowledgedBeyond } from '../../datadir/evidence/unrecovered-writes.ts';
import { ALL_MOVED_ADVICE, shellWord } from '../../state/membership/replacement.ts';
import { describeLostData, duplicate, setUrlBack } from '../../state/membership/wrong-history.ts';
import { addOwnPlace, takeAddedPlace } from './added-place.ts';
import { formerIdentities, noQuorum, refuseLostData } from './lost-data.ts';
import {
  AGAIN,
  type Decision,
  describeAll,
  isRunning,
  isSelf,
  type Observation,
  ownUrlsOf,
  type Peer,
  type Removal,
  type RunningPeer,
  recoveryOf,
  settingAside,
  wait,
  withQuorum,
} from './observation.ts';
import { misplacement } from './trust.ts';
import { vacancyIn, vacancyWithoutQuorum } from './vacancy.ts';

export const UNRELATED =
  'The running cluster does not continue the history of this data, so --self-heal leaves it alone. It may be the only copy of its writes. To join that cluster, move the data directory aside';
const SECOND_CLUSTER = 'To make a separate cluster from a copy, start it with --force-new-cluster instead';
const START_WITHOUT =
  "Start every member. If this cluster has run before, check that this member's volume is mounted. Only if it is new, you can found it without the missing ones: leave them out of --initial-cluster, the SRV records or a new discovery token on all the others, and add them later";
const JOIN_INSTEAD =
  'To join it, start this member with --join in place of --initial-cluster, or run "etcdctl member add" and start it with --initial-cluster-state existing';

export function findIdentity(seen: Observation): Decision {
  const others = seen.peers.filter((peer) => !isSelf(seen, peer));
  if (seen.enrolment !== undefined) return addOwnPlace(seen, seen.enrolment, others);
  const twin = others.find(({ role }) => role === 'own');
  if (twin !== undefined) return besideTwin(seen, twin, others);
  if (!seen.mayReplace && !seen.mayFound && seen.unusable === undefined) return takeAddedPlace(seen, others);
  const running = others.filter(isRunning);
  const invitation = invitationToFound(seen, running);
  if (invitation !== undefined) return invitation;
  const { eligible, stray } = sortOut(seen, others);
  const recovery = recoveryOf(seen, eligible);
  const unrecovered = recovery && seen.writes && acknowledgedBeyond(recovery, seen.writes);
  if (recovery !== undefined && unrecovered !== undefined) {
    const reason = `this member ${unrecovered}. It keeps its data, which may be their only copy. ${seen.choice}`;
    return { action: 'wait', reason, keepsWritesBeyond: recovery.historyId };
  }
  const quorate = withQuorum(running).filter((peer) => eligible.includes(peer));
  // Hearsay is enough here: only an operator can have made those peers list this address.
  const listing = running.filter((peer) => peer.role === 'hearsay' || eligible.includes(peer));
  const relocation = seen.unusable instanceof RelocatedData && relocate(seen, seen.unusable.member, listing);
  if (relocation) return relocation;
  if (!seen.mayReplace) return keepIdentity(seen, others, quorate);
  const joinable = quorate.filter(({ standing }) => objectionTo(settingAside(seen, standing)) === undefined);
  if (joinable.length > 0) return join(seen, joinable);
  if (quorate.length > 0 && !hasSuccessor(seen.history, running))
    return leaveDataAlone(seen, quorate, others);
  const vacancy = vacancyWithoutQuorum(seen, eligible);
  if (vacancy !== undefined) return vacancy;
  const { unusable } = seen;
  // Restart on the reverted data: a reverted majority cannot be replaced, and the member that has the lost entries can still be
  // elected.
  if (unusable?.trouble === 'reverted') return seen.hasListened ? { action: 'restart' } : AGAIN;
  if (unusable?.trouble === 'no store') {
    if (!seen.hasListened) return AGAIN;
    if (others.length === 0) return { action: 'restart' };
    return wait(
      `${unusable.message}, and the other members have no quorum. If the data directory was lost, and not moved aside on purpose, start it once without --self-heal to replay the WAL`,
    );
  }
  // Nobody can replace a lone member, and the next start may be able to resync a damaged store.
  if (unusable !== undefined && (others.length === 0 || unusable.trouble === 'damaged store'))
    return seen.hasListened ? { action: 'exit', reason: unusable.message } : AGAIN;
  // Exit instead of waiting forever. If the data is not a copy and the flags are wrong, this is a voter's only disk, and the
  // quorum needs this member.
  if (unusable?.trouble === 'copied' && seen.hasWaited === true)
    return {
      action: 'exit',
      reason: `${unusable.message}. It can be replaced only while the other members have a quorum`,
    };
  if (stray !== undefined)
    return wait(`${restoredMinorityAdvice(stray.urls)}. If they are gone for good, restart this member`);
  const established = running.find(({ standing }) => !isFounding(seen, standing));
  if (established !== undefined)
    return wait(established.role === 'hearsay' ? notConfigured(established) : noQuorum(seen, established));
  if (unusable === undefined) return found(seen, others);
  // If no peer returns with a cluster, the operator must repair this member's own files.
  const repair = unusable.trouble === 'damaged log' ? `. This member cannot start: ${unusable.message}` : '';
  return wait(`no peer has a cluster to join; ${describeAll(others)}${repair}`);
}

/**
 * Another process responds at the advertised URL. Without --self-heal, a member with data may have lost that flag, and its default
 * leads to a neighbour. What counts then is the URL that the cluster lists.
 */
function besideTwin(seen: Observation, twin: Peer, others: readonly Peer[]): Decision {
  if (!seen.mayReplace && seen.unusable instanceof RelocatedData) {
    const running = others.filter((peer) => peer !== twin).filter(isRunning);
    const relocation = relocate(seen, seen.unusable.member, running);
    if (relocation?.action === 'restart') return relocation;
  }
  return wait(`another process responds at this member's peer URL ${twin.urls}`);
}

/** Without --self-heal, a member has only the identity that its data or its flags give it. */
function keepIdentity(seen: Observation, others: readonly Peer[], quorate: readonly RunningPeer[]): Decision {
  const { plan, unusable } = seen;
  if (unusable !== undefined)
    return { action: 'exit', reason: `${unusable.message}. The cluster no longer has that member` };
  if (typeof plan === 'string') return wait(plan);
  const { id } = plan.local;
  const running = others.filter(isRunning);
  const isAtOwnUrl = ({ peerURLs }: ClusterMember) => sharesUrl(peerURLs, ownUrlsOf(seen));
  for (const peer of running) {
    const { clusterId, members } = peer.standing;
    const isOwn = (one: ClusterMember) => one.id === id || (clusterId === plan.clusterId && isAtOwnUrl(one));
    const former = members.filter(isOwn).find(hasStarted);
    if (former !== undefined) return refuseLostData(seen, peer, former.id, describeLostData(former.id));
  }
  // Without a quorum the list may be outdated, and empty members might outvote those that have the data.
  const via = quorate.find(({ standing }) => standing.clusterId === plan.clusterId);
  if (via !== undefined) {
    const place = via.standing.members.find((one) => one.id === id);
    // It starts with an empty log. The founding entries would match those of a restored cluster, which would then send no snapshot.
    if (place !== undefined) return { action: 'take place', via, place };
    const successor = via.standing.members.find(isAtOwnUrl);
    const reason = successor
      ? `member ${hex64(successor.id)} has been added at ${successor.peerURLs}. To take its place, start this member with --initial-cluster-state existing`
      : `member ${hex64(id)} has been permanently removed from the cluster at ${via.urls}. ${JOIN_INSTEAD}`;
    return { action: 'exit', reason };
  }
  const established = running.find(({ standing }) => !isFounding(seen, standing));
  if (established === undefined) return found(seen, others);
  const { urls, standing } = established;
  if (standing.clusterId === plan.clusterId)
    return wait(
      `${noQuorum(seen, established)}. If you know that this member has never run, start it with --initial-cluster-state existing`,
    );
  return wait(
    `cluster ${hex64(standing.clusterId)} at ${urls} is not the one that --initial-cluster and its token describe. ${JOIN_INSTEAD}`,
  );
}

/** The peers whose cluster may be joined, and one that is left out because it is a restored minority. */
function sortOut(seen: Observation, others: readonly Peer[]) {
  const trusted = others.filter(({ role }) => role !== 'hearsay');
  const running = trusted.filter(isRunning);
  // A cluster that is overruled is about to stop.
  const lasts = (peer: RunningPeer) => !running.some(({ standing }) => overrules(standing, peer.standing));
  const lasting = running.filter(lasts);
  // Use a silent peer's last response, because a member that reboots or misses a survey still has its data.
  const witnesses = trusted
    .map((peer): Peer => ({ ...peer, standing: peer.lastResponse ?? peer.standing }))
    .filter(isRunning)
    .filter(lasts);
  const strays = lasting.filter(
    (peer) =>
      vacancyIn(seen, peer) === undefined &&
      witnesses.some(
        ({ standing }) =>
          standing.members.some(hasStarted) && isRestoredMinority(peer.standing, peer.urls, standing),
      ),
  );
  return { eligible: lasting.filter((peer) => !strays.includes(peer)), stray: strays[0] };
}

/**
 * A copy at another address may be a move, or a second process under one ID. Silence at the old address does not tell which.
 * @returns undefined if the cluster no longer has that member, so that the data is merely old
 */
function relocate(
  seen: Observation,
  stored: ClusterMember,
  running: readonly RunningPeer[],
): Decision | undefined {
  const { id } = stored;
  const quorate = withQuorum(running);
  const entryIn = ({ standing }: RunningPeer) => standing.members.find((one) => one.id === id);
  // The quorum may have ended when the member stopped, after the cluster had recorded its move.
  const moved = running.map(entryIn).find((one) => one && sharesUrl(one.peerURLs, ownUrlsOf(seen)));
  const listed = quorate[0] === undefined ? (moved ?? stored) : entryIn(quorate[0]);
  if (listed === undefined) return undefined;
  const asked = seen.peers.filter(({ urls }) => sharesUrl(urls, listed.peerURLs));
  const proof: Step = { step: 'run a copy', id, leadsHere: asked.some((peer) => isSelf(seen, peer)) };
  const objection = objectionTo(proof);
  if (objection === undefined) return { action: 'restart', proof };
  if (!seen.hasListened) return AGAIN;
  if (asked.some(({ standing }) => standing.kind === 'member' && (standing.memberId ?? id) === id))
    return seen.mayReplace
      ? wait(
          `member ${hex64(id)} is running at ${listed.peerURLs}, and this data directory is a copy of its own. To add a member, change --name. ${SECOND_CLUSTER}`,
        )
      : { action: 'exit', reason: `${duplicate(id).message}. ${SECOND_CLUSTER}` };
  const ownUrls = shellWord(String(seen.peers.find(({ role }) => role === 'own')?.urls));
  const remedy =
    quorate.length > 0
      ? `run "etcdctl member update ${hex64(id)} --peer-urls=${ownUrls}"`
      : `stop this member, ${seen.clearHome} and start it again, because it has found no quorum to record the move`;
  return wait(
    `${objection}. If it has moved here, make sure that it never starts at ${listed.peerURLs} again, and ${remedy}. If only --initial-advertise-peer-urls is wrong, correct it. ${quorate.length > 0 ? '' : `${ALL_MOVED_ADVICE}. `}${SECOND_CLUSTER}`,
  );
}

/** A member that has just joined may not know its history yet. Then a peer that is silent now may still name a successor. */
function leaveDataAlone(
  seen: Observation,
  quorate: readonly RunningPeer[],
  others: readonly Peer[],
): Decision {
  const silent = others.filter(({ standing }) => standing.kind === 'silent');
  if (silent.length > 0 && quorate.every(({ standing }) => standing.history?.id === undefined))
    return wait(`no peer has reported the running cluster's history; ${describeAll(silent)}`);
  return { action: 'exit', reason: `${seen.unusable?.message}. ${UNRELATED}` };
}

function hasSuccessor(history: History | undefined, running: readonly RunningPeer[]): boolean {
  return running.some(({ standing }) => compareHistories(history, standing.history) === 'successor');
}

/**
 * Whether the peer has founded the cluster of this member's flags, and has nothing to lose. After an election has begun, this
 * member may have voted in it. --self-heal then gets a new identity, but without it the founding one is all there is.
 */
function isFounding({ plan, mayReplace }: Observation, standing: MemberStanding): boolean {
  const { clusterId, isPristine, history, members } = standing;
  const hasNeverServed = history?.kind === 'founded' && history.id === undefined && !members.some(hasStarted);
  return (
    typeof plan !== 'string' &&
    clusterId === plan.clusterId &&
    (isPristine || (hasNeverServed && !mayReplace))
  );
}

/** A founder that saw this very process empty proves that the founding ID has never voted, even if a leader exists by now. */
function invitationToFound(
  { plan, token, unusable }: Observation,
  running: readonly RunningPeer[],
): Decision | undefined {
  if (typeof plan === 'string' || unusable !== undefined) return undefined;
  const witness = running.find(
    ({ standing }) =>
      standing.foundedWith.includes(token) &&
      standing.clusterId === plan.clusterId &&
      standing.members.some(({ id }) => id === plan.local.id),
  );
  return witness && { action: 'found', cluster: plan, foundedWith: witness.standing.foundedWith };
}

function join(seen: Observation, quorate: readonly RunningPeer[]): Decision {
  const { clusterId, history, members } = quorate[0]!.standing;
  const rival = quorate.find(
    ({ standing }) =>
      standing.clusterId !== clusterId || compareHistories(history, standing.history) === 'unrelated',
  );
  if (rival !== undefined) {
    return wait(`${quorate[0]!.urls} and ${rival.urls} belong to different clusters; stop the wrong one`);
  }
  const setAside = settingAside(seen, quorate[0]!.standing);
  const place = vacancyIn(seen, quorate[0]!);
  // The lists of Go members are not linearizable, so one of them may lag.
  if (place !== undefined || quorate.some((peer) => vacancyIn(seen, peer) !== undefined)) {
    const isAgreed = place !== undefined && quorate.every((peer) => vacancyIn(seen, peer)?.id === place.id);
    return isAgreed
      ? { action: 'take place', via: quorate[0]!, place, setAside }
      : wait('the peers do not agree yet on whether this member was just added');
  }
  const doubts = quorate.map((peer) => misplacement(peer, seen.peers));
  const via = quorate.filter((_, at) => doubts[at] === undefined);
  // The listed address is asked from the second survey on.
  if (via.length === 0) return seen.hasListened ? wait(doubts[0]!) : AGAIN;
  const replaces: Removal[] = [];
  for (const { id, peerURLs } of formerIdentities(seen, members)) {
    const asked = seen.peers.filter(({ urls }) => sharesUrl(urls, peerURLs));
    if (asked.length === 0) return AGAIN;
    if (hasSuccessor(history, asked.filter(isRunning)))
      return wait(`a copy of member ${hex64(id)} runs at its listed URL ${peerURLs}; ${setUrlBack(id)}`);
    if (asked.some((peer) => peer.standing.kind !== 'silent' && !isSelf(seen, peer))) {
      return wait(`member ${hex64(id)} at ${peerURLs} is running and has this member's name; change --name`);
    }
    const removal: Removal = { step: 'remove a member', id, claim: claimTo(seen, id, clusterId, asked) };
    const objection = objectionTo(removal);
    if (objection !== undefined)
      return removal.claim.by === 'name' || seen.hasListened ? wait(objection) : AGAIN;
    replaces.push(removal);
  }
  const crowding = learnersInTheWay(seen, quorate[0]!.standing, replaces);
  return crowding === undefined ? { action: 'join', via, replaces, setAside } : wait(crowding);
}

/** A member that gave up its identity and could not add a learner would vanish from the member list, and nobody would miss it. */
function learnersInTheWay(
  seen: Observation,
  { members, maxLearners }: MemberStanding,
  replaces: readonly Removal[],
): string | undefined {
  // A peer that does not report its limit probably has this member's flags. Without an identity to lose, an attempt costs nothing.
  const limit = maxLearners ?? (replaces.length > 0 ? seen.maxLearners : undefined);
  const learners = members.filter(({ id, isLearner }) => isLearner && !replaces.some((one) => one.id === id));
  if (limit === undefined || learners.length < limit) return undefined;
  const cause = `this member must join as a learner, but --max-learners is ${limit}`;
  if (learners[0] === undefined) return `${cause}. Raise it on every member`;
  const id = hex64(learners[0].id);
  return (
    `${cause}, and the cluster has no free place beside ${learners.map((one) => one.name || hex64(one.id)).join(', ')}. ` +
    `Unless a learner is about to be promoted, run "etcdctl member promote ${id}" or "etcdctl member remove ${id}", ` +
    'or raise --max-learners on every member'
  );
}

/** @param asked what was found at that member's peer URLs */
function claimTo(seen: Observation, id: bigint, clusterId: bigint, asked: readonly Peer[]): Claim {
  // Also a URL that this process does not advertise, such as a host name that now leads here.
  const own = asked.find((peer) => isSelf(seen, peer));
  if (own === undefined) return { by: seen.diskOwner === id ? 'own disk' : 'name' };
  const leadsHere = own.standing.kind === 'waiting' || seen.dialledBy?.includes(clusterId) === true;
  return { by: 'peer URL', leadsHere };
}

function found(seen: Observation, others: readonly Peer[]): Decision {
  const { plan, archive } = seen;
  if (typeof plan === 'string') return wait(`no peer has a cluster to join, and ${plan}`);
  const missing = others.filter(
    ({ standing }) =>
      standing.kind === 'silent' || (standing.kind === 'waiting' && standing.founds !== plan.clusterId),
  );
  if (missing.length > 0) {
    const isUnknown = missing.some(({ standing }) => standing.kind === 'silent');
    return wait(
      isUnknown
        ? `cannot tell yet whether a cluster exists; ${describeAll(missing)}. ${START_WITHOUT}`
        : `the empty members do not agree on a new cluster; ${describeAll(missing)}. If this cluster has run before, check that each member's volume is mounted. If it is new, give all of them the same --initial-cluster and --initial-cluster-token, and --initial-cluster-state new`,
    );
  }
  const founders = others.filter(({ role }) => role === 'founder');
  const tokens = founders.flatMap(({ standing }) => (standing.kind === 'waiting' ? [standing.token] : []));
  if (new Set(tokens).size + founders.filter(isRunning).length !== plan.members.length - 1)
    return wait('several peer URLs of the initial cluster lead to the same process');
  // The responses of one survey are from different moments. Two equal surveys prove a moment at which all of them held.
  if (!seen.hasListened || !others.every((peer) => isUnchanged(peer, seen))) return AGAIN;
  if (archive === 'unknown') return { action: 'inspect archive' };
  if (archive === 'holds data') {
    const reason =
      'all members are empty, but the archive holds data. Restore it with "etcdutl archive restore", ' +
      'or change --archive-url to found an empty cluster';
    return { action: 'exit', reason };
  }
  return { action: 'found', cluster: plan, foundedWith: tokens };
}

function isUnchanged({ urls, standing }: Peer, seen: Observation): boolean {
  const before = seen.previous.find((peer) => sharesUrl(peer.urls, urls))?.standing;
  if (standing.kind === 'waiting') return before?.kind === 'waiting' && before.token === standing.token;
  return before?.kind === 'member' && isFounding(seen, before);
}

function notConfigured({ urls }: RunningPeer): string {
  return (
    `no configured peer is running. ${urls} is, but its address may come from a copy of another cluster's data. ` +
    'Start the configured peers. Add that address to --initial-cluster only if you know that it belongs to this cluster'
  );
}
