// A member that does not serve keeps its client port closed. Its peers pass on its own verdict, with the reason and the cure.
import { type ClusterFacts, type MemberFacts, responding } from './facts.ts';

/** Adds that verdict to each member that the observer could not ask itself. */
export function withRelayedWaits(facts: ClusterFacts): ClusterFacts {
  const relayed = responding(facts).flatMap(({ metrics }) => metrics.samples('quorate_peer_waiting'));
  const members = facts.members.map((member): MemberFacts => {
    if (member.metrics !== undefined || member.waiting !== undefined || member.peerPort === 'serving')
      return member;
    const { state, reason = '' } = relayed.find(({ labels }) => labels['To'] === member.id)?.labels ?? {};
    return state === undefined ? member : { ...member, waiting: { state, reason } };
  });
  return { ...facts, members };
}
