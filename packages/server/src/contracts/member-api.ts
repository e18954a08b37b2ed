// The interface through which the APIs, the peer handlers and background work use a member.
//
// A request carries a sink, which is the callback object for its result. A write takes several turns of the event loop:
//   1. It waits in the backlog, which keeps the order of each connection, until the admission checks pass or refuse it.
//   2. The writes that are admitted in one turn are proposed as a batch. A follower forwards them to the leader.
//   3. Another thread writes and syncs the WAL, while the leader replicates the entries.
//   4. Once the entry is committed, and durable on this member, it is applied and the sink receives the result.
// A sink receives one result or error, unless it is canceled or shed first. That never happens inside `propose`, even for a
// refusal. See "The path of a put" in the package's DESIGN.md.

import type { EtcdError } from '@quorate/base';
import type {
  AlarmMember,
  AlarmRequest,
  AuthDisableRequest,
  AuthEnableRequest,
  AuthRoleAddRequest,
  AuthRoleDeleteRequest,
  AuthRoleGetRequest,
  AuthRoleGrantPermissionRequest,
  AuthRoleListRequest,
  AuthRoleRevokePermissionRequest,
  AuthStatusRequest,
  AuthUserAddRequest,
  AuthUserChangePasswordRequest,
  AuthUserDeleteRequest,
  AuthUserGetRequest,
  AuthUserGrantRoleRequest,
  AuthUserListRequest,
  AuthUserRevokeRoleRequest,
  CompactionRequest,
  DeleteRangeRequest,
  InternalAuthenticateRequest,
  LeaseGrantRequest,
  LeaseRevokeRequest,
  PutRequest,
  RangeRequest,
  TxnRequest,
  V2Request,
} from '@quorate/proto';
import type { Backend, MvccStore } from '@quorate/storage';
import type { V2Store } from '@quorate/v2store';
import type { Agreement, GoComparisons } from './agreement.ts';
import type { ClusterMember } from './cluster-member.ts';
import type { Fitness, Sickness } from './fitness.ts';
import type { InternalErrors } from './internal-errors.ts';
import type { PrefixQuotaReport } from './prefix-quota.ts';
import type { Waits } from './upkeep.ts';
import type { V2Applied } from './v2-applied.ts';
import type { WitnessStatus } from './witness.ts';

// ---------------------------------------------------------------------------------------------------- writes

/** The user who made a request, which is sent in the entry's header. Both fields are zero values while auth is off. */
export interface Requester {
  readonly username: string;
  readonly authRevision: number;
}

/**
 * A request that can be proposed to the log. `raw` is the encoded `request` exactly as the client sent it: the entry is built
 * around it if it is canonical. Otherwise, and with `raw` undefined, the member encodes `request` itself. `request` must not be
 * changed after `propose`. `requester` is undefined while auth is off.
 *
 * Checked by the caller: shape of the request (empty key, txn limits, duplicate keys, sort options, known alarm action). Checked
 * by the member before proposing: request size, quotas and alarms, overload, leader, stopping.
 */
export type RaftOp =
  | Op<'put', PutRequest>
  | Op<'deleteRange', DeleteRangeRequest>
  | Op<'txn', TxnRequest>
  /** With `physical`, the response waits until the compaction is complete and on disk. */
  | Op<'compaction', CompactionRequest>
  /** ID 0: the member chooses a random positive id. */
  | Op<'leaseGrant', LeaseGrantRequest>
  | Op<'leaseRevoke', LeaseRevokeRequest>
  | Op<'alarm', AlarmRequest>
  /** A v2 write, or a quorum read (`QGET`); the member sets `ID`. `raw` must be undefined. */
  | Op<'v2', V2Request>
  | Op<'memberAdd', MemberAddChange>
  | Op<'memberRemove', MemberRemoveChange>
  | Op<'memberUpdate', MemberUpdateChange>
  | Op<'memberPromote', MemberPromoteChange>
  | Op<'downgradeInfoSet', DowngradeInfo>
  | Op<'authEnable', AuthEnableRequest>
  | Op<'authDisable', AuthDisableRequest>
  | Op<'authStatus', AuthStatusRequest>
  | Op<'authenticate', InternalAuthenticateRequest>
  | Op<'authUserAdd', AuthUserAddRequest>
  | Op<'authUserDelete', AuthUserDeleteRequest>
  | Op<'authUserGet', AuthUserGetRequest>
  | Op<'authUserChangePassword', AuthUserChangePasswordRequest>
  | Op<'authUserGrantRole', AuthUserGrantRoleRequest>
  | Op<'authUserRevokeRole', AuthUserRevokeRoleRequest>
  | Op<'authUserList', AuthUserListRequest>
  | Op<'authRoleAdd', AuthRoleAddRequest>
  | Op<'authRoleDelete', AuthRoleDeleteRequest>
  | Op<'authRoleGet', AuthRoleGetRequest>
  | Op<'authRoleList', AuthRoleListRequest>
  | Op<'authRoleGrantPermission', AuthRoleGrantPermissionRequest>
  | Op<'authRoleRevokePermission', AuthRoleRevokePermissionRequest>;

/** One arm of RaftOp; all arms have the same shape and property order. */
export interface Op<K extends string, R> {
  readonly kind: K;
  readonly request: R;
  readonly raw: Uint8Array | undefined;
  readonly requester: Requester | undefined;
}

/** Adds a member that will listen on these peer URLs. @throws memberExists, peerUrlExists, tooManyLearners, … */
export interface MemberAddChange {
  readonly peerURLs: readonly string[];
  readonly isLearner: boolean;
}
export interface MemberRemoveChange {
  readonly id: bigint;
}
export interface MemberUpdateChange {
  readonly id: bigint;
  readonly peerURLs: readonly string[];
}
export interface MemberPromoteChange {
  readonly id: bigint;
  /** The caller's auth token, which a Go leader requires when the request is forwarded. */
  readonly token?: string | undefined;
}

/** Receives the result of a write. Implement it as a class with fixed fields, because one is allocated per request. */
export interface ResultSink {
  /**
   * Set by the owner when the request is cancelled or its deadline has passed. A cancelled write is dropped if it has not been
   * proposed. Otherwise it proceeds, but its result is not delivered.
   */
  cancelled: boolean;
  /** The write is in the log, or on its way to the leader: it can no longer be dropped. */
  proposed?(): void;
  /** Called when the member is sick and the write is certainly not in any log. Return true to refuse the write and drop it. */
  shed?(sickness: Sickness): boolean;
  /** The write was committed and applied. The kind of `result` equals the kind of the op. */
  done(result: ApplyResult): void;
  /** The write was refused, failed in apply, or has an unknown outcome (timeouts, `stopped`). */
  failed(error: EtcdError): void;
}

/**
 * The result of applying an entry. `revision` is for the response header. Key-values are encoded `mvccpb.KeyValue` bytes. They
 * are views of stored bytes, so do not modify them.
 */
export type ApplyResult =
  | PutResult
  | DeleteRangeResult
  | TxnResult
  | CompactionResult
  | LeaseGrantResult
  | LeaseRevokeResult
  | AlarmResult
  | V2Result
  | MembershipResult
  | PlainResult
  | AuthResult;

export interface PutResult {
  readonly kind: 'put';
  readonly revision: number;
  /** Encoded previous KeyValue, when asked for and there was one. */
  readonly prevKv: Uint8Array | undefined;
}
export interface DeleteRangeResult {
  readonly kind: 'deleteRange';
  readonly revision: number;
  readonly deleted: number;
  /** The encoded previous KeyValues if requested, and otherwise empty. Undefined if they exceed the response size limit. */
  readonly prevKvs: readonly Uint8Array[] | undefined;
  /** Set for a large delete: `prevKvs` as encoded `prev_kvs` fields of the response, which are much cheaper to send. */
  readonly prevKvFields?: readonly Uint8Array[];
}
export interface TxnResult {
  readonly kind: 'txn';
  readonly revision: number;
  readonly succeeded: boolean;
  /**
   * The encoded `repeated ResponseOp responses = 3` of TxnResponse, tags and lengths included, ready to append. Undefined if they
   * exceed the response size limit; the txn has still been applied.
   */
  readonly responses: Uint8Array | undefined;
}
export interface CompactionResult {
  readonly kind: 'compaction';
  readonly revision: number;
}
export interface LeaseGrantResult {
  readonly kind: 'leaseGrant';
  readonly revision: number;
  readonly id: bigint;
  readonly ttl: number;
}
export interface LeaseRevokeResult {
  readonly kind: 'leaseRevoke';
  readonly revision: number;
}
export interface AlarmResult {
  readonly kind: 'alarm';
  readonly revision: number;
  readonly alarms: readonly AlarmMember[];
}
/** v2 errors (`V2Error`) are results of the store, so they arrive inside `applied` and not through `failed`. */
export interface V2Result {
  readonly kind: 'v2';
  readonly revision: number;
  readonly applied: V2Applied;
}
export interface MembershipResult {
  readonly kind: 'memberAdd' | 'memberRemove' | 'memberUpdate' | 'memberPromote';
  readonly revision: number;
  /** The member added, updated or promoted; undefined for a removal. */
  readonly member: ClusterMember | undefined;
  /** All members after the change, ordered by id. */
  readonly members: readonly ClusterMember[];
}
/** Internal entries that only succeed or fail. */
export interface PlainResult {
  readonly kind: 'leaseCheckpoint' | 'clusterVersionSet' | 'clusterMemberAttrSet' | 'downgradeInfoSet';
  readonly revision: number;
}
/** The result of an auth request. `response` is the encoded response message without its header, and is usually empty. */
export interface AuthResult {
  readonly kind: 'auth';
  readonly revision: number;
  readonly response: Uint8Array;
}

// ----------------------------------------------------------------------------------------------------- reads

/** Called once. `ready` runs when everything that was committed before the read was requested has been applied. */
export interface ReadSink {
  cancelled: boolean;
  ready(): void;
  /** Called when the member is sick. Return true to refuse the read and drop it. */
  shed?(sickness: Sickness): boolean;
  failed(error: EtcdError): void;
}

/** The result of a RangeRequest. Key-values are encoded bytes in response order. */
export interface RangeOutcome {
  /** For the header: the store's current revision, even for an old read. */
  readonly revision: number;
  /** Keys in range, ignoring limit and filters. */
  readonly count: number;
  readonly more: boolean;
  readonly kvs: readonly Uint8Array[];
}

// ----------------------------------------------------------------------------------------------------- lease

export interface KeepAliveSink {
  cancelled: boolean;
  /** `ttl` seconds from now; 0: no such lease (not an error in etcd). */
  renewed(ttl: number): void;
  failed(error: EtcdError): void;
}

export interface TimeToLiveSink {
  cancelled: boolean;
  /** `keyFields` holds the encoded `keys` fields of a LeaseTimeToLiveResponse. If there is no such lease, `ttl` is −1. */
  answered(ttl: number, grantedTtl: number, keyFields: Uint8Array): void;
  failed(error: EtcdError): void;
}

export interface OwnedLease {
  readonly owner: string | undefined;
  readonly keyCount: number;
}

/** The member that forwarded a lease request, and that member's term, read after it received the request. */
export interface Forwarder {
  readonly memberId: bigint;
  readonly term: number;
}

export interface LeaseApi {
  /**
   * Renews a lease on the leader; a follower forwards the request. It waits if the lease has expired and is being revoked.
   * `cameMs` is the request's arrival time, if it was queued behind others.
   */
  keepAlive(id: bigint, sink: KeepAliveSink, cameMs?: number, forwarder?: Forwarder): void;
  /** Whether renewals go to a distant leader in batches, so that many should run at once. */
  batchesOverLongLink(): boolean;
  /** Remaining time, on the leader (forwarded by followers); `withKeys` adds the attached keys. */
  timeToLive(id: bigint, withKeys: boolean, sink: TimeToLiveSink, forwarder?: Forwarder): void;
  /** Ids of all leases, soonest expiry first. */
  leases(): readonly bigint[];
  /** The same in batches, between which the event loop may turn. */
  leasesInSteps(): Iterable<readonly bigint[]>;
  count(): number;
  /** Records who was granted a lease. Only this member knows the owner, and only until it restarts. */
  setOwner(id: bigint, owner: string): void;
  /** All leases. The iteration may take several turns. */
  owned(): Iterable<OwnedLease>;
  /** Keys attached to a lease, in byte order; undefined when it does not exist. For permission checks. */
  attachedKeys(id: bigint): readonly Uint8Array[] | undefined;
}

// ------------------------------------------------------------------------------------------------ membership

export interface MembershipApi {
  /** All members, ordered by id. */
  members(): readonly ClusterMember[];
  member(id: bigint): ClusterMember | undefined;
  /** Client URLs of all members, sorted (v2 `/v2/machines`). */
  clientURLs(): readonly string[];
  isRemoved(id: bigint): boolean;
  /** `major.minor.patch`, e.g. `3.7.0`; undefined until the leader has decided on it. */
  clusterVersion(): string | undefined;
  downgradeInfo(): DowngradeInfo;
}

/** A cluster-wide downgrade in progress, or none (`enabled` false, `targetVersion` empty). */
export interface DowngradeInfo {
  readonly enabled: boolean;
  readonly targetVersion: string;
}

// ------------------------------------------------------------------------------------------ status, counters

/** What Maintenance.Status reports beyond ids and indices. */
export interface MemberStatus {
  readonly dbSize: number;
  readonly dbSizeInUse: number;
  readonly dbSizeQuota: number;
  /** `major.minor.patch` of the storage schema; '' when unknown. */
  readonly storageVersion: string;
  /** As etcd lists them: "etcdserver: no leader", "memberID:… alarm:NOSPACE ", … */
  readonly errors: readonly string[];
  readonly downgradeInfo: DowngradeInfo;
}

/** Counters for metrics; live object, read at scrape time. Names follow etcd's metrics. */
export interface MemberCounters {
  readonly hasLeader: boolean;
  readonly isLeader: boolean;
  readonly isLearner: boolean;
  readonly leaderChangesSeen: number;
  readonly heartbeatSendFailures: number;
  readonly slowApplies: number;
  readonly slowReadIndexes: number;
  readonly readIndexesFailed: number;
  readonly proposalsCommitted: number;
  readonly proposalsApplied: number;
  readonly proposalsPending: number;
  readonly proposalsFailed: number;
  readonly leasesGranted: number;
  readonly leasesRevoked: number;
  readonly leasesRenewed: number;
  readonly leasesExpired: number;
  readonly snapshotsSaved: number;
}

/** Durations seen by the member, for histograms. All in milliseconds; every method must be cheap and never throw. */
export interface MemberObserver {
  walSynced(durationMs: number): void;
  walWritten(bytes: number, durationMs: number): void;
  snapshotSaved(durationMs: number): void;
  snapshotMarshalled(durationMs: number): void;
  snapshotSynced(durationMs: number): void;
  applied(durationMs: number, entries: number): void;
  leaseTtlGranted(ttlSeconds: number): void;
  /** At start, while the store is read: revisions so far. */
  restoring(revisions: number): void;
}

/** `/v2/stats/self`. The API formats the times as RFC 3339 with nanoseconds. */
export interface SelfStats {
  readonly name: string;
  readonly id: string;
  readonly state: 'StateFollower' | 'StateCandidate' | 'StateLeader' | 'StatePreCandidate';
  readonly startTimeMs: number;
  readonly leaderId: string;
  /** When the current leader was first seen, wall-clock ms. */
  readonly leaderSinceMs: number;
  readonly recvAppendRequests: number;
  readonly sendAppendRequests: number;
}

/** One follower in `/v2/stats/leader`; latencies in ms. */
export interface FollowerStats {
  readonly id: string;
  readonly latency: {
    readonly current: number;
    readonly average: number;
    readonly standardDeviation: number;
    readonly minimum: number;
    readonly maximum: number;
  };
  readonly success: number;
  readonly fail: number;
}

// --------------------------------------------------------------------------------------------------- the api

/** Everything that a server needs from its member. Methods are called on the member's thread, and throw only where documented. */
export interface MemberApi {
  readonly name: string;
  readonly memberId: bigint;
  readonly clusterId: bigint;
  /** Current revision of the key-value store. */
  revision(): number;
  /** Term of the last applied entry: `raft_term` of headers. */
  term(): number;
  /** Highest committed index. */
  committedIndex(): number;
  appliedIndex(): number;
  /** 0n while there is no leader. */
  leaderId(): bigint;
  isLeader(): boolean;
  isLearner(): boolean;
  /** Whether this is a learner in a Go etcd cluster. Such a learner never changes the cluster on its own initiative. */
  isPassive(): boolean;
  /** Undefined without --witness-url. */
  witnessStatus(): WitnessStatus | undefined;
  isStopping(): boolean;

  /** Adds a write to the backlog. Writes with the same `connection` keep their order. */
  propose(op: RaftOp, sink: ResultSink, connection?: unknown): void;
  /** Waits for a read index, which all reads of the turn share. Reads after that are linearizable. */
  readBarrier(sink: ReadSink): void;
  /**
   * Reads a range from the local store now, with sorting, filters, limit, keys_only and count_only. Call it after `readBarrier`,
   * or directly for a serializable read.
   * @throws EtcdError compacted, futureRevision, or answerTooLarge once more than `maxBytes` have been read
   */
  range(request: RangeRequest, maxBytes?: number): RangeOutcome;
  /** Runs a read-only txn on the local store now. Beyond `maxBytes`, the result has no `responses`. @throws EtcdError */
  readTxn(request: TxnRequest, maxBytes?: number): TxnResult;
  /** Checks that a write txn could be applied now. Call it after `readBarrier`. @throws EtcdError that the txn would fail with */
  checkTxn(request: TxnRequest): void;

  /** Reads, and the watch hub. Never write through it. */
  readonly kv: MvccStore;
  readonly backend: Backend;
  /** Reads, and v2 watches. Never write through it. */
  readonly v2: V2Store;
  readonly lease: LeaseApi;
  readonly membership: MembershipApi;
  /** Active alarms, ordered by member id and type. */
  alarms(): readonly AlarmMember[];
  /** Called after an alarm was raised or cleared. Returns a function to unsubscribe. */
  onAlarm(listener: () => void): () => void;
  /** Whether this member's data has been found to differ from the others'. Reads are refused until that is resolved. */
  isQuarantined(): boolean;

  readonly agreement: Agreement;
  /** Whether a peer last announced itself as Go etcd. */
  runsGo(id: bigint): boolean;
  /** For each Go member that has been compared, whether its keys differ from this member's. */
  readonly goDifferences: Map<bigint, boolean>;
  readonly goComparisons: GoComparisons;

  readonly fitness: Fitness;
  readonly waits: Waits;
  /** Undefined unless `--prefix-quota` is set. */
  readonly prefixQuotas: PrefixQuotaReport | undefined;
  status(): MemberStatus;
  readonly counters: MemberCounters;
  readonly internalErrors: InternalErrors;
  selfStats(): SelfStats;
  /** Undefined when this member is not the leader. */
  leaderStats(): readonly FollowerStats[] | undefined;

  /** Gives unused space back to the file system without blocking. @throws EtcdError */
  defragment(): Promise<void>;
  /** Whether a compaction may have left partly empty pages that a defragmentation would merge now. */
  readonly mayMergePages: boolean;
  /**
   * CRC-32C of the whole backend except its bookkeeping, for Maintenance.Hash. It is computed without blocking the event loop.
   */
  hash(): Promise<number>;
  /** Hands leadership over and waits until it has happened. @throws EtcdError notLeader, badLeaderTransferee, timeout */
  moveLeader(target: bigint): Promise<void>;

  /** Called after every leader change with the new ID, or 0n for no leader. Returns a function to unsubscribe. */
  onLeaderChange(listener: (leaderId: bigint) => void): () => void;
  /** Called once when the member begins to stop, so that open streams can end. Returns a function to unsubscribe. */
  onStopping(listener: () => void): () => void;
  /**
   * Called once this member has published its attributes and the cluster serves requests, or immediately if that is already so.
   */
  onReady(listener: () => void): () => void;
}
