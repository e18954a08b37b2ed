// How a member's history and data compare with its peers'. See member/history/DESIGN.md.
import type { Entry } from '@quorate/raft';
import type { History } from '@quorate/storage';
import type { LogPosition, RecoveryPoint } from './peer-report.ts';

export interface DigestStatus {
  /** The peers whose digest was equal or different at the last comparison. Other peers have no digest, or did not respond. */
  readonly equal: readonly bigint[];
  readonly different: readonly bigint[];
  /** Peers that differ from this member, agree with each other, and are a majority of all members. Empty without one. */
  readonly outvotedBy: readonly bigint[];
  /** This member's digest has kept differing from a peer's, and no majority of all members agrees with this member. */
  readonly isInDoubt: boolean;
  /** No majority backs this member, and a difference is in the v2 store, which HashKV cannot settle. */
  readonly isV2Disputed: boolean;
}

export interface Agreement {
  /** Undefined in a cluster founded by Go etcd or an earlier release, until that cluster has adopted a history ID. */
  history(): History | undefined;
  /** Whether the process at that member's peer URLs has another history. */
  isForeign(id: bigint): boolean;
  /** How far the log is known to be committed. */
  committed(): LogPosition;
  /** The entries after `index` that are still in memory, committed or not. */
  entriesAfter(index: number): Entry[];
  /** The recoveries that led to this history. */
  recoveryPoints(): readonly RecoveryPoint[];
  digests(): DigestStatus;
  /** Called after each comparison that found a difference. Returns a function to unsubscribe. */
  onDigestMismatch(listener: () => void): () => void;
}

/** The comparisons of keys with Go members since this member started or installed a snapshot. */
export interface GoComparisons {
  agreed: number;
  differed: number;
  /** The peer did not respond or made no progress, a compaction intervened, or a difference had yet to be confirmed. */
  inconclusive: number;
  /** The highest revision at which a comparison agreed. */
  revision: number;
  /** How many revisions up to `revision` were written after this member had caught up. Earlier ones may just be a copy. */
  newRevisions: number;
  /** When the first comparison ended, in Unix milliseconds, or 0. */
  sinceMs: number;
}
