// What the metrics say about two voters with a witness, and what follows for their failure tolerance.
import type { Verdict } from '../quorum.ts';
import { type ClusterFacts, type MemberFacts, responding } from './facts.ts';

const HOLDER_SINCE = 'quorate_witness_holder_since_timestamp_seconds';

export interface Pair {
  /** Either member would go on if the other failed now. */
  readonly isProtected: boolean;
  /** Undefined while the record is free, or if no member that responds knows who holds it. */
  readonly hold: Hold | undefined;
}

export interface Hold {
  readonly holder: MemberFacts;
  /** The voter that cannot serve without the holder. */
  readonly other: MemberFacts;
  /** " since TIME", or empty if the time is unknown. */
  readonly since: string;
}

/** Undefined without --witness-url. */
const stateOf = ({ metrics }: MemberFacts): string | undefined =>
  metrics?.label('quorate_witness_state', 'state');

export const witnessProblemOf = ({ metrics }: MemberFacts): string | undefined =>
  metrics?.label('quorate_witness_problem', 'reason');

/** A holder that has restarted is no quorum until it has written the record again. */
export const servesAlone = ({ metrics }: MemberFacts): boolean =>
  (metrics?.sum('quorate_witness_alone') ?? 0) > 0;

function holdOf(voters: readonly MemberFacts[]): Hold | undefined {
  const waiting = voters.find((one) => stateOf(one) === 'peer-is-holder');
  const peers = waiting === undefined ? [] : voters.filter((one) => one !== waiting);
  // Without a member list, `voters` may include learners.
  const named = peers.find(({ id }) => id === waiting?.metrics?.label(HOLDER_SINCE, 'member'));
  const holder =
    voters.find(servesAlone) ?? voters.find((one) => stateOf(one) === 'holder') ?? named ?? peers[0];
  const other = waiting !== holder && waiting ? waiting : voters.find((one) => one !== holder);
  if (holder === undefined || other === undefined) return undefined;
  const seconds = [holder, other]
    .map(({ metrics }) => metrics?.sum(HOLDER_SINCE, (labels) => labels['member'] === holder.id))
    .find(Boolean);
  const time = seconds && new Date(seconds * 1000).toJSON()?.replace(/\.\d+/, '');
  return { holder, other, since: time ? ` since ${time}` : '' };
}

/** Undefined unless a member reports that it is one of two voters, and has a witness. */
export function pairOf(facts: ClusterFacts): Pair | undefined {
  const voters = facts.members.filter(({ isLearner }) => !isLearner);
  const states = voters.flatMap((one) => stateOf(one) ?? []).filter((state) => state !== 'not-a-pair');
  if (states.length === 0) return undefined;
  return { isProtected: states.every((state) => state === 'protected'), hold: holdOf(voters) };
}

/** A sentence, with a leading space, if voters have a witness that they cannot use. Otherwise empty. */
export function unusedWitnessNote(facts: ClusterFacts): string {
  const hasFlag = responding(facts).some((one) => !one.isLearner && stateOf(one) !== undefined);
  return hasFlag && pairOf(facts) === undefined
    ? ' The witness is not used, because it needs exactly two voters.'
    : '';
}

/**
 * @param majority the verdict of the count of voters
 * @param up the members that count towards a quorum
 */
export function assessPair(
  { isProtected, hold }: Pair,
  majority: Verdict,
  up: readonly MemberFacts[],
): Verdict {
  // Without a member list, `up` may include learners.
  const count = `${Math.min(2, up.length)} of 2 voting members ${up.length === 1 ? 'is' : 'are'} up.`;
  if (hold === undefined) {
    if (majority.tone === 'bad') return majority;
    const either = `${count} The witness lets either go on alone.`;
    return isProtected
      ? { tone: 'good', title: 'The pair can survive the failure of either member', detail: either }
      : { tone: 'warn', title: 'The pair cannot survive a member failure now', detail: count };
  }
  const { holder, other, since } = hold;
  const held = servesAlone(holder)
    ? `${holder.name} has served alone${since}, so new writes are on its disk only.`
    : `${holder.name} has held the witness's record${since}, and may have newer writes.`;
  const detail = `${count} ${held} ${other.name} cannot serve without ${holder.name} until it has caught up.`;
  if (majority.tone !== 'bad')
    return { tone: 'warn', title: `The pair cannot survive the failure of ${holder.name}`, detail };
  const title = up.includes(holder) ? majority.title : `The pair cannot serve without ${holder.name}`;
  return { tone: 'bad', title, detail };
}
