// How many failures a cluster can survive, in plain words.
import { plural } from './format.ts';
import { Quorum } from './voters.ts';

export interface Verdict {
  readonly tone: 'good' | 'warn' | 'bad';
  readonly title: string;
  readonly detail: string;
}

const isUp = (member: { readonly isUp: boolean }): boolean => member.isUp;

/** A member that `servesAlone` holds the witness's record. */
export function assessQuorum(
  members: readonly { readonly isLearner: boolean; readonly isUp: boolean; readonly servesAlone?: boolean }[],
  { hasLeader }: { readonly hasLeader: boolean },
): Verdict {
  const quorum = new Quorum(members, ({ servesAlone = false }) => servesAlone);
  const { voters } = quorum;
  const [up, needed] = [voters.filter(isUp).length, quorum.neededOf(isUp)];
  const detail = `${up} of ${plural(voters.length, 'voting member')} ${up === 1 ? 'is' : 'are'} up, and a quorum needs ${needed}.`;
  if (!quorum.canServe(isUp)) {
    const advice = `Writes fail until you bring back ${plural(needed - up, 'member')}.`;
    return { tone: 'bad', title: 'The cluster has lost quorum', detail: `${detail} ${advice}` };
  }
  if (!hasLeader) {
    return {
      tone: 'bad',
      title: 'The cluster has no leader',
      detail: `${detail} Writes wait for an election.`,
    };
  }
  const isComplete = up === voters.length;
  const failures = quorum.failuresSurvived(isUp);
  if (failures > 0) {
    const title = `The cluster can survive ${plural(failures, 'member failure')}`;
    return { tone: isComplete ? 'good' : 'warn', title, detail };
  }
  return isComplete
    ? {
        tone: 'warn',
        title: 'The cluster cannot survive a member failure',
        detail: `${detail} Run three members to survive one.`,
      }
    : { tone: 'warn', title: 'The cluster cannot survive another failure', detail };
}
