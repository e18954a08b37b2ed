// The member's public face: its state, requests and shutdown. The replica does the work.

import { EtcdError, errors, type FatalError } from '@quorate/base';
import { type AlarmMember, AlarmType, type RangeRequest, type TxnRequest } from '@quorate/proto';
import type { Backend, MvccStore } from '@quorate/storage';
import type { V2Store } from '@quorate/v2store';
import type { Agreement, GoComparisons } from '../contracts/agreement.ts';
import { type Fitness, sickText } from '../contracts/fitness.ts';
import type { InternalErrors } from '../contracts/internal-errors.ts';
import type {
  FollowerStats,
  LeaseApi,
  MemberApi,
  MemberCounters,
  MemberStatus,
  MembershipApi,
  RaftOp,
  RangeOutcome,
  ReadSink,
  ResultSink,
  SelfStats,
  TxnResult,
} from '../contracts/member-api.ts';
import type { PrefixQuotaReport } from '../contracts/prefix-quota.ts';
import type { PeerReceiver } from '../contracts/transport.ts';
import type { Waits } from '../contracts/upkeep.ts';
import type { WitnessStatus } from '../contracts/witness.ts';
import type { WriteProgress } from '../contracts/write-progress.ts';
import { alarmName } from '../state/apply/applier.ts';
import { runRange, toEtcdError } from '../state/apply/range.ts';
import { checkWriteTxn, runReadTxn } from '../state/apply/txn.ts';
import type { AccessControl } from '../state/auth/access-control.ts';
import type { CheckpointRule, LeaseCheckpointRecord } from '../state/lease/lessor.ts';
import type { Writes } from './admission/queues.ts';
import { checkpointRule } from './features/checkpoint-rule.ts';
import type { FeatureGate } from './features/feature-gate.ts';
import { BUSY_STORE_BYTES } from './limits.ts';
import { Listeners } from './listeners.ts';
import type { MemberParts } from './member-parts.ts';
import { Replica } from './replica.ts';
import { requestTimeoutMs } from './timeouts.ts';
import { type Defragmentation, defragment, mayMergePages } from './upkeep/defragment.ts';

export class Member implements MemberApi {
  readonly name: string;
  readonly memberId: bigint;
  readonly clusterId: bigint;
  readonly kv: MvccStore;
  readonly backend: Backend;
  readonly v2: V2Store;
  readonly auth: AccessControl;
  readonly lease: LeaseApi;
  readonly membership: MembershipApi;
  readonly counters: MemberCounters;
  readonly internalErrors: InternalErrors;
  /** Receives messages and reports from the peer transport. */
  readonly receiver: PeerReceiver;
  /** Decides whether every member supports a feature. */
  readonly features: FeatureGate;
  readonly agreement: Agreement;
  readonly goDifferences = new Map<bigint, boolean>();
  readonly goComparisons: GoComparisons = {
    agreed: 0,
    differed: 0,
    inconclusive: 0,
    revision: 0,
    newRevisions: 0,
    sinceMs: 0,
  };
  readonly fitness: Fitness;
  readonly waits: Waits;
  /** Where the APIs submit their clients' writes. */
  readonly writes: Writes;
  readonly writeProgress: WriteProgress;
  readonly prefixQuotas: PrefixQuotaReport | undefined;
  /** The number of defragmentations that are running or about to begin. Peers postpone their automatic ones meanwhile. */
  defragmentations = 0;

  readonly #parts: MemberParts;
  readonly #replica: Replica;
  readonly #alarmListeners = new Listeners<[]>();
  #quarantined = false;
  #lastDefragmentation: Defragmentation | undefined;

  constructor(parts: MemberParts) {
    const { cluster } = parts;
    const replica = new Replica(parts);
    this.name = parts.settings.name;
    this.memberId = cluster.localId;
    this.clusterId = cluster.clusterId;
    this.kv = parts.kv;
    this.backend = parts.backend;
    this.auth = parts.auth;
    this.v2 = parts.v2;
    this.membership = cluster;
    this.lease = replica.queues.lease;
    this.counters = replica.context.counters;
    this.internalErrors = replica.context.internalErrors;
    this.receiver = replica.receiver;
    this.features = replica.context.features;
    this.fitness = replica.fitness;
    this.waits = replica.context.waits;
    this.writes = replica.queues.backlog;
    this.writeProgress = {
      requestTimeoutMs: requestTimeoutMs(parts.settings),
      inFlight: () => replica.queues.proposals.inFlight + replica.queues.backlog.admitted,
      isStoreBusy: () => this.backend.pendingBytes > BUSY_STORE_BYTES,
      onApplied: (listener) => replica.progressed.add(listener),
    };
    this.prefixQuotas = replica.queues.prefixQuotas;
    const { digests } = replica.context;
    this.agreement = {
      history: () => parts.history.current,
      isForeign: (id) => replica.historyWatch.seemsForeign(id),
      committed: () => replica.historyWatch.committed.position,
      entriesAfter: (index) => {
        const { log } = parts.node;
        return index < log.last ? log.read(Math.max(index, log.first - 1), log.last) : [];
      },
      recoveryPoints: () => parts.history.recoveryPoints,
      digests: () => digests.status(),
      onDigestMismatch: (listener) => digests.mismatched.add(listener),
    };
    this.#parts = parts;
    this.#replica = replica;
  }

  /** Starts the loop. Called once, by createMember. */
  start(): void {
    this.alarmsChanged();
    this.#replica.start();
  }

  /** Stops gracefully: finishes what is in flight, commits the backend, closes the log. */
  stop(): Promise<void> {
    return this.#replica.shutdown.stop();
  }

  /** Reports a failure found outside the member, in the backend or the store. */
  reportFailure(cause: unknown): void {
    this.#replica.shutdown.fail(cause);
  }

  /** Why the member stopped by itself, if it did. */
  get failure(): FatalError | undefined {
    return this.#replica.lifecycle.failure;
  }

  // ------------------------------------------------------------------------------------------------------- state

  revision(): number {
    return this.kv.revision;
  }

  term(): number {
    return this.#replica.log.loop.appliedTerm;
  }

  committedIndex(): number {
    return this.#parts.node.log.committed;
  }

  appliedIndex(): number {
    return this.#replica.log.loop.appliedIndex;
  }

  leaderId(): bigint {
    return this.#replica.leading.leadership.leaderId;
  }

  isLeader(): boolean {
    return this.#replica.leading.leadership.isLocal;
  }

  isLearner(): boolean {
    return this.#parts.cluster.isLocalLearner();
  }

  isPassive(): boolean {
    return this.#replica.context.isPassive();
  }

  witnessStatus(): WitnessStatus | undefined {
    return this.#replica.witness?.status;
  }

  /** Whether it holds only the founding entries, and has not seen an election. A restored member starts from a snapshot. */
  isPristine(): boolean {
    const { node, snapshotIndex } = this.#parts;
    return node.term === 1 && snapshotIndex === 0 && node.log.last === this.membership.members().length;
  }

  isStopping(): boolean {
    return !this.#replica.lifecycle.isRunning;
  }

  status(): MemberStatus {
    const { cluster, quota } = this.#parts;
    const size = this.backend.size();
    const { limitBytes } = quota;
    const problems: string[] = [];
    if (this.leaderId() === 0n) problems.push(errors.noLeader.message);
    for (const cause of this.fitness.causes) if (cause !== 'no-leader') problems.push(sickText(cause));
    for (const alarm of this.alarms()) {
      problems.push(`memberID:${alarm.memberID} alarm:${alarmName(alarm.alarm)} `);
    }
    return {
      dbSize: size.bytes,
      dbSizeInUse: size.bytesInUse,
      dbSizeQuota: Number.isFinite(limitBytes) ? limitBytes : 0,
      storageVersion: cluster.clusterVersion() ?? '',
      errors: problems,
      downgradeInfo: cluster.downgradeInfo(),
    };
  }

  selfStats(): SelfStats {
    const { statistics } = this.#replica.context;
    const { leadership } = this.#replica.leading;
    return statistics.self(this.#parts.node.role, leadership.leaderId, leadership.leaderSinceMs);
  }

  leaderStats(): readonly FollowerStats[] | undefined {
    return this.isLeader() ? this.#replica.context.statistics.followers() : undefined;
  }

  onLeaderChange(listener: (leaderId: bigint) => void): () => void {
    return this.#replica.leading.leadership.changed.add(listener);
  }

  /** Whether it has halted to install a snapshot. */
  get isReplaced(): boolean {
    return this.#replica.lifecycle.isReplaced;
  }

  onStopping(listener: () => void): () => void {
    return this.#replica.lifecycle.onStopping(listener);
  }

  onReady(listener: () => void): () => void {
    return this.#replica.lifecycle.onReady(listener);
  }

  // ------------------------------------------------------------------------------------------------------ alarms

  alarms(): readonly AlarmMember[] {
    return this.#parts.alarms.list(AlarmType.NONE);
  }

  onAlarm(listener: () => void): () => void {
    return this.#alarmListeners.add(listener);
  }

  isQuarantined(): boolean {
    return this.#quarantined;
  }

  /** An alarm was raised or disarmed. */
  alarmsChanged(): void {
    const { alarms, settings } = this.#parts;
    this.#quarantined =
      settings.refillCorruptMember && alarms.find(this.memberId, AlarmType.CORRUPT) !== undefined;
    this.#alarmListeners.notify();
  }

  // ---------------------------------------------------------------------------------------------------- requests

  propose(op: RaftOp, sink: ResultSink, connection?: unknown): void {
    this.#replica.queues.requests.propose(op, sink, connection);
  }

  readBarrier(sink: ReadSink): void {
    this.#replica.queues.requests.readBarrier(sink);
  }

  range(request: RangeRequest, maxBytes?: number): RangeOutcome {
    return runRange(this.kv, request, maxBytes);
  }

  readTxn(request: TxnRequest, maxBytes?: number): TxnResult {
    try {
      return runReadTxn(this.kv, this.#parts.lessor, request, maxBytes);
    } catch (error) {
      throw error instanceof EtcdError ? error : toEtcdError(error);
    }
  }

  checkTxn(request: TxnRequest): void {
    checkWriteTxn(this.kv, this.#parts.lessor, request);
  }

  async defragment(): Promise<void> {
    this.#parts.logger.info('defragmenting the store');
    this.defragmentations++;
    this.#lastDefragmentation = await defragment(this.#replica.context).finally(
      () => this.defragmentations--,
    );
    this.#parts.logger.info('finished defragment');
  }

  get mayMergePages(): boolean {
    return mayMergePages(this.#replica.context, this.#lastDefragmentation);
  }

  hash(): Promise<number> {
    return this.backend.hashAll();
  }

  moveLeader(target: bigint): Promise<void> {
    return this.#replica.leading.elections.moveLeader(target);
  }

  // -------------------------------------------------------------------------------------------- effects of leases

  /** Revokes expired leases through the log. */
  revokeExpired(ids: readonly bigint[]): void {
    this.#replica.upkeep.housekeeping.revokeExpired(ids);
  }

  /** Whether leases may be checkpointed now. */
  checkpointRule(): CheckpointRule {
    return checkpointRule(this.features);
  }

  runsGo(id: bigint): boolean {
    return this.#replica.context.transport.softwareOf(id)?.isOurs === false;
  }

  /** Proposes a checkpoint of the leases' remaining TTLs. */
  checkpointLeases(records: readonly LeaseCheckpointRecord[]): void {
    this.#replica.upkeep.housekeeping.checkpointLeases(records);
  }
}
