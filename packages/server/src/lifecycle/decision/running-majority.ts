// The members of an old history stop in favor of a recovered or restored one, even if they have a quorum, and the writes that only
// they acknowledged would vanish. So the new history must not begin while that quorum runs. See ../../member/history/DESIGN.md.
import { countVoters } from '@quorate/admin/voters';
import { type Roster, rosterIn } from '../../contracts/healing.ts';
import { lists } from '../../datadir/evidence/authority.ts';
import { abilityAfterStall } from '../working-voters.ts';
import { type Question, type Responses, unasked, urlsOf } from './stored-data.ts';

/**
 * Looks for a cluster that lists one of `ownURLs`, and whose voters run as a majority without them. A member of a pair that holds the
 * witness's record is such a majority.
 * @param candidates may be outdated, so each response names the voters to count
 * @returns the peer URLs of that majority, for a message; empty if there is none
 */
export function runningMajority(
  responses: Responses,
  ownURLs: readonly string[],
  candidates: readonly string[],
): Question | string[] {
  const isOther = (url: string): boolean => !ownURLs.includes(url);
  const rosterAt = (url: string): Roster | undefined => {
    const roster = isOther(url) ? rosterIn(responses.get(url)?.standing) : undefined;
    return roster && lists(roster, ownURLs) ? roster : undefined;
  };
  const question = unasked(responses, candidates.filter(isOther));
  if (question !== undefined) return question;
  const clusters = candidates.flatMap((url) => rosterAt(url) ?? []);
  // Ask twice: part of that cluster is running, so one lost request must not be taken for a lost member.
  const urls = clusters
    .flatMap(({ members }) => urlsOf(members.filter(({ isLearner }) => !isLearner)))
    .filter((url) => isOther(url) && rosterAt(url) === undefined && (responses.get(url)?.times ?? 0) < 2);
  if (urls.length > 0) return { action: 'ask', urls };

  for (const { clusterId, members } of clusters) {
    const voters = members.map(({ isLearner, peerURLs }) => {
      const url = peerURLs.find((one) => rosterAt(one)?.clusterId === clusterId);
      const standing = responses.get(url ?? '')?.standing;
      return { isLearner, url, reported: standing?.kind === 'member' ? standing : undefined };
    });
    const { canCommit, replicating } = countVoters(
      voters,
      ({ url, reported }) =>
        url === undefined ? 'failed' : reported ? abilityAfterStall(reported) : 'working',
      ({ reported }) => reported?.isAlone === true,
    );
    if (canCommit)
      return replicating.map(({ url, reported }) =>
        reported?.isAlone ? `${url}, which serves alone with the witness` : `${url}`,
      );
  }
  return [];
}
