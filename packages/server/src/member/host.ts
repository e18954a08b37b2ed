// What a member needs from the process that runs it, besides its configuration.
import type { Clock, Disk, FatalError, Random } from '@quorate/base';
import type { Entry } from '@quorate/raft';
import type { Backend, BackendOptions, IndexBuilder, StorePosition } from '@quorate/storage';
import type { Logger } from '../contracts/logger.ts';
import type { MemberObserver } from '../contracts/member-api.ts';
import type { LogPosition } from '../contracts/peer-report.ts';
import type { StartingMember } from '../contracts/startup.ts';
import type { PeerReceiver, PeerTransport, TransportCluster } from '../contracts/transport.ts';
import type { WitnessStore } from '../contracts/witness-store.ts';
import type { RestartVerdict } from '../datadir/evidence/restart-verdict.ts';
import type { PasswordHasher } from '../state/auth/passwords.ts';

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

/** Sizes that have no flag. Tests make them small. */
export interface MemberSizes {
  readonly leaseCheckpointIntervalMs?: number;
  /** Keys that a large delete removes per step. */
  readonly deleteStepKeys?: number;
  readonly walSegmentBytes?: number;
}

export interface MemberHost extends MemberSizes {
  readonly clock: Clock;
  readonly random: Random;
  readonly disk: Disk;
  readonly logger: Logger;
  readonly observer: MemberObserver;
  readonly passwordHasher: PasswordHasher;
  /** `path` is a directory of its own. */
  readonly openBackend: (path: string, options: BackendOptions) => Backend | Promise<Backend>;
  readonly createTransport: (receiver: PeerReceiver, cluster: TransportCluster) => PeerTransport;
  /** Called once the data directory exists. Undefined without a witness. */
  readonly openWitness: ((memberDir: string) => Promise<Omit<WitnessAccess, 'disk'>>) | undefined;
  /** A key index built while the store was verified or received. It is used if the store is still at `position`. */
  readonly stagedIndex: { readonly position: StorePosition; readonly index: IndexBuilder } | undefined;
  /** Inspects the restored state before Raft starts. A rejection aborts the start. */
  readonly beforeStart: (member: StartingMember) => Promise<void>;
  /**
   * Called for every entry after it is applied, in order. The revision is 0 while a restart replays what the store already has.
   * Undefined without an archive.
   */
  readonly onApplied: ((entry: Entry, revision: number) => void) | undefined;
  /** For a member whose files are lost, and whose log ends at `last`. Never rejects. */
  readonly judgeRestart: (last: LogPosition) => Promise<RestartVerdict>;
  /** Called once when a snapshot from the leader is durable. The member has halted; call `stop()` and create it again. */
  readonly onReplaced: () => void;
  /**
   * Called once on a fatal error: a disk failure, corruption or removal from the cluster. The member has halted and
   * acknowledges nothing more; call `stop()`.
   */
  readonly onFatal: (error: FatalError) => void;
}
