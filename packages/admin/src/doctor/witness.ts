// Findings and advice for two voters with a witness.
import { checkAgain } from './commands.ts';
import { hasLeader, toleranceOf, votersOf } from './condition.ts';
import { type ClusterFacts, type Finding, type MemberFacts, namesOf, responding } from './facts.ts';
import { pairOf, witnessProblemOf } from './pair.ts';

/** Matches the wait reason of a member whose peer is the holder. */
const WAITS_FOR_HOLDER = /(member \w+) has held the witness's record( since [\w:.-]+Z)?/;

function startHolderFirst(holder: string, other: string, since: string): string {
  return `Start ${holder} first. If it runs already, check its host and the link to it, because it may be serving behind a partition. Only if its disk is lost, stop ${other} and run etcdutl recover there. That gives up the writes that ${holder} has acknowledged alone${since}.`;
}

/** Advice for an outage in which the holder is absent, and the other member waits for it. Otherwise undefined. */
export function absentHolderAdvice(facts: ClusterFacts): string | undefined {
  const { holder, other, since = '' } = pairOf(facts)?.hold ?? {};
  if (holder === undefined || other === undefined) return undefined;
  const isRunning = holder.metrics !== undefined || holder.waiting !== undefined;
  return isRunning ? undefined : startHolderFirst(holder.name, other.name, since);
}

/** The same if no metrics are available, because the waiting member has restarted and keeps its client port closed. */
export function waitingForHolderAdvice(facts: ClusterFacts, { waiting }: MemberFacts): string | undefined {
  const [, holder, since = ''] = WAITS_FOR_HOLDER.exec(waiting?.reason ?? '') ?? [];
  if (holder === undefined || responding(facts).length > 0) return undefined;
  return startHolderFirst(holder, 'the waiting member', since);
}

/** Advice for an outage in which a member cannot reach the witness. It comes first, because a recovery can lose writes. */
export function restoreWitnessAdvice(facts: ClusterFacts): string | undefined {
  const name = facts.members.find((one) => witnessProblemOf(one) === 'unreachable')?.name;
  return (
    name &&
    `First restore ${name}'s access to the witness. If the pair was protected, ${name} then serves alone and no write is lost, unless its peer holds the record.`
  );
}

/** Advice in place of, or in addition to, stopping or replacing a member. Undefined if there is no holder. */
export function keepHolderAdvice(facts: ClusterFacts): string | undefined {
  const holder = pairOf(facts)?.hold?.holder;
  return (
    holder &&
    `Do not stop or replace ${holder.name}: it holds the witness's record, and may have the only copy of the newest writes.`
  );
}

function describeProblem(
  facts: ClusterFacts,
  member: MemberFacts,
  problem: string,
): Pick<Finding, 'problem' | 'advice'> {
  const { name, witnessReason } = member;
  if (problem === 'peer-without-witness') {
    const peers = facts.members.filter((one) => one !== member && !one.isLearner);
    return {
      problem: `${name} has --witness-url, but ${namesOf(peers).join(', ') || 'its peer'} runs without it.`,
      advice: 'Run both members on a release that has this flag, and give them the same URL.',
    };
  }
  const effect = 'Until that is fixed, a member may be unable to go on alone.';
  return witnessReason === undefined
    ? {
        problem: `${name} reports a problem with the witness (${problem}).`,
        advice: `${effect} Its log and etcdctl doctor have the details.`,
      }
    : { problem: `${name} reports: ${witnessReason.replace(/\.$/, '')}.`, advice: effect };
}

/**
 * One finding for both members. It is critical also while they serve, because their writes then do not reach the new cluster.
 * @param absences what is wrong with the members that are absent
 */
export function* checkRetirement(facts: ClusterFacts, absences: readonly string[]): Generator<Finding> {
  const retired = facts.members.filter((one) => witnessProblemOf(one) === 'retired');
  if (retired.length === 0) return;
  const effect = hasLeader(facts)
    ? 'The old members still serve together, so clients see different data here and in the new cluster.'
    : 'Neither old member serves alone.';
  const reason = retired.find(({ witnessReason }) => witnessReason !== undefined);
  yield {
    check: 'pair-retired',
    severity: 'critical',
    members: namesOf(retired),
    problem: [
      `A recovery or a restore has replaced this pair, according to ${namesOf(retired).join(' and ')}.`,
      effect,
      ...absences,
    ].join(' '),
    advice: `Keep the clients to one cluster, and keep the data of both. ${reason ? `${reason.name} reports: ${reason.witnessReason}.` : "The members' logs say how to go on with either."}`,
    command: checkAgain(facts),
  };
}

export function* checkWitness(facts: ClusterFacts): Generator<Finding> {
  const pair = pairOf(facts);
  if (pair === undefined || pair.isProtected) return;
  const { tone, title, detail } = toleranceOf(facts);
  const command = checkAgain(facts);
  // A sick member has a finding of its own.
  const troubled = facts.members.filter((one) => (witnessProblemOf(one) ?? 'sick') !== 'sick');
  for (const member of troubled) {
    const description = describeProblem(facts, member, witnessProblemOf(member) ?? '');
    const severity = tone === 'bad' ? 'critical' : 'warning';
    yield { check: 'witness', severity, members: [member.name], ...description, command };
  }
  // Otherwise another finding names the cause.
  if (troubled.length > 0 || tone === 'bad' || votersOf(facts).working.length !== 2) return;
  const advice = keepHolderAdvice(facts);
  yield {
    check: 'failure-tolerance',
    severity: 'warning',
    members: [],
    problem: `${title}. ${detail}`,
    advice: `${advice ?? 'This is normal for a few seconds after a start.'} If it lasts, read the lines about the witness in both members' logs.`,
    command,
  };
}
