// The types of `quorate/server` that are looser than the server's own, because programs implement and mock them. See DESIGN.md.
import type {
  BackendOptions,
  Backend as StrictBackend,
  RangeScan as StrictScan,
  SlicedWriteTxn as StrictSlicedWrite,
  MvccStore as StrictStore,
} from '@quorate/storage';
import type {
  Agreement as StrictAgreement,
  GoComparisons as StrictComparisons,
} from '../contracts/agreement.ts';
import type { Fitness as StrictFitness, Sickness as StrictSickness } from '../contracts/fitness.ts';
import type {
  RaftOp,
  LeaseApi as StrictLeaseApi,
  MemberApi as StrictMemberApi,
  ReadSink as StrictReadSink,
  ResultSink as StrictResultSink,
} from '../contracts/member-api.ts';
import type { StartingMember as StrictStartingMember } from '../contracts/startup.ts';
import type {
  PeerReceiver as StrictReceiver,
  PeerTransport as StrictTransport,
  TransportCluster,
} from '../contracts/transport.ts';
import type { EmbeddedServer as StrictServer } from '../embed/server.ts';
import type { Writes as StrictWrites } from '../member/admission/queues.ts';
import type { MemberOptions as StrictOptions } from '../member/options.ts';

type Optional<T, Keys extends keyof T> = Omit<T, Keys> & Partial<Pick<T, Keys>>;

export interface Backend
  extends Optional<
    StrictBackend,
    | 'appendRevisions'
    | 'oldestBorrowedRevision'
    | 'getPuts'
    | 'pageCache'
    | 'damage'
    | 'reportDamage'
    | 'removalAllowance'
    | 'prepareRemovals'
    | 'setWaitsForSpace'
    | 'isOutOfSpace'
    | 'slackBytes'
    | 'strandedBytes'
    | 'expediteHashes'
  > {}

interface RangeScan extends Optional<StrictScan, 'hold' | 'pauseWhenCold' | 'pausesFor' | 'borrowNext'> {}

interface ScanSource {
  openScan(...range: Parameters<StrictStore['openScan']>): RangeScan;
}

export interface MvccStore
  extends ScanSource,
    Optional<
      Omit<StrictStore, 'openScan' | 'pin' | 'beginSlicedWrite'>,
      'prefetcher' | 'prefixUsage' | 'setCommitCheck' | 'preparesCompaction' | 'expediteCompaction'
    > {
  pin?(revision: number): ScanSource & { close(): void };
  beginSlicedWrite?(): ScanSource & Omit<StrictSlicedWrite, 'openScan'>;
}

/** Reaches the other members. No method throws or waits; messages may be lost. */
export interface PeerTransport
  extends Optional<
    Omit<StrictTransport, 'askReport'>,
    'isPostingProposal' | 'streamEndedMs' | 'batchesOverLongLink'
  > {
  askReport?(...request: Parameters<NonNullable<StrictTransport['askReport']>>): void;
}

/** What the transport needs of the member. */
export interface PeerReceiver extends Omit<StrictReceiver, 'appliedState'> {
  /** Everything that makes up a snapshot, as of now. */
  appliedState(): Omit<ReturnType<StrictReceiver['appliedState']>, 'backend'> & { readonly backend: Backend };
}

export interface Agreement extends Optional<StrictAgreement, 'committed' | 'recoveryPoints'> {}

export interface GoComparisons extends Optional<StrictComparisons, 'newRevisions'> {}

interface Sickness extends Omit<StrictSickness, 'cause'> {}

interface Sheddable {
  /** The member is sick, and the request is certainly not in any log. True: the owner has refused it, and it is dropped. */
  shed?(sickness: Sickness): boolean;
}

/** Receives the result of a write. */
export interface ResultSink extends Omit<StrictResultSink, 'shed'>, Sheddable {}

/** `ready` is called once everything that was committed before the read has been applied. */
export interface ReadSink extends Omit<StrictReadSink, 'shed'>, Sheddable {}

export interface Fitness
  extends Optional<
    Omit<StrictFitness, 'sickness' | 'causes'>,
    'missingBytes' | 'hasLostFiles' | 'holdsProposals' | 'compactionBound'
  > {
  /** Undefined while the member is well. */
  readonly sickness: Sickness | undefined;
}

export interface Writes extends Optional<Omit<StrictWrites, 'propose'>, 'keepPlace' | 'leavePlace'> {
  propose(caller: Parameters<StrictWrites['propose']>[0], op: RaftOp, sink: ResultSink): void;
}

export interface LeaseApi
  extends Optional<StrictLeaseApi, 'batchesOverLongLink' | 'leasesInSteps' | 'count'> {}

/** A running member. All methods are called on its thread, and throw only where they say so. */
export interface MemberApi
  extends Pick<
    StrictMemberApi,
    | 'name'
    | 'memberId'
    | 'clusterId'
    | 'revision'
    | 'term'
    | 'committedIndex'
    | 'appliedIndex'
    | 'leaderId'
    | 'isLeader'
    | 'isLearner'
    | 'isStopping'
    | 'range'
    | 'readTxn'
    | 'checkTxn'
    | 'v2'
    | 'membership'
    | 'alarms'
    | 'onAlarm'
    | 'isQuarantined'
    | 'status'
    | 'counters'
    | 'internalErrors'
    | 'selfStats'
    | 'leaderStats'
    | 'defragment'
    | 'hash'
    | 'moveLeader'
    | 'onLeaderChange'
    | 'onStopping'
    | 'onReady'
  > {
  /** Queues a write. Writes with the same `connection` keep their order. */
  propose(op: RaftOp, sink: ResultSink, connection?: unknown): void;
  /** Waits for a read index, after which a local read is linearizable. */
  readBarrier(sink: ReadSink): void;
  /** Reads, and the watch hub. Never write through it. */
  readonly kv: MvccStore;
  readonly backend: Backend;
  readonly lease: LeaseApi;
  readonly prefixQuotas?: StrictMemberApi['prefixQuotas'];
}

/** A running server. */
export interface EmbeddedServer extends Omit<StrictServer, 'member'> {
  readonly member: MemberApi;
}

interface StartingMember extends Omit<StrictStartingMember, 'kv'> {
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
