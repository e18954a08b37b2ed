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
import type { Fitness as StrictFitness } from '../contracts/fitness.ts';
import type { LeaseApi as StrictLeaseApi, MemberApi as StrictMemberApi } from '../contracts/member-api.ts';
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

export interface Fitness
  extends Optional<StrictFitness, 'missingBytes' | 'hasLostFiles' | 'holdsProposals' | 'compactionBound'> {}

export interface Writes extends Optional<StrictWrites, 'keepPlace' | 'leavePlace'> {}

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
    | 'propose'
    | 'readBarrier'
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
