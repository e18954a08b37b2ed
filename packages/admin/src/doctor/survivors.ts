// Chooses the survivor to recover after a lost quorum. Any but the most up-to-date one lacks acknowledged writes.
import { conditionOf } from './condition.ts';
import { type ClusterFacts, type MemberFacts, namesOf, type RespondingMember, responding } from './facts.ts';

/** Matches the wait reason of a member with --self-heal that has no usable data. */
const IS_EMPTY = /^cluster \w+ at \S+ has no quorum/;

const commitIndexOf = ({ metrics }: RespondingMember): number =>
  metrics.sum('etcd_server_proposals_committed_total');

/** Whether a member may hold a log that doctor cannot see. One that has restarted without a quorum keeps its client port closed. */
function hidesItsLog(facts: ClusterFacts, member: MemberFacts): boolean {
  if (member.metrics !== undefined || IS_EMPTY.test(member.waiting?.reason ?? '')) return false;
  const condition = conditionOf(facts, member);
  // A member that is down counts only if it is a learner, because the advice already tells the operator to bring back the voters.
  return condition === 'down' ? member.isLearner : condition !== 'unstarted';
}

/** Undefined unless every survivor has shown its commit index, and one of the candidates is ahead of the others. */
function mostUpToDate(facts: ClusterFacts, candidates: readonly RespondingMember[]): string | undefined {
  if (facts.members.some((member) => hidesItsLog(facts, member))) return undefined;
  const [best, next] = [...candidates].sort((a, b) => commitIndexOf(b) - commitIndexOf(a));
  if (best === undefined || next === undefined) return best?.name;
  if (commitIndexOf(best) === commitIndexOf(next)) return undefined;
  return `${best.name}, which has committed the most (index ${commitIndexOf(best)}; ${next.name} has ${commitIndexOf(next)})`;
}

/** Names the candidates that share the highest commit index. None is the safe choice, because the logs' ends are unknown. */
function describeTie(candidates: readonly RespondingMember[]): string {
  const highest = Math.max(...candidates.map(commitIndexOf));
  const best = candidates.filter((one) => commitIndexOf(one) === highest);
  if (best.length < 2) return '';
  return `${namesOf(best).join(' and ')} have each committed index ${highest}, but a later acknowledged write may be in only one log. `;
}

/** The responding members that still have a data directory to recover. */
const withFiles = (facts: ClusterFacts): RespondingMember[] =>
  responding(facts).filter((member) => conditionOf(facts, member) !== 'files-lost');

/**
 * Advice to save snapshots, if a member whose files are lost has committed more than any that has its files. It names every member
 * without files, because the newest acknowledged write may be in the log of one whose commit index is not the highest.
 */
export function snapshotStep(facts: ClusterFacts): string | undefined {
  const highest = Math.max(...responding(facts).map(commitIndexOf));
  const intact = withFiles(facts);
  const lost = namesOf(responding(facts).filter((one) => !intact.includes(one)));
  if (lost.length === 0 || intact.some((one) => commitIndexOf(one) === highest)) return undefined;
  const [whose, which] =
    lost.length > 1 ? [`each of ${lost.join(', ')}`, 'the one with the highest revision'] : [lost, 'that'];
  return `Only if their files are gone for good, save a snapshot of ${whose} with --consistency s before you stop it, because it may hold the only copy of the newest writes, and restore the cluster from ${which}.`;
}

/** For a cluster of Quorate members. A learner can be recovered too. */
export function recoverStep(facts: ClusterFacts): string {
  const best = mostUpToDate(facts, withFiles(facts));
  const compare =
    'copy their data directories to one host and pass --data-dir for each: it shows the most up-to-date log before it asks.';
  return best === undefined
    ? `run etcdutl recover on the one that is most up to date. ${describeTie(withFiles(facts))}To compare them, learners included, ${compare}`
    : `run etcdutl recover on the data directory of ${best}. If other members have data too, ${compare}`;
}

/** For a cluster with Go members, in which only a voter can go on alone. */
export function forceStep(facts: ClusterFacts): string {
  const voters = withFiles(facts).filter(({ isLearner }) => !isLearner);
  const best =
    mostUpToDate(facts, voters) ?? 'the voter with the highest commit index, which each logs at its start';
  return `use --force-new-cluster for one start of ${best}.`;
}
