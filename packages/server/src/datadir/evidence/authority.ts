// Which of two clusters that share addresses has replaced the other. A newer history alone says nothing: operators restore one
// member to repair it, and restore or copy data to try something out. No I/O and no state.
import { majorityOf, voteAmong } from '@quorate/admin/voters';
import { compareHistories, computeClusterId } from '@quorate/storage';
import type { ClusterMember } from '../../contracts/cluster-member.ts';
import type { MemberStanding } from '../../contracts/healing.ts';

export interface ClusterView extends Pick<MemberStanding, 'clusterId' | 'history' | 'removed'> {
  readonly members: readonly (Pick<ClusterMember, 'peerURLs' | 'clientURLs' | 'isLearner'> & {
    readonly id?: bigint;
  })[];
}

/** Bounds the search for a cluster's founders to some tens of milliseconds. */
const MAX_FOUNDER_GUESSES = 10_000;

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
  return majorityOf(own.members).canServe(({ peerURLs }) => lists(started, peerURLs));
}

function* subsets(ids: readonly bigint[], size: number): Generator<bigint[]> {
  if (size === 0) yield [];
  else
    for (const [at, id] of ids.entries())
      for (const rest of subsets(ids.slice(at + 1), size - 1)) yield [id, ...rest];
}

/**
 * The founders of a restored cluster, if a quorum of them is a minority of the old cluster's `voters`. Otherwise the result is
 * undefined: such a cluster cannot add a member until an operator has restored a majority.
 *
 * A cluster's ID is a hash of its founders' IDs, in every release. For example, if m1 was restored alone and m2 has joined it, the ID is
 * the hash of m1's. If there are too many subsets to try, the result is empty.
 * @param ids of the members that the restored cluster has or has had
 */
export function fewFounders(clusterId: bigint, ids: readonly bigint[], voters: number): bigint[] | undefined {
  let guesses = 0;
  for (let size = 1; !voteAmong(voters).isWonBy(voteAmong(size).needed); size++) {
    for (const founders of subsets([...new Set(ids)], size)) {
      if (computeClusterId(founders) === clusterId) return founders;
      if (++guesses === MAX_FOUNDER_GUESSES) return [];
    }
  }
  return undefined;
}

/** `displaces`, without the members that have joined a restored minority. */
function isRestoredMajority(other: ClusterView, own: ClusterView): boolean {
  if (!displaces(other, own)) return false;
  const ids = [...other.members.flatMap(({ id }) => id ?? []), ...(other.removed ?? [])];
  const founders = fewFounders(other.clusterId, ids, majorityOf(own.members).voters.length);
  const members = other.members.filter(({ id = 0n }) => founders?.includes(id) ?? true);
  return displaces({ ...other, members }, own);
}

/** Whether a person has ordered `other` to replace `own`: by recovering one of its members, or by restoring most of them. */
export function overrules(other: ClusterView, own: ClusterView): boolean {
  if (compareHistories(own.history, other.history) !== 'successor') return false;
  return (
    (other.history?.kind === 'recovered' && other.clusterId === own.clusterId) ||
    isRestoredMajority(other, own)
  );
}

/** Whether `other` runs in the place of most members of `own` only because some of them have joined a restored minority. */
export function isGrownMinority(other: ClusterView, own: ClusterView): boolean {
  const isSuccessor = compareHistories(own.history, other.history) === 'successor';
  return isSuccessor && displaces(other, own) && !overrules(other, own);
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
