// What --self-heal asks of the other members, and what it tells the member that it starts.
import { FatalError } from '@quorate/base';
import type { FoundedCluster, History } from '@quorate/storage';
import type { ClusterMember } from './cluster-member.ts';
import type { MemberPromoteChange } from './member-api.ts';

/** The state of the process at a peer URL. */
export type Standing = SilentStanding | WaitingStanding | MemberStanding;

export interface SilentStanding {
  readonly kind: 'silent';
  readonly reason: string;
}

/** A process that runs --self-heal and has no member yet. */
export interface WaitingStanding {
  readonly kind: 'waiting';
  /** Random, and new for each wait: while a process responds with the same token, it has not voted. */
  readonly token: string;
  /** The ID of the cluster that it is prepared to found. Undefined if it has data, or may only join. */
  readonly founds: bigint | undefined;
}

export interface MemberStanding {
  readonly kind: 'member';
  readonly clusterId: bigint;
  readonly members: readonly ClusterMember[];
  readonly history: History | undefined;
  /** True after a linearizable read. Undefined for Go etcd and Quorate 0.2, which do not say. */
  readonly hasQuorum: boolean | undefined;
  /** It has founded the cluster, and has not seen an election yet. */
  readonly isPristine: boolean;
  /** The tokens of the processes that were empty when it founded the cluster. */
  readonly foundedWith: readonly string[];
  /** Its peer port requires a client certificate, and therefore accepts a `RosterChange`. */
  readonly acceptsChanges: boolean;
}

export type RosterChange =
  | { readonly kind: 'remove'; readonly id: bigint }
  | { readonly kind: 'addLearner'; readonly peerURLs: readonly string[] }
  | { readonly kind: 'promote'; readonly id: bigint };

/** A promotion that any member may propose, because the learner itself has reported that it has caught up. */
export interface AttestedPromotion extends MemberPromoteChange {
  readonly isCaughtUp: true;
}

export interface OpenedIdentity {
  readonly memberId: bigint;
  readonly clusterId: bigint;
}

/** The identity of a member whose WAL has no entries yet. */
export interface NewIdentity extends OpenedIdentity {
  /** Set if the member founds the cluster. */
  readonly founding: FoundedCluster | undefined;
  /** The members of the cluster that it joins. */
  readonly remotes: readonly ClusterMember[];
}

/** Replaces --initial-cluster and discovery. */
export interface MemberOrigin {
  /** Undefined for a restart, which then fails with `UnusableData` unless the WAL has entries. */
  readonly identity: NewIdentity | undefined;
  readonly foundedWith: readonly string[];
  /** Called when the WAL is open. */
  readonly onOpened?: (identity: OpenedIdentity) => void;
}

export type DataTrouble = 'blank' | 'damaged log' | 'damaged store' | 'removed' | 'superseded';

/** The member cannot go on with its data, but a new member could take its place. */
export class UnusableData extends FatalError {
  readonly trouble: DataTrouble;

  constructor(trouble: DataTrouble, reason: string, options: { exitCode?: number; cause?: unknown } = {}) {
    super(reason, options);
    this.trouble = trouble;
  }
}
