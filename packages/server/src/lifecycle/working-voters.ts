// Counts a cluster's working voters from what its members report about themselves (`Standing`).
import { type Ability, abilityOfRunning, countVoters, type VoterCount } from '@quorate/admin/voters';
import type { ClusterMember } from '../contracts/cluster-member.ts';
import type { MemberStanding, Standing } from '../contracts/healing.ts';
import { sharesUrl } from '../datadir/evidence/authority.ts';

export interface Response {
  readonly urls: readonly string[];
  readonly standing: Standing;
}

/** A member that is sick without saying why is not known to work, and not proven to have failed. */
export function abilityIn({ isSick, sickCauses }: MemberStanding): Ability {
  if (sickCauses === undefined) return isSick === true ? 'degraded' : 'working';
  return abilityOfRunning((cause) => sickCauses.includes(cause));
}

/**
 * `abilityIn`, for a step that cannot be undone, such as a recovery. A stall is only a timeout: the member commits again as soon as
 * its disk responds.
 */
export function abilityAfterStall(standing: MemberStanding): Ability {
  const sickCauses = standing.sickCauses?.filter((cause) => !cause.endsWith('-stalled'));
  return abilityIn({ ...standing, ...(sickCauses && { sickCauses }) });
}

/** Counts the voters that a member lists. One counts if a member of the same cluster has responded at its peer URL. */
export function votersOf(
  { clusterId, members }: MemberStanding,
  responses: readonly Response[],
): VoterCount<ClusterMember> {
  const standingOf = ({ peerURLs }: ClusterMember): MemberStanding | undefined => {
    for (const { urls, standing } of responses) {
      if (standing.kind === 'member' && standing.clusterId === clusterId && sharesUrl(urls, peerURLs))
        return standing;
    }
    return undefined;
  };
  const abilityOf = (standing: MemberStanding | undefined): Ability =>
    standing ? abilityIn(standing) : 'failed';
  return countVoters(
    members,
    (voter) => abilityOf(standingOf(voter)),
    (voter) => standingOf(voter)?.isAlone === true,
  );
}
