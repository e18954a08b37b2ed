// The one count of working voters. `doctor`, the console, `etcdutl recover` and self-healing each observe the members in their own
// way, and all count them here.

/**
 * What a member contributes to a quorum. `degraded`: it still votes and appends entries, but refuses some writes, as with a full disk.
 * `failed`: it is absent, or cannot write at all, even if it responds and serves reads.
 */
export type Ability = 'working' | 'degraded' | 'failed';

export interface VoterCount<T> {
  readonly voters: readonly T[];
  /** How many voters a quorum needs. */
  readonly quorum: number;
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

export function countVoters<T extends { readonly isLearner: boolean }>(
  members: readonly T[],
  abilityOf: (voter: T) => Ability,
): VoterCount<T> {
  const voters = members.filter(({ isLearner }) => !isLearner);
  const abilities = voters.map((voter) => abilityOf(voter));
  const working = voters.filter((_voter, at) => abilities[at] === 'working');
  const replicating = voters.filter((_voter, at) => abilities[at] !== 'failed');
  const quorum = (voters.length >> 1) + 1;
  return {
    voters,
    quorum,
    working,
    replicating,
    hasQuorum: working.length >= quorum,
    canCommit: replicating.length >= quorum,
  };
}
