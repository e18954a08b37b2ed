// The options of createMember.
import type { Clock, Disk, FatalError, Random } from '@quorate/base';
import type { Entry } from '@quorate/raft';
import type { Backend, BackendOptions, IndexBuilder, StorePosition } from '@quorate/storage';
import type { MemberFields } from '../config/flag-fields.ts';
import type { AuthSettings } from '../contracts/auth-settings.ts';
import type { MemberOrigin } from '../contracts/healing.ts';
import type { Logger } from '../contracts/logger.ts';
import type { MemberObserver } from '../contracts/member-api.ts';
import type { ClusterInquirer } from '../contracts/remote-cluster.ts';
import type { Discover, StartingMember } from '../contracts/startup.ts';
import type { PeerReceiver, PeerTransport, TransportCluster } from '../contracts/transport.ts';
import type { WitnessStore } from '../contracts/witness-store.ts';
import type { AuthApplier } from '../state/apply/applier.ts';

/** The options that are the same for programs and for the server. They are released, so add internal ones to `MemberOptions`. */
export interface CommonOptions extends Partial<MemberFields> {
  /** Created (0700) if missing; holds `member/wal`, `member/snap` and the key-value store. */
  readonly dataDir: string;
  /** `--wal-dir`. Default: `dataDir/member/wal`. */
  readonly walDir?: string;
  readonly name: string;
  /** `--initial-advertise-peer-urls`. */
  readonly peerURLs: readonly string[];
  /** `--advertise-client-urls`: published to the cluster. */
  readonly clientURLs: readonly string[];
  /** `--initial-cluster`: `name=url,…`. Ignored once the member has a WAL. */
  readonly initialCluster: string;
  readonly initialClusterToken: string;
  /** `--initial-cluster-state`. */
  readonly initialClusterState: 'new' | 'existing';
  /** Discovers the initial cluster and its token when there is no WAL, overriding the fields above. */
  readonly discover?: Discover;
  /** From --self-heal. It overrides the initial cluster and `discover`. */
  readonly origin?: MemberOrigin | undefined;

  /** `--cluster-version-limit`: `3.4` keeps the cluster at a version that Go etcd 3.4 can still run. */
  readonly clusterVersionLimit?: string;
  /** Checkpoint long leases from cluster version 3.7 on, so that a leader change does not reset their TTL. Default true. */
  readonly leaseCheckpoints?: boolean;
  readonly leaseCheckpointIntervalMs?: number;
  /** Hash the store at each compaction, for HashKV and the compaction hash check. */
  readonly hashCompactions?: boolean;
  /** `--auto-compaction-mode=space`. */
  readonly compactsForSpace?: boolean;
  /** Watch the free disk space and keep a reserve, so that a full disk is not fatal. Default false. */
  readonly reservesSpace?: boolean;
  /**
   * Start without blocking on WAL syncs. By default, the start blocks, so a sole voter has synced its vote and is the leader when
   * `createMember` returns it.
   */
  readonly boundsSyncs?: boolean;
  /**
   * Allow for a disk that loses synced records. After truncating a torn tail, a member waits for the other voters before it
   * votes. A sole member whose store is ahead of its WAL starts from the store, which must have been verified. Default false.
   */
  readonly distrustsWal?: boolean;
  /** Keys that a large delete removes per step; tests make it small. */
  readonly deleteStepKeys?: number;
  /** Size of a log segment; tests make it small. */
  readonly walSegmentBytes?: number;

  readonly clock: Clock;
  readonly random: Random;
  readonly disk: Disk;
  readonly logger: Logger;
  readonly observer?: MemberObserver;
  /** A key index built while a snapshot was received. It is used if the store is still at `position`. */
  readonly stagedIndex?: { readonly position: StorePosition; readonly index: IndexBuilder };
  /** Queries a running cluster. Required for joining; without it, a founder does not check for an existing cluster. */
  readonly inquirer?: ClusterInquirer;
  readonly authSettings?: AuthSettings;
  /** Replaces the built-in handling of auth entries and the permission check at apply. */
  readonly auth?: AuthApplier;
  /** Reject reads while a CORRUPT alarm names this member. Default false, as in etcd. */
  readonly quarantineWhenCorrupt?: boolean;
  /**
   * Called once when a snapshot from the leader is durable. The member has halted; call `stop()` and create it again to
   * continue from the snapshot. Without this callback, receiving a snapshot is fatal.
   */
  readonly onReplaced?: () => void;
  /**
   * Called for every entry after it is applied, in order. The revision is 0 while a restart replays what the store already has.
   */
  readonly onApplied?: ((entry: Entry, revision: number) => void) | undefined;
  /**
   * Called once on a fatal error: a disk failure, corruption or removal from the cluster. The member has halted and
   * acknowledges nothing more; call `stop()`.
   */
  readonly onFatal: (error: FatalError) => void;
}

/** `--witness-url`. */
export interface WitnessAccess {
  /** The member closes it when it stops. */
  readonly store: WitnessStore;
  /** Changes with the URL, and with an S3 endpoint from the environment. */
  readonly urlHash: string;
  /** The disk of the data directory, and how its file system identifies that directory. */
  readonly disk: Disk;
  readonly directory: string;
}

export interface MemberOptions extends CommonOptions {
  /** Called once the data directory exists. */
  readonly openWitness?: (memberDir: string) => Promise<Omit<WitnessAccess, 'disk'>>;
  /** Opens the backend; `path` is a directory of its own. Default: LMDB. */
  readonly openBackend?: (path: string, options: BackendOptions) => Backend | Promise<Backend>;
  /** Connections to peers; needed as soon as the cluster has any. */
  readonly createTransport?: (receiver: PeerReceiver, cluster: TransportCluster) => PeerTransport;
  /** Inspects the restored state before the member contacts its peers. A rejection aborts the start. */
  readonly beforeStart?: (member: StartingMember) => Promise<void>;
}
