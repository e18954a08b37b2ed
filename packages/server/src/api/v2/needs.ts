// What the v2 API needs of a member. The member's own seam satisfies it through member-needs.ts; tests bring a member
// that applies at once to a store.

import type { V2Request } from '@quorate/proto';
import type { V2Store } from '@quorate/v2store';
import type { QueuedCaller } from '../../admission/held-back.ts';
import type { FairQueues } from '../../admission/queues.ts';
import type { AccessControl } from '../../auth/access-control.ts';
import type { ClusterMember } from '../../contracts/cluster-member.ts';
import type { InternalErrors } from '../../contracts/internal-errors.ts';
import type {
  FollowerStats,
  MemberAddChange,
  MemberRemoveChange,
  MemberUpdateChange,
  ResultSink,
  SelfStats,
} from '../../contracts/member-api.ts';
import type { V2Observers } from '../../dispatch/v2-call.ts';
import type { V2PolicyNeeds } from '../../dispatch/v2-policy.ts';
import type { KeyCounters } from './key-counters.ts';

/** A change of membership as the seam takes it. */
export type V2MemberChange =
  | { readonly kind: 'memberAdd'; readonly change: MemberAddChange }
  | { readonly kind: 'memberRemove'; readonly change: MemberRemoveChange }
  | { readonly kind: 'memberUpdate'; readonly change: MemberUpdateChange };

/** All methods are called on the member's thread and do not throw. */
export interface V2Needs extends V2PolicyNeeds, V2Observers {
  readonly clusterId: bigint;
  readonly internalErrors: InternalErrors;
  /** Highest committed index: `X-Raft-Index`. */
  committedIndex(): number;
  /** `X-Raft-Term`. */
  term(): number;
  /** Unix milliseconds; TTLs are counted from it. */
  wallMs(): number;
  /** Monotonic milliseconds with a fraction: gives expirations their nanoseconds. */
  nowMs(): number;
  /** Calls `fn` in a later turn of the loop. */
  defer(fn: () => void): void;
  /** Local reads and watches. Never written through. */
  readonly store: V2Store;
  /** Puts a write or a QGET into the log. The result has the kind 'v2'. With a caller, it waits its turn. */
  propose(request: V2Request, sink: ResultSink, caller?: QueuedCaller): void;

  /** All members, ordered by id. */
  members(): readonly ClusterMember[];
  member(id: bigint): ClusterMember | undefined;
  isRemoved(id: bigint): boolean;
  /** 0n while there is no leader. */
  leaderId(): bigint;
  /** Client URLs of all members, sorted. */
  clientURLs(): readonly string[];
  proposeMembership(change: V2MemberChange, sink: ResultSink): void;

  selfStats(): SelfStats;
  /** Undefined when this member is not the leader. */
  leaderStats(): readonly FollowerStats[] | undefined;

  /**
   * Headers that every answer carries (cross-origin rules). Given here rather than set on the response beforehand,
   * which makes node:http take its slow way for each answer.
   */
  readonly commonHeaders: Readonly<Record<string, string>>;
  /** For metrics. */
  readonly counters?: KeyCounters | undefined;
}

/** What a server adds to its member. */
export interface V2Options extends V2Observers {
  readonly auth: AccessControl;
  readonly clientCertAuth: boolean;
  readonly queues?: FairQueues;
  /** See V2Needs. */
  readonly commonHeaders?: Readonly<Record<string, string>>;
  readonly counters?: KeyCounters;
}
