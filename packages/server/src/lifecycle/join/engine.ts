// The steps that --join and --self-heal share: a member is added as a learner, and promoted once it has caught up and its peers
// can reach it. A learner has no vote, so no failure before the promotion can cost the cluster its quorum.
import { majorityOf } from '@quorate/admin/voters';
import { assert, hex64 } from '@quorate/base';
import type { ClusterMember } from '../../contracts/cluster-member.ts';
import type { RosterChange } from '../../contracts/healing.ts';
import { sharesUrl } from '../../datadir/evidence/authority.ts';
import { parseMemberUrls } from '../../state/membership/urls.ts';
import type { RouteParts } from '../parts.ts';
import type { RetryPacer } from '../retry-pacer.ts';
import type { Learner } from '../route.ts';

/** A transient failure, which may not recur if the step is repeated. */
export class NotYet extends Error {}

/** Changes the membership through the client API or a peer port. @returns the members afterwards */
export type ChangeRoster = (change: RosterChange) => Promise<readonly ClusterMember[]>;

/** Takes the new identity from the response to the addition, because a member list may be stale. */
export async function addLearner(
  change: ChangeRoster,
  peerURLs: readonly string[],
): Promise<{ readonly memberId: bigint; readonly members: readonly ClusterMember[] }> {
  assert(peerURLs.length > 0, 'a member has a peer URL');
  const members = await change({ kind: 'addLearner', peerURLs });
  const canonical = parseMemberUrls(peerURLs);
  const learner = members.find(
    (one) => one.isLearner && sharesUrl(one.peerURLs, [...peerURLs, ...canonical]),
  );
  if (learner === undefined) throw new NotYet('the new learner is missing from the member list');
  return { memberId: learner.id, members };
}

/**
 * Resolves once the member has applied its promotion. The member must be ready, and thus caught up.
 * @throws the signal's reason (rejects); any error of `request` but `NotYet`
 */
export async function promote(
  { peerURLs, state }: Pick<RouteParts, 'peerURLs' | 'state'>,
  learner: Learner,
  pacer: RetryPacer,
  signal: AbortSignal,
  request: () => Promise<void>,
): Promise<void> {
  state.enter('joining', `member ${hex64(learner.member.memberId)} has caught up, and waits to be promoted`);
  while (learner.member.isLearner()) {
    await retry(pacer, signal, async () => {
      if (!learner.member.isLearner()) return;
      // Wait until most voters have dialled this member. A learner with a wrong peer URL still catches up, over the connections
      // that it opens itself.
      if (!majorityOf(learner.member.membership.members()).canServe(({ id }) => learner.wasDialledBy(id)))
        throw new NotYet(unreachable(peerURLs));
      await request();
      await pacer.pause();
    });
  }
}

/** Repeats a step while it fails with `NotYet`. @throws the signal's reason (rejects) */
export async function retry<T>(pacer: RetryPacer, signal: AbortSignal, step: () => Promise<T>): Promise<T> {
  for (;;) {
    signal.throwIfAborted();
    try {
      return await step();
    } catch (error) {
      if (!(error instanceof NotYet)) throw error;
      await pacer.wait(error.message);
    }
  }
}

export function unreachable(peerURLs: readonly string[]): string {
  return `the other members have not connected to ${peerURLs}; check --initial-advertise-peer-urls, --listen-peer-urls, firewalls and peer certificates`;
}
