// Which of two clusters that share addresses has replaced the other. A newer history alone says nothing: operators restore one
// member to repair it, and restore or copy data to try something out. No I/O and no state.
import { compareHistories } from '@quorate/storage';
import type { ClusterMember } from '../../contracts/cluster-member.ts';
import type { MemberStanding } from '../../contracts/healing.ts';

export interface ClusterView extends Pick<MemberStanding, 'clusterId' | 'history'> {
  readonly members: readonly Pick<ClusterMember, 'peerURLs' | 'clientURLs' | 'isLearner'>[];
}

export function sharesUrl(these: readonly string[], those: readonly string[]): boolean {
  return these.some((url) => those.includes(url));
}

export function lists({ members }: Pick<ClusterView, 'members'>, urls: readonly string[]): boolean {
  return members.some(({ peerURLs }) => sharesUrl(peerURLs, urls));
}

export const hasStarted = ({ clientURLs }: Pick<ClusterMember, 'clientURLs'>): boolean =>
  clientURLs.length > 0;

/** Whether members of `other` have started at the addresses of most of the voters of `own`, which thus has no quorum left. */
export function displaces(other: ClusterView, own: ClusterView): boolean {
  const started = { members: other.members.filter(hasStarted) };
  const voters = own.members.filter(({ isLearner }) => !isLearner);
  return 2 * voters.filter(({ peerURLs }) => lists(started, peerURLs)).length > voters.length;
}

/** Whether a person has ordered `other` to replace `own`: by recovering one of its members, or by restoring most of them. */
export function overrules(other: ClusterView, own: ClusterView): boolean {
  if (compareHistories(own.history, other.history) !== 'successor') return false;
  return (other.history?.kind === 'recovered' && other.clusterId === own.clusterId) || displaces(other, own);
}

/** Whether `other`, which responds at `urls`, was restored in the place of too few members of `own` to replace it. */
export function isRestoredMinority(other: ClusterView, urls: readonly string[], own: ClusterView): boolean {
  const relation = compareHistories(own.history, other.history);
  if (other.history?.kind !== 'restored' || relation === 'same' || relation === 'predecessor') return false;
  // A member that is joining `other` does not know its history yet.
  if (relation === 'unknown' && other.clusterId === own.clusterId) return false;
  return lists(own, urls) && !displaces(other, own);
}

export function restoredMinorityAdvice(urls: readonly string[]): string {
  return (
    `${urls} was restored from a backup, but a restored minority does not replace its cluster. To keep the cluster's data, ` +
    "move that member's data directory aside. To go back to the backup, stop every member, that one too, and restore " +
    'each from the same file with the full --initial-cluster'
  );
}
