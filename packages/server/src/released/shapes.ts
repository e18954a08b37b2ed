// The types of `quorate/server` that are looser than the server's own, because programs implement and mock them. See DESIGN.md.
import type { EtcdError } from '@quorate/base';
import type { AlarmMember, RangeRequest, TxnRequest } from '@quorate/proto';
import type { Message } from '@quorate/raft';
import type { BackendOptions } from '@quorate/storage';
import type {
  DigestStatus,
  Agreement as StrictAgreement,
  GoComparisons as StrictComparisons,
} from '../contracts/agreement.ts';
import type { Fitness as StrictFitness, Sickness as StrictSickness } from '../contracts/fitness.ts';
import type {
  ApplyResult,
  FollowerStats,
  Forwarder,
  KeepAliveSink,
  MemberStatus,
  OwnedLease,
  RaftOp,
  RangeOutcome,
  SelfStats,
  LeaseApi as StrictLeaseApi,
  MemberApi as StrictMemberApi,
  ReadSink as StrictReadSink,
  ResultSink as StrictResultSink,
  TimeToLiveSink,
  TxnResult,
} from '../contracts/member-api.ts';
import type { PeerReport, Rejection } from '../contracts/peer-report.ts';
import type { PrefixQuotaState } from '../contracts/prefix-quota.ts';
import type { StartingMember as StrictStartingMember } from '../contracts/startup.ts';
import type {
  PeerSoftware,
  SendTime,
  PeerReceiver as StrictReceiver,
  PeerTransport as StrictTransport,
  TransportCluster,
} from '../contracts/transport.ts';
import type { EmbeddedServer as StrictServer } from '../embed/server.ts';
import type { QueuedCaller } from '../member/admission/held-back.ts';
import type { Writes as StrictWrites } from '../member/admission/queues.ts';
import type { MemberOptions as StrictOptions } from '../member/options.ts';
import type { Backend, MvccStore, Optional } from './store-shapes.ts';

/** Reaches the other members. No method throws or waits; messages may be lost. */
export interface PeerTransport
  extends Optional<
    Omit<StrictTransport, 'askReport'>,
    'isPostingProposal' | 'streamEndedMs' | 'batchesOverLongLink'
  > {
  send(messages: readonly Message[], when: SendTime): void;
  isPostingProposal?(id: bigint): boolean;
  addPeer(id: bigint, peerURLs: readonly string[]): void;
  removePeer(id: bigint): void;
  updatePeer(id: bigint, peerURLs: readonly string[]): void;
  activeSinceMs(id: bigint): number | undefined;
  streamEndedMs?(id: bigint): number | undefined;
  versionOf(id: bigint): string | undefined;
  softwareOf(id: bigint): PeerSoftware | undefined;
  renewLease(leader: bigint, leaseId: bigint, term?: number): Promise<number>;
  batchesOverLongLink?(leader: bigint): boolean;
  promoteMember(leader: bigint, id: bigint, token?: string): Promise<void>;
  stop(): Promise<void>;
  leaseTimeToLive(
    ...request: Parameters<StrictTransport['leaseTimeToLive']>
  ): ReturnType<StrictTransport['leaseTimeToLive']>;
  askReport?(...request: Parameters<NonNullable<StrictTransport['askReport']>>): void;
}

/** What the transport needs of the member. */
export interface PeerReceiver extends Omit<StrictReceiver, 'appliedState'> {
  step(message: Message): void;
  takesSnapshots(): boolean;
  isRemoved(id: bigint): boolean;
  report(asker?: PeerReport): PeerReport;
  admit(sender: PeerReport): Rejection | undefined;
  reportUnreachable(id: bigint): void;
  reportSnapshot(id: bigint, succeeded: boolean): void;
  appendSent(id: bigint, latencyMs: number, succeeded: boolean): void;
  appendReceived(): void;
  peerReachable(id: bigint): void;
  peerGone(id: bigint): void;
  reportFailure(cause: unknown): void;
  /** Everything that makes up a snapshot, as of now. */
  appliedState(): Omit<ReturnType<StrictReceiver['appliedState']>, 'backend'> & { readonly backend: Backend };
}

export interface Agreement extends Optional<StrictAgreement, 'committed' | 'recoveryPoints'> {
  history(): ReturnType<StrictAgreement['history']>;
  isForeign(id: bigint): boolean;
  committed?(): ReturnType<StrictAgreement['committed']>;
  digests(): DigestStatus;
  onDigestMismatch(listener: () => void): () => void;
}

export interface GoComparisons extends Optional<StrictComparisons, 'newRevisions'> {}

export interface Sickness extends Omit<StrictSickness, 'cause'> {}

interface Sheddable {
  /** The member is sick, and the request is certainly not in any log. True: the owner has refused it, and it is dropped. */
  shed?(sickness: Sickness): boolean;
}

/** Receives the result of a write. */
export interface ResultSink extends Omit<StrictResultSink, 'shed'>, Sheddable {
  proposed?(): void;
  done(result: ApplyResult): void;
  failed(error: EtcdError): void;
}

/** `ready` is called once everything that was committed before the read has been applied. */
export interface ReadSink extends Omit<StrictReadSink, 'shed'>, Sheddable {
  ready(): void;
  failed(error: EtcdError): void;
}

export interface Fitness
  extends Optional<
    Omit<StrictFitness, 'sickness' | 'causes'>,
    'missingBytes' | 'hasLostFiles' | 'holdsProposals' | 'compactionBound'
  > {
  /** Undefined while the member is well. */
  readonly sickness: Sickness | undefined;
  onChange(listener: () => void): () => void;
}

export interface Writes extends Optional<Omit<StrictWrites, 'propose'>, 'keepPlace' | 'leavePlace'> {
  propose(caller: QueuedCaller, op: RaftOp, sink: ResultSink): void;
  keepPlace?(caller: QueuedCaller, call: { readonly cancelled: boolean }): void;
  leavePlace?(caller: QueuedCaller): void;
}

export interface LeaseApi
  extends Optional<StrictLeaseApi, 'batchesOverLongLink' | 'leasesInSteps' | 'count'> {
  keepAlive(id: bigint, sink: KeepAliveSink, cameMs?: number, forwarder?: Forwarder): void;
  batchesOverLongLink?(): boolean;
  timeToLive(id: bigint, withKeys: boolean, sink: TimeToLiveSink, forwarder?: Forwarder): void;
  leases(): readonly bigint[];
  leasesInSteps?(): Iterable<readonly bigint[]>;
  count?(): number;
  setOwner(id: bigint, owner: string): void;
  owned(): Iterable<OwnedLease>;
  attachedKeys(id: bigint): readonly Uint8Array[] | undefined;
}

/** A running member. All methods are called on its thread, and throw only where they say so. */
export interface MemberApi
  extends Pick<
    StrictMemberApi,
    'name' | 'memberId' | 'clusterId' | 'v2' | 'membership' | 'counters' | 'internalErrors'
  > {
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
  /** Called after an alarm was raised or lowered. Returns the function that stops it. */
  onAlarm(listener: () => void): () => void;
  /** This member's data has been found to differ from the others': reads of it are refused until that is settled. */
  isQuarantined(): boolean;
  status(): MemberStatus;
  selfStats(): SelfStats;
  /** Undefined when this member is not the leader. */
  leaderStats(): readonly FollowerStats[] | undefined;
  /** Gives unused space back to the file system without blocking. @throws EtcdError */
  defragment(): Promise<void>;
  /** CRC-32C over the whole backend, bookkeeping excepted, as Maintenance.Hash has it; made off the loop. */
  hash(): Promise<number>;
  /** Hands leadership over and waits until it has happened. @throws EtcdError notLeader, badLeaderTransferee, timeout */
  moveLeader(target: bigint): Promise<void>;
  /** Called after every change of leader (0n: none) with the new id. Returns the function that stops it. */
  onLeaderChange(listener: (leaderId: bigint) => void): () => void;
  /** Called once when the member begins to stop: open streams should end. Returns the function that stops it. */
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
export interface EmbeddedServer extends Omit<StrictServer, 'member'> {
  readonly member: MemberApi;
  stop(): Promise<void>;
}

export interface StartingMember extends Omit<StrictStartingMember, 'kv'> {
  readonly kv: MvccStore;
}

/**
 * The options of `createMember`. Settings have the same names as in `ServerConfig` and their flag's default, except that
 * `snapshotCount` defaults to 10 000. Times are in milliseconds.
 */
export interface MemberOptions
  extends Omit<StrictOptions, 'openBackend' | 'createTransport' | 'beforeStart'> {
  /** Opens the backend; `path` is a directory of its own. Default: LMDB. */
  readonly openBackend?: (path: string, options: BackendOptions) => Backend | Promise<Backend>;
  /** Connections to peers; needed as soon as the cluster has any. */
  readonly createTransport?: (receiver: PeerReceiver, cluster: TransportCluster) => PeerTransport;
  /** Inspects the restored state before the member contacts its peers. A rejection aborts the start. */
  readonly beforeStart?: (member: StartingMember) => Promise<void>;
}
