// The one count of working voters. `doctor`, the console, `etcdutl recover` and self-healing each observe the members in their own
// way, and all count them here.

/**
 * What a member contributes to a quorum. `degraded`: it still votes and appends entries, but refuses some writes, as with a full disk.
 * `failed`: it is absent, or cannot write at all, even if it responds and serves reads.
 */
export type Ability = 'working' | 'degraded' | 'failed';

export interface VoterCount<T> {
  readonly voters: readonly T[];
  /** How many voters a quorum needs: a majority, or 1 if the holder of a witness's record replicates. */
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

/** @param isHolder whether a voter holds the witness's record, which makes it a quorum by itself if there are two voters */
export function countVoters<T extends { readonly isLearner: boolean }>(
  members: readonly T[],
  abilityOf: (voter: T) => Ability,
  isHolder: (voter: T) => boolean = () => false,
): VoterCount<T> {
  const voters = members.filter(({ isLearner }) => !isLearner);
  const abilities = voters.map((voter) => abilityOf(voter));
  const working = voters.filter((_voter, at) => abilities[at] === 'working');
  const replicating = voters.filter((_voter, at) => abilities[at] !== 'failed');
  const quorumAmong = (some: readonly T[]): number =>
    voters.length === 2 && some.some(isHolder) ? 1 : (voters.length >> 1) + 1;
  const quorum = quorumAmong(replicating);
  return {
    voters,
    quorum,
    working,
    replicating,
    hasQuorum: working.length >= quorumAmong(working),
    canCommit: replicating.length >= quorum,
  };
}
