// Findings about connections between members. Each member dials each other, and reports a peer that it cannot dial as
// inactive. Raft keeps working over the other direction, so a one-way partition shows nowhere else.
import { AS_TABLE, atCluster, atMembers, checkAgain } from './commands.ts';
import { cannotReach, hasLeader, isCutOff, seesPeer, working } from './condition.ts';
import {
  type ClusterFacts,
  type Finding,
  leaderOf,
  type MemberFacts,
  type RespondingMember,
  responding,
} from './facts.ts';

function describeLink(from: RespondingMember, to: RespondingMember): string {
  return cannotReach(to, from)
    ? `${[from.name, to.name].sort().join(' and ')} cannot connect to each other.`
    : `${from.name} cannot connect to ${to.name}, although ${to.name} connects to ${from.name}: a one-way partition.`;
}

function brokenLinks(members: readonly RespondingMember[]): [RespondingMember, RespondingMember][] {
  return members.flatMap((from) =>
    members
      .filter((to) => cannotReach(from, to))
      .map((to): [RespondingMember, RespondingMember] => [from, to]),
  );
}

/** A sentence, with a leading space, about a link of this member that works in one direction only. */
export function oneWayLink(facts: ClusterFacts, member: MemberFacts): string | undefined {
  const link = brokenLinks(responding(facts)).find(
    ([from, to]) => (from === member || to === member) && !cannotReach(to, from),
  );
  return link && ` ${describeLink(...link)}`;
}

/**
 * A command that moves leadership to a voter that reaches both the member `lost`, which the leader cannot reach, and every member
 * that the leader still reaches.
 */
export function moveToConnected(facts: ClusterFacts, lost: MemberFacts): string | undefined {
  const leader = leaderOf(facts);
  if (leader === undefined || !cannotReach(leader, lost)) return undefined;
  // Do not move leadership if the lost member still reaches the leader. Raft recovers over that direction, and the other members
  // may be about to lose their connections to the lost member too.
  if (responding(facts).some((one) => one === lost && seesPeer(one, leader.id))) return undefined;
  const wanted = responding(facts).filter((one) => one === lost || !cannotReach(leader, one));
  const reachesAll = (one: RespondingMember): boolean =>
    wanted.every((other) => other === one || (seesPeer(one, other.id) && seesPeer(other, one.id)));
  const target = working(facts).find((one) => !one.isLearner && reachesAll(one));
  return target && atMembers(facts, [leader], ['move-leader', target.id]);
}

export function* checkPeerLinks(facts: ClusterFacts): Generator<Finding> {
  // A member that is cut off has a finding of its own, and one that waits connects to nobody.
  const members = responding(facts).filter((one) => one.waiting === undefined && !isCutOff(facts, one));
  const links = brokenLinks(members.sort((a, b) => a.name.localeCompare(b.name)));
  if (links.length === 0) return;
  const effect = hasLeader(facts)
    ? 'An election or a snapshot may fail.'
    : 'An election needs a quorum of members that reach each other.';
  yield {
    check: 'peer-link',
    severity: hasLeader(facts) ? 'warning' : 'critical',
    members: [...new Set(links.flat().map(({ name }) => name))].sort(),
    problem: [...new Set(links.map((link) => describeLink(...link)))].join(' '),
    advice: `${effect} Check the firewalls, routes and certificates between the peer URLs.`,
    command: hasLeader(facts) ? atCluster(facts, ['member', 'list'], AS_TABLE) : checkAgain(facts),
  };
}
