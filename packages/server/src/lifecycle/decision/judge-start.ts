// Decides from the configured peers' responses whether a starting member can never become ready, and why. A pure function.
import { FatalError, hex64 } from '@quorate/base';
import { compareHistories } from '@quorate/storage';
import { type Standing, UnusableData } from '../../contracts/healing.ts';
import { type ClusterView, displaces, overrules } from '../../datadir/evidence/authority.ts';
import { UNRELATED } from './without-data.ts';

/** Only a linearizable member list counts. That this member has no quorum at the moment proves nothing. */
export function judgeStart(
  own: ClusterView & { readonly memberId: bigint },
  standings: readonly Standing[],
): FatalError | undefined {
  for (const standing of standings) {
    if (standing.kind !== 'member' || standing.hasQuorum !== true) continue;
    const relation = compareHistories(own.history, standing.history);
    const cluster = `cluster ${hex64(standing.clusterId)}`;
    if (overrules(standing, own))
      return new UnusableData('superseded', `${cluster} was restored or recovered without this member`);
    // A restored member without an ID may be waiting for its peers to be restored too.
    if (relation === 'unrelated' && own.history?.id !== undefined && displaces(standing, own))
      return new FatalError(`${cluster} has another history. ${UNRELATED}`);
    const isOwn = standing.clusterId === own.clusterId && (relation === 'same' || relation === 'unknown');
    // A list that merely lacks this member may come from a disk that was reverted to before its addition.
    const isRemoved =
      standing.removed?.includes(own.memberId) ?? !standing.members.some(({ id }) => id === own.memberId);
    if (isOwn && isRemoved)
      return new UnusableData('removed', `member ${hex64(own.memberId)} was removed from ${cluster}`);
  }
  return undefined;
}
