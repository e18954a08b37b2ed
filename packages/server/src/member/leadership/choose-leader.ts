// The one function that decides who should lead. It is pure: succession.ts gathers its input and acts on the result.
// An election costs at least two syncs, so leadership moves only on evidence that the other member would do better.
import { majorityOf } from '@quorate/admin/voters';
import { LEADER_CHOICE, PRIORITY } from '../limits.ts';

/** What a leader knows about another voter. */
export interface Voter {
  readonly id: bigint;
  /** Undefined if it is not connected. */
  readonly connectedSinceMs: number | undefined;
  readonly isResponding: boolean;
  /** It does not respond, and a slow sync is not the reason. */
  readonly isLost: boolean;
  readonly awaitsSnapshot: boolean;
  readonly acknowledged: number;
  /** A high estimate of how long it takes to acknowledge an entry. */
  readonly lagMs: number;
  readonly isDiskFull: boolean;
  /** It would take the witness's record, and so commit without this leader. */
  readonly mayServeAlone?: boolean;
  readonly priority: number;
  /** Whether it has been healthy and caught up for long enough that its priority counts. */
  readonly isProven: boolean;
  /** How many of the other voters it reaches, apart from the leader. Equal for all if that is unknown. */
  readonly reach: number;
  /** It does not reach a member that the leader reaches. */
  readonly losesMember: boolean;
  /**
   * How much longer it must stay healthy, and reach all members that the leader reaches, before it may replace a healthy leader.
   * Negative once that time has passed.
   */
  readonly probationLeftMs: number;
  /** It is healthy, and for some time it has reached every voter that the leader reaches, plus one that the leader does not. */
  readonly regainsVoter: boolean;
}

export interface Situation {
  readonly electionTimeoutMs: number;
  readonly others: readonly Voter[];
  /** The leader is stopping, or has been removed. */
  readonly isLeaving: boolean;
  /** How long the leader's current sync has taken. */
  readonly stalledMs: number;
  /** It has offered leadership during that sync, and nobody has taken it. */
  readonly hasOfferFailed: boolean;
  /** A low estimate of how long its syncs usually take. */
  readonly syncMs: number;
  readonly isDiskFull: boolean;
  readonly priority: number;
  /** An operator has recently chosen this leader. */
  readonly isPinned: boolean;
}

export type Reason = 'leaving' | 'disk-stalled' | 'disk-full' | 'disk-slow' | 'connectivity' | 'priority';

export type Choice =
  | { readonly action: 'stay' | 'step-down' }
  | { readonly action: 'transfer'; readonly to: bigint; readonly reason: Reason };

export function chooseLeader(situation: Situation): Choice {
  const { others, stalledMs, syncMs, electionTimeoutMs } = situation;
  // The situation stands for the leader, which is a voter too.
  const quorum = majorityOf([situation, ...others]);
  const isQuorum = (counts: (voter: Voter) => boolean): boolean =>
    quorum.canServe((voter) => 'id' in voter && counts(voter));
  const transfer = (reason: Reason, qualifies: (voter: Voter) => boolean): Choice => {
    const [best] = rank(others.filter(isConnected).filter(qualifies), situation);
    return best === undefined ? { action: 'stay' } : { action: 'transfer', to: best.id, reason };
  };
  if (situation.isLeaving) return transfer('leaving', () => true);

  const stalledTimeouts = stalledMs / electionTimeoutMs;
  if (stalledTimeouts >= LEADER_CHOICE.transferAfter) {
    const isCutOff = !quorum.canServeWithout((voter) => 'id' in voter && voter.isLost);
    if (isCutOff && stalledTimeouts >= LEADER_CHOICE.transferAfter + LEADER_CHOICE.offerFor)
      return { action: 'step-down' };
    const isFaster = (voter: Voter): boolean => outpaces(voter.lagMs, stalledMs);
    // Count disconnected, lost and snapshot-awaiting voters too, because another leader may be able to replicate to them.
    const mayCommit =
      others.some((voter) => voter.mayServeAlone) ||
      isQuorum((voter) => isFaster(voter) || !isConnected(voter) || voter.isLost || voter.awaitsSnapshot);
    if (!others.some(isFaster) || !(mayCommit || stalledTimeouts >= LEADER_CHOICE.hungAfter))
      return { action: 'stay' };
    return situation.hasOfferFailed ? { action: 'step-down' } : transfer('disk-stalled', isFaster);
  }

  const canWrite = (voter: Voter): boolean => isConnected(voter) && voter.isResponding && !voter.isDiskFull;
  if (situation.isDiskFull && isQuorum(canWrite)) return transfer('disk-full', canWrite);

  const regains = (voter: Voter): boolean => canWrite(voter) && voter.regainsVoter;
  if (!situation.isPinned && others.some(regains)) return transfer('connectivity', regains);

  // Transfer only if a whole quorum is faster. If every quorum includes a slow disk, commits take as long under any leader.
  const isFaster = (voter: Voter): boolean => canWrite(voter) && outpaces(voter.lagMs, syncMs);
  if (syncMs >= LEADER_CHOICE.slowSync * electionTimeoutMs && isQuorum(isFaster))
    return transfer('disk-slow', (voter) => isFaster(voter) && !voter.losesMember);

  if (situation.isPinned) return { action: 'stay' };
  const preferred = others.filter(
    (voter) => canWrite(voter) && !voter.losesMember && voter.priority > situation.priority,
  );
  const waitsForHigher = ({ priority, probationLeftMs }: Voter): boolean =>
    preferred.some(
      (other) =>
        other.priority > priority && other.probationLeftMs <= probationLeftMs + PRIORITY.waitForHigherMs,
    );
  return transfer(
    'priority',
    (voter) => preferred.includes(voter) && voter.probationLeftMs <= 0 && !waitsForHigher(voter),
  );
}

/** Whether the first duration is shorter by more than queueing and jitter explain. */
export function outpaces(fastMs: number, slowMs: number): boolean {
  return LEADER_CHOICE.speedup * fastMs < slowMs;
}

function isConnected({ connectedSinceMs }: Voter): boolean {
  return connectedSinceMs !== undefined;
}

/** The best successor comes first. Health counts before connectivity, and that before priority. */
function rank(voters: Voter[], { electionTimeoutMs }: Situation): Voter[] {
  const merits: readonly ((voter: Voter) => number)[] = [
    ({ isResponding, awaitsSnapshot }) => Number(isResponding && !awaitsSnapshot),
    ({ lagMs }) => Number(lagMs < electionTimeoutMs / 2),
    ({ isDiskFull }) => Number(!isDiskFull),
    ({ reach }) => reach,
    ({ priority, isProven }) => (isProven ? priority : Math.min(priority, 0)),
    ({ acknowledged }) => acknowledged,
    ({ connectedSinceMs = 0 }) => -connectedSinceMs,
  ];
  return voters.sort((a, b) => merits.reduce((order, merit) => order || merit(b) - merit(a), 0));
}
