// Decides whether a member's data matches the cluster's, by comparing the members' current hashes. No member has more than one
// vote.
import { voteAmong } from '@quorate/admin/voters';
import type { DigestStatus } from '../../contracts/agreement.ts';
import type { PeerHash } from '../../peer/requests/hash.ts';

export type HashVerdict =
  /** This member has the same data as a majority of all members. */
  | { readonly kind: 'sound' }
  /** A majority of all members agree on data that differs from this member's. */
  | { readonly kind: 'corrupt'; readonly agreeing: readonly bigint[] }
  /** There is no majority: too many members do not respond, are at other revisions, or differ among themselves. */
  | { readonly kind: 'unclear' };

/**
 * @param members all members of the cluster, including this one and those that did not respond
 * @param runsGo Go members share their faults, so together they have one vote against this member
 */
export function judge(
  own: PeerHash,
  others: ReadonlyMap<bigint, PeerHash>,
  members: number,
  runsGo: (id: bigint) => boolean = () => false,
): HashVerdict {
  const groups = new Map<string, bigint[]>();
  for (const [id, hash] of others) {
    const text = textOf(hash);
    const same = groups.get(text);
    if (same === undefined) groups.set(text, [id]);
    else same.push(id);
  }
  const withUs = groups.get(textOf(own)) ?? [];
  const vote = voteAmong(members);
  if (vote.isWonBy(withUs.length + 1)) return { kind: 'sound' };
  const votes = (ids: bigint[]): number => new Set(ids.map((id) => (runsGo(id) ? 'go' : id))).size;
  const agreeing = [...groups.values()].find((ids) => ids !== withUs && vote.isWonBy(votes(ids)));
  return agreeing === undefined ? { kind: 'unclear' } : { kind: 'corrupt', agreeing };
}

/** HashKV does not cover the v2 store, so equal hashes clear a member only if the digests do not contradict them. */
export function withDigests(verdict: HashVerdict, digests: DigestStatus | undefined): HashVerdict {
  if (verdict.kind !== 'sound' || digests === undefined) return verdict;
  if (digests.outvotedBy.length > 0) return { kind: 'corrupt', agreeing: digests.outvotedBy };
  return digests.isV2Disputed ? { kind: 'unclear' } : verdict;
}

function textOf({ hash, revision, compactRevision }: PeerHash): string {
  return `${hash} ${revision} ${compactRevision}`;
}
