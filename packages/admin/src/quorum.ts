// How many failures a cluster can survive, in plain words.
import { plural } from './format.ts';
import { countVoters } from './voters.ts';

export interface Verdict {
  readonly tone: 'good' | 'warn' | 'bad';
  readonly title: string;
  readonly detail: string;
}

/** A member that `servesAlone` holds the witness's record. */
export function assessQuorum(
  members: readonly { readonly isLearner: boolean; readonly isUp: boolean; readonly servesAlone?: boolean }[],
  { hasLeader }: { readonly hasLeader: boolean },
): Verdict {
  const { voters, quorum, working } = countVoters(
    members,
    ({ isUp }) => (isUp ? 'working' : 'failed'),
    ({ servesAlone = false }) => servesAlone,
  );
  const up = working.length;
  const detail = `${up} of ${plural(voters.length, 'voting member')} ${up === 1 ? 'is' : 'are'} up, and a quorum needs ${quorum}.`;
  if (up < quorum) {
    const advice = `Writes fail until you bring back ${plural(quorum - up, 'member')}.`;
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
  if (up > quorum) {
    const title = `The cluster can survive ${plural(up - quorum, 'member failure')}`;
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
