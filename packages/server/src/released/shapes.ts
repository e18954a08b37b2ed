// The types of `quorate/server` that are looser than the server's own, because programs implement and mock them. See DESIGN.md.
import type { DiskSpace, EtcdError } from '@quorate/base';
import type { AlarmMember, RangeRequest, TxnRequest } from '@quorate/proto';
import type { ConfState, Message } from '@quorate/raft';
import type { BackendOptions, History } from '@quorate/storage';
import type { V2Store } from '@quorate/v2store';
import type { DigestStatus } from '../contracts/agreement.ts';
import type { ClusterMember } from '../contracts/cluster-member.ts';
import type { SickReason } from '../contracts/fitness.ts';
import type { InternalErrors } from '../contracts/internal-errors.ts';
import type {
  ApplyResult,
  FollowerStats,
  Forwarder,
  KeepAliveSink,
  MemberCounters,
  MemberStatus,
  MembershipApi,
  OwnedLease,
  RaftOp,
  RangeOutcome,
  SelfStats,
  TimeToLiveSink,
  TxnResult,
} from '../contracts/member-api.ts';
import type { LogPosition, PeerReport, RecoveryPoint, Rejection } from '../contracts/peer-report.ts';
import type { PrefixQuotaState } from '../contracts/prefix-quota.ts';
import type { PeerSoftware, SendTime, TransportCluster } from '../contracts/transport.ts';
import type { HeldBack, QueuedCaller } from '../member/admission/held-back.ts';
import type { CommonOptions } from '../member/options.ts';
import type { Backend, MvccStore } from './store-shapes.ts';

/** Reaches the other members. No method throws or waits; messages may be lost. */
export interface PeerTransport {
  /** Sends raft messages; those to unknown peers are dropped. */
  send(messages: readonly Message[], when: SendTime): void;
  /** Whether a proposal is on its way to this peer outside the stream, where a later one could overtake it. */
  isPostingProposal?(id: bigint): boolean;
  addPeer(id: bigint, peerURLs: readonly string[]): void;
  /** Also called with the member's own ID, when it has been removed. */
  removePeer(id: bigint): void;
  updatePeer(id: bigint, peerURLs: readonly string[]): void;
  /** Monotonic time since which the peer is connected; undefined while it is not. */
  activeSinceMs(id: bigint): number | undefined;
  /** Monotonic time at which a stream from the peer last ended, even if it was reopened at once. */
  streamEndedMs?(id: bigint): number | undefined;
  /** The version that a peer last reported (`3.4.23`); undefined while unknown. */
  versionOf(id: bigint): string | undefined;
  /** The software that a peer last reported, even if it is unreachable now; undefined before its first report. */
  softwareOf(id: bigint): PeerSoftware | undefined;
  /**
   * Asks the leader to renew a lease; resolves with the TTL, or 0 if there is no such lease. Rejects if the leader cannot be
   * reached. With `term`, this member's current one, the leader may count the request as a confirmation of its leadership.
   */
  renewLease(leader: bigint, leaseId: bigint, term?: number): Promise<number>;
  /** Whether this leader is far away, and takes renewals in batches. */
  batchesOverLongLink?(leader: bigint): boolean;
  /**
   * Asks the leader for a lease's time to live; undefined when there is no such lease. Rejects with an EtcdError when the
   * response is too large, and another when the leader cannot be reached. `keyFields` is `keys` still encoded, and far cheaper.
   */
  leaseTimeToLive(
    leader: bigint,
    leaseId: bigint,
    withKeys: boolean,
    term?: number,
  ): Promise<
    { ttl: number; grantedTtl: number; keys: readonly Uint8Array[]; keyFields?: Uint8Array } | undefined
  >;
  /** Asks the leader to promote a learner. Rejects with the leader's EtcdError, or another when it cannot be reached. */
  promoteMember(leader: bigint, id: bigint, token?: string): Promise<void>;
  /**
   * Asks whatever runs at a peer's URLs for its report. `done` is called in a later turn, with undefined if there is none.
   * Without it, the member waits for no reports.
   */
  askReport?(id: bigint, timeoutMs: number, done: (report: PeerReport | undefined) => void): void;
  stop(): Promise<void>;
}

/** What the transport needs of the member. */
export interface PeerReceiver {
  /** A message from a peer. */
  step(message: Message): void;
  /** Whether a snapshot from the leader may be received now. */
  takesSnapshots(): boolean;
  isRemoved(id: bigint): boolean;
  /** What this member tells its peers about itself. @param asker the report of the peer that has asked for it */
  report(asker?: PeerReport): PeerReport;
  /** Why messages from the sender of this report must not be passed to `step`, or undefined. */
  admit(sender: PeerReport): Rejection | undefined;
  reportUnreachable(id: bigint): void;
  reportSnapshot(id: bigint, succeeded: boolean): void;
  /** An append was sent, or could not be sent. */
  appendSent(id: bigint, latencyMs: number, succeeded: boolean): void;
  /** An append came from a leader. */
  appendReceived(): void;
  /** A connection for messages to a peer has been made. */
  peerReachable(id: bigint): void;
  /** A peer's process has exited: a connection broke, and its port refuses new ones. */
  peerGone(id: bigint): void;
  /** Everything that makes up a snapshot, as of now. */
  appliedState(): Readonly<{
    readonly backend: Backend;
    readonly v2: V2Store;
    readonly index: number;
    readonly term: number;
    readonly confState: ConfState;
  }>;
  /** Reports that the member cannot continue. */
  reportFailure(cause: unknown): void;
}

export interface Agreement {
  history(): History | undefined;
  isForeign(id: bigint): boolean;
  committed?(): LogPosition;
  recoveryPoints?: () => readonly RecoveryPoint[];
  digests(): DigestStatus;
  onDigestMismatch(listener: () => void): () => void;
}

// These two have only the properties of a mapped type, which lets a program pass them as a `Record<string, unknown>`.
export interface GoComparisons
  extends Omit<
    {
      agreed: number;
      differed: number;
      inconclusive: number;
      revision: number;
      newRevisions?: number;
      sinceMs: number;
    },
    never
  > {}

export interface Sickness
  extends Readonly<{
    readonly reason: SickReason;
    /** Whether the other members can serve. It is `doubtful` if too many of them refuse connections. */
    readonly othersServe: 'likely' | 'doubtful' | 'no';
    /** It has lasted much longer than an election, and nothing suggests that it is about to end. */
    readonly isLasting: boolean;
    /** The stall is over and only still reported, or enough peers respond for an election. */
    readonly isEnding?: boolean;
  }> {}

/** Receives the result of a write. */
export interface ResultSink {
  /** The owner sets it to stop waiting. The write is dropped unless it has been proposed, and no result is delivered. */
  cancelled: boolean;
  /** The write is in the log, or on its way to the leader, and can no longer be dropped. */
  proposed?(): void;
  /** The member is sick, and the write is certainly not in any log. Return true to drop it. */
  shed?(sickness: Sickness): boolean;
  /** The write was committed and applied. `result` has the same kind as the operation. */
  done(result: ApplyResult): void;
  /** The write was refused or failed. After a timeout or `stopped`, its outcome is unknown. */
  failed(error: EtcdError): void;
}

/** `ready` is called once everything that was committed before the read has been applied. */
export interface ReadSink {
  cancelled: boolean;
  /** The member is sick. Return true to drop the read. */
  shed?(sickness: Sickness): boolean;
  ready(): void;
  failed(error: EtcdError): void;
}

export interface Fitness {
  /** Undefined while the member is healthy. */
  readonly sickness: Sickness | undefined;
  readonly reasons: readonly SickReason[];
  readonly isOutOfTouch: boolean;
  readonly space: DiskSpace | undefined;
  readonly missingBytes?: readonly number[];
  readonly hasLostFiles?: boolean;
  readonly holdsProposals?: boolean;
  readonly compactionBound?: number;
  onChange(listener: () => void): () => void;
}

export interface Writes {
  readonly heldBack: HeldBack;
  propose(caller: QueuedCaller, op: RaftOp, sink: ResultSink): void;
  keepPlace?(caller: QueuedCaller, call: { readonly cancelled: boolean }): void;
  leavePlace?(caller: QueuedCaller): void;
}

export interface LeaseApi {
  /** Renews a lease on the leader. `cameMs` is when the request arrived, if it was queued. */
  keepAlive(id: bigint, sink: KeepAliveSink, cameMs?: number, forwarder?: Forwarder): void;
  /** Whether renewals go to a distant leader in batches, so that many should run at once. */
  batchesOverLongLink?(): boolean;
  /** Gets the remaining time from the leader. `withKeys` adds the attached keys. */
  timeToLive(id: bigint, withKeys: boolean, sink: TimeToLiveSink, forwarder?: Forwarder): void;
  /** The IDs of all leases, soonest expiry first. */
  leases(): readonly bigint[];
  /** The same in batches, between which the event loop may turn. */
  leasesInSteps?(): Iterable<readonly bigint[]>;
  count?(): number;
  /** Records who was granted a lease. Only this member knows it, until it restarts. */
  setOwner(id: bigint, owner: string): void;
  /** All leases. The iteration may take several turns. */
  owned(): Iterable<OwnedLease>;
  /** The keys of a lease in byte order, or undefined if it does not exist. */
  attachedKeys(id: bigint): readonly Uint8Array[] | undefined;
}

/** A running member. All methods are called on its thread, and throw only where they say so. */
export interface MemberApi {
  readonly name: string;
  readonly memberId: bigint;
  readonly clusterId: bigint;
  /** Reads, and v2 watches. Never write through it. */
  readonly v2: V2Store;
  readonly membership: MembershipApi;
  readonly counters: MemberCounters;
  readonly internalErrors: InternalErrors;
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
  isStopping(): boolean;
  /**
   * Answers a range from the local store now: sort, filters, limit, keys_only, count_only. Call after `readBarrier`,
   * or at once for a serializable read. @throws EtcdError (compacted, futureRevision; answerTooLarge once more than `maxBytes`
   * were read)
   */
  range(request: RangeRequest, maxBytes?: number): RangeOutcome;
  /** Answers a txn that holds only ranges, from the local store now. Beyond `maxBytes` it has no `responses`. @throws EtcdError */
  readTxn(request: TxnRequest, maxBytes?: number): TxnResult;
  /** Whether a txn that writes could be applied now. Call after `readBarrier`. @throws EtcdError what it would fail with */
  checkTxn(request: TxnRequest): void;
  /** Active alarms, ordered by member id and type. */
  alarms(): readonly AlarmMember[];
  /** Called after an alarm was raised or disarmed. Returns a function that unsubscribes. */
  onAlarm(listener: () => void): () => void;
  /** Whether this member's data was found to differ from the others'. Reads are refused until that is resolved. */
  isQuarantined(): boolean;
  status(): MemberStatus;
  selfStats(): SelfStats;
  /** Undefined when this member is not the leader. */
  leaderStats(): readonly FollowerStats[] | undefined;
  /** Gives unused space back to the file system without blocking. @throws EtcdError */
  defragment(): Promise<void>;
  /** The CRC-32C of the whole backend except bookkeeping, as in Maintenance.Hash. It is computed off the event loop. */
  hash(): Promise<number>;
  /** Hands leadership over and waits until it has happened. @throws EtcdError notLeader, badLeaderTransferee, timeout */
  moveLeader(target: bigint): Promise<void>;
  /** Called after every change of leader (0n: none) with the new id. Returns a function that unsubscribes. */
  onLeaderChange(listener: (leaderId: bigint) => void): () => void;
  /** Called once when the member begins to stop: open streams should end. Returns a function that unsubscribes. */
  onStopping(listener: () => void): () => void;
  /** Called once when this member has published itself and the cluster serves requests (at once if it already has). */
  onReady(listener: () => void): () => void;
  /** Queues a write. Writes with the same `connection` keep their order. */
  propose(op: RaftOp, sink: ResultSink, connection?: unknown): void;
  /** Waits for a read index, after which a local read is linearizable. */
  readBarrier(sink: ReadSink): void;
  /** Reads, and the watch hub. Never write through it. */
  readonly kv: MvccStore;
  readonly backend: Backend;
  readonly lease: LeaseApi;
  readonly prefixQuotas?: { readonly isEnforced: boolean; states(): PrefixQuotaState[] } | undefined;
}

/** A running server. */
export interface EmbeddedServer {
  readonly member: MemberApi;
  /**
   * Whether the member has stopped to restart with a new store or identity, and is not running yet. `stop` waits for it,
   * which may take minutes. The data on disk also survives an exit at this time.
   */
  readonly isBetweenMembers: boolean;
  /** Stops serving, then stops the member. Resolves when everything is on disk and closed. */
  stop(): Promise<void>;
}

/** A member that is about to start. */
export interface StartingMember {
  readonly memberId: bigint;
  readonly clusterId: bigint;
  readonly kv: MvccStore;
  readonly backend: Pick<Backend, 'size'>;
  readonly members: readonly ClusterMember[];
}

/**
 * The options of `createMember`. Settings have the same names as in `ServerConfig` and their flag's default, except that
 * `snapshotCount` defaults to 10 000. Times are in milliseconds.
 */
export interface MemberOptions extends CommonOptions {
  /** Opens the backend; `path` is a directory of its own. Default: LMDB. */
  readonly openBackend?: (path: string, options: BackendOptions) => Backend | Promise<Backend>;
  /** Connections to peers; needed as soon as the cluster has any. */
  readonly createTransport?: (receiver: PeerReceiver, cluster: TransportCluster) => PeerTransport;
  /** Inspects the restored state before the member contacts its peers. A rejection aborts the start. */
  readonly beforeStart?: (member: StartingMember) => Promise<void>;
}
