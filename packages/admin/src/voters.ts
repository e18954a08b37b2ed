// The one model of a quorum: who can serve without whom, for a majority and for a pair with a witness. Each caller observes the
// members in its own way, and asks here. Only the Raft core and etcd's checks of a membership change count for themselves.

type Member = object & { readonly isLearner?: boolean };
type Test<T> = (voter: T) => boolean;

export class Quorum<T extends Member> {
  readonly voters: readonly T[];
  /** How many voters can serve together, whichever they are. */
  readonly majority: number;
  readonly #holders: readonly T[];

  /** @param isHolder whether a voter holds the witness's record, which makes it a quorum by itself if there are two voters */
  constructor(members: readonly T[], isHolder: Test<T>) {
    this.voters = members.filter(({ isLearner }) => isLearner !== true);
    this.majority = voteAmong(this.voters.length).needed;
    this.#holders = this.voters.length === 2 ? this.voters.filter(isHolder) : [];
  }

  /** Whether these voters can elect a leader and commit without the others. */
  canServe(isUp: Test<T>): boolean {
    return this.voters.filter(isUp).length >= this.neededOf(isUp);
  }

  canServeWithout(isAway: Test<T>): boolean {
    return this.canServe((voter) => !isAway(voter));
  }

  /** How many voters a quorum needs while these are up. */
  neededOf(isUp: Test<T>): number {
    return this.#holders.some(isUp) ? 1 : this.majority;
  }

  /** How many of these voters may fail, whichever they are, while the rest can serve. It assumes that the record stays where it is. */
  failuresSurvived(isUp: Test<T>): number {
    return Math.max(0, this.voters.filter(isUp).length - this.majority);
  }
}

/** The quorum of a caller that does not look at the witness. To it, neither member of a pair can serve alone. */
export function majorityOf<T extends Member>(members: readonly T[]): Quorum<T> {
  return new Quorum(members, () => false);
}

export interface Vote {
  readonly needed: number;
  isWonBy(agreeing: number): boolean;
}

/**
 * A vote on whose data or history is right. It is no quorum: the caller chooses who takes part, learners too, and no witness breaks
 * a tie. One member of a pair therefore never wins against the other.
 */
export function voteAmong(members: number): Vote {
  const needed = Math.floor(members / 2) + 1;
  return { needed, isWonBy: (agreeing) => agreeing >= needed };
}

/**
 * What a member contributes to a quorum. `degraded`: it still votes and appends entries, but refuses some writes, as with a full disk.
 * `failed`: it is absent, or cannot write at all, even if it responds and serves reads.
 */
export type Ability = 'working' | 'degraded' | 'failed';

export interface VoterCount<T> {
  readonly voters: readonly T[];
  readonly working: readonly T[];
  /** The working and the degraded voters. */
  readonly replicating: readonly T[];
  /** The working voters are a quorum, so the cluster can accept every write. */
  readonly hasQuorum: boolean;
  /** The replicating voters are a quorum, so the cluster can commit entries, and needs no recovery. */
  readonly canCommit: boolean;
}

/** For a running member. @param isSick whether it reports this `reason` of the metric `quorate_member_sick` */
export function abilityOfRunning(isSick: (reason: string) => boolean): Ability {
  if (['files-lost', 'disk-stalled', 'apply-stalled'].some(isSick)) return 'failed';
  return isSick('disk-full') ? 'degraded' : 'working';
}

/** Asks the `Quorum` about the voters that work, and about those that replicate. */
export function countVoters<T extends Member>(
  members: readonly T[],
  abilityOf: (voter: T) => Ability,
  isHolder: Test<T>,
): VoterCount<T> {
  const quorum = new Quorum(members, isHolder);
  const abilities = new Map(quorum.voters.map((voter) => [voter, abilityOf(voter)]));
  const works = (voter: T): boolean => abilities.get(voter) === 'working';
  const replicates = (voter: T): boolean => abilities.get(voter) !== 'failed';
  return {
    voters: quorum.voters,
    working: quorum.voters.filter(works),
    replicating: quorum.voters.filter(replicates),
    hasQuorum: quorum.canServe(works),
    canCommit: quorum.canServe(replicates),
  };
}
