// Finds the members whose data differs from the rest, by a pure comparison of their hashes.

import { voteAmong } from '@quorate/admin/voters';
import type { PeerHash } from '../../peer/requests/hash.ts';
import { UNKNOWN_MEMBER } from './alarm.ts';

export interface Comparison {
  readonly localId: bigint;
  /** This member's hash, computed before the others were asked. */
  readonly own: PeerHash;
  /** This member's revisions after the others have responded and everything committed by then has been applied. */
  readonly revision: number;
  readonly compactRevision: number;
  readonly answers: ReadonlyMap<bigint, PeerHash>;
  /** The number of cluster members, including those that did not respond. */
  readonly members: number;
}

export interface Difference {
  readonly id: bigint;
  readonly reason: string;
}

/**
 * The differences from the leader's point of view. A follower cannot have a higher revision or compact revision than the leader.
 * Members with the same compact revision must have equal hashes. If they do not, the members outside the majority are reported,
 * or UNKNOWN_MEMBER if there is no majority.
 */
export function differences(comparison: Comparison): Difference[] {
  const { localId, own, revision, compactRevision, answers, members } = comparison;
  const found: Difference[] = [];
  const votes = new Map([[localId, own.hash]]);
  for (const [id, peer] of answers) {
    if (peer.revision > revision) {
      found.push({ id, reason: "its revision is above the leader's" });
    } else if (peer.compactRevision > compactRevision) {
      found.push({ id, reason: "its compact revision is above the leader's" });
    } else if (peer.compactRevision === own.compactRevision) votes.set(id, peer.hash);
  }
  for (const id of outvoted(votes, members)) {
    const reason =
      id === UNKNOWN_MEMBER
        ? 'hashes differ, and none has a majority'
        : "its hash differs from the majority's";
    found.push({ id, reason });
  }
  return found;
}

/**
 * The members whose hash differs from that of a majority of all members, or UNKNOWN_MEMBER if hashes differ without a majority.
 */
export function outvoted(votes: ReadonlyMap<bigint, number>, members: number): bigint[] {
  const groups = new Map<number, bigint[]>();
  for (const [id, hash] of votes) {
    const same = groups.get(hash);
    if (same === undefined) groups.set(hash, [id]);
    else same.push(id);
  }
  if (groups.size <= 1) return [];
  const majority = [...groups.values()].find((ids) => voteAmong(members).isWonBy(ids.length));
  if (majority === undefined) return [UNKNOWN_MEMBER];
  return [...groups.values()].filter((ids) => ids !== majority).flat();
}
