// Turns a learner that has caught up into a voter.
import { hex64 } from '@quorate/base';
import type { MemberApi } from '../contracts/member-api.ts';
import { withQuorum } from './decide.ts';
import type { HealParts } from './parts.ts';
import { Patience } from './patience.ts';

export interface Learner {
  /** Read again for each attempt, because installing a snapshot replaces the member. */
  readonly member: Pick<MemberApi, 'memberId' | 'clusterId' | 'membership' | 'isLearner'>;
  /** Whether that member has connected to this one's peer URL. */
  wasDialledBy(id: bigint): boolean;
}

/**
 * Resolves once the member has applied its promotion, and at once for a voter. The member must be ready, and thus caught up.
 * @throws the signal's reason (rejects)
 */
export async function promote(parts: HealParts, learner: Learner, signal?: AbortSignal): Promise<void> {
  if (!learner.member.isLearner()) return;
  const patience = new Patience(parts);
  for (let attempt = 0; learner.member.isLearner(); attempt++) {
    signal?.throwIfAborted();
    await requestPromotion(parts, learner, attempt).then(
      () => patience.pause(),
      (error: Error) => patience.wait(`cannot promote this member: ${error.message}`),
    );
  }
  parts.logger.info('self-heal: joined the cluster as a voting member', {
    'local-member-id': hex64(learner.member.memberId),
  });
}

async function requestPromotion(
  { network, peerURLs }: HealParts,
  learner: Learner,
  attempt: number,
): Promise<void> {
  const { memberId, clusterId, membership } = learner.member;
  const voters = membership.members().filter(({ isLearner }) => !isLearner);
  // A learner with a wrong peer URL still catches up, over the connections that it opens itself.
  if (2 * voters.filter(({ id }) => learner.wasDialledBy(id)).length <= voters.length) {
    throw new Error(
      `the other members have not connected to ${peerURLs}; check --initial-advertise-peer-urls, --listen-peer-urls, firewalls and peer certificates`,
    );
  }
  const peers = await Promise.all(
    voters.map(async ({ peerURLs: urls }) => ({
      role: 'learned' as const,
      urls,
      standing: await network.ask(urls),
    })),
  );
  const via = withQuorum(peers).filter(({ standing }) => standing.clusterId === clusterId);
  if (via.length === 0) throw new Error('the cluster has no quorum');
  await network.change(via[attempt % via.length]!, { kind: 'promote', id: memberId });
}
