// The interface that the v2 API needs from a member. member-needs.ts adapts a real member to it; tests use one that
// applies requests directly to a store.

import type { Clock, TurnClock } from '@quorate/base';
import type { V2Request } from '@quorate/proto';
import type { V2Store } from '@quorate/v2store';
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
import type { QueuedCaller } from '../../member/admission/held-back.ts';
import type { FairQueues } from '../../member/admission/queues.ts';
import type { AccessControl } from '../../state/auth/access-control.ts';
import type { V2Observers } from '../dispatch/v2-call.ts';
import type { V2PolicyNeeds } from '../dispatch/v2-policy.ts';
import type { KeyCounters } from './key-counters.ts';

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
  /** TTLs are counted from `wallMs`, and the fraction of `nowMs` gives expirations their nanoseconds. */
  readonly clock: TurnClock & Pick<Clock, 'wallMs'>;
  /** For local reads and watches only. Writes go through `propose`. */
  readonly store: V2Store;
  /** Proposes a write or a QGET. The result has the kind 'v2'. With a caller, it goes through the fair write queue. */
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

  /** For metrics. */
  readonly counters?: KeyCounters | undefined;
}

/** What a server adds to its member. */
export interface V2Options extends V2Observers {
  readonly auth: AccessControl;
  readonly clientCertAuth: boolean;
  readonly hasOpenKeys?: boolean | undefined;
  readonly queues?: FairQueues;
  readonly counters?: KeyCounters;
}
