// What bootstrap hands to a member, and what the member's components share.

import type { Clock, FatalError, Random } from '@quorate/base';
import type { ConfChange, Consensus, Entry } from '@quorate/raft';
import type { Backend, MvccStore, Snapshotter, Wal } from '@quorate/storage';
import type { V2Store } from '@quorate/v2store';
import type { ServerConfig } from '../config/index.ts';
import type { InternalErrors } from '../contracts/internal-errors.ts';
import type { Logger } from '../contracts/logger.ts';
import type { MemberObserver } from '../contracts/member-api.ts';
import type { LogPosition } from '../contracts/peer-report.ts';
import type { PeerReceiver, PeerTransport } from '../contracts/transport.ts';
import type { Waits } from '../contracts/upkeep.ts';
import type { WitnessReport } from '../contracts/witness.ts';
import type { AnchoredDisk } from '../datadir/anchored-disk.ts';
import type { SpaceReserve } from '../datadir/space-reserve.ts';
import type { Alarms } from '../state/apply/alarms.ts';
import type { Applier } from '../state/apply/applier.ts';
import type { EntryPasswords } from '../state/apply/entry-passwords.ts';
import type { Quota } from '../state/apply/quota.ts';
import type { AccessControl } from '../state/auth/access-control.ts';
import type { Lessor } from '../state/lease/lessor.ts';
import type { Cluster } from '../state/membership/cluster.ts';
import type { GoRelease } from '../state/membership/go-release.ts';
import type { FeatureGate } from './features/feature-gate.ts';
import type { DiskRoom } from './fitness/disk-room.ts';
import type { LeaderContact } from './fitness/leader-contact.ts';
import type { Digests } from './history/digests.ts';
import type { OwnHistory } from './history/own-history.ts';
import type { MemberHost, WitnessAccess } from './host.ts';
import type { Lifecycle } from './lifecycle.ts';
import type { Counters, Statistics } from './statistics.ts';
import type { V2Memory } from './upkeep/v2-memory.ts';

export interface MemberParts {
  readonly settings: ServerConfig;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly observer: MemberObserver;
  readonly node: Consensus;
  readonly wal: Wal;
  readonly snapshotter: Snapshotter;
  /** The disk of its WAL and snapshots, if they are on this process's file system, where something else may delete them. */
  readonly anchoredDisk?: AnchoredDisk | undefined;
  readonly reserves: readonly SpaceReserve[];
  readonly backend: Backend;
  readonly kv: MvccStore;
  readonly v2: V2Store;
  readonly v2Memory: V2Memory;
  readonly cluster: Cluster;
  readonly history: OwnHistory;
  readonly lessor: Lessor;
  readonly alarms: Alarms;
  readonly quota: Quota;
  readonly goRelease: GoRelease;
  readonly applier: Applier;
  readonly auth: AccessControl;
  readonly entryPasswords: EntryPasswords;
  readonly createTransport: (receiver: PeerReceiver) => PeerTransport;
  readonly witnessAccess?: WitnessAccess | undefined;
  readonly onApplied: MemberHost['onApplied'];
  readonly judgeRestart: MemberHost['judgeRestart'];
  readonly onReplaced: () => void;
  readonly onFatal: (error: FatalError) => void;
  /** Position of the snapshot that was loaded; 0 without one. */
  readonly snapshotIndex: number;
  readonly snapshotTerm: number;
}

/** What the other components need of the witness; see `witness/witness.ts`. */
export interface WitnessHooks {
  readonly report: WitnessReport;
  readonly isPeerHolder: boolean;
  mayServeAlone(id: bigint): boolean;
  mayElect(last: LogPosition): boolean;
  wouldLoseQuorum(change: ConfChange): boolean;
  applied(entry: Entry): void;
  saveRegistration(): Promise<void>;
  leave(): boolean;
  close(): void;
}

/** The parts, and what the replica adds before it assembles its components. */
export interface MemberContext extends MemberParts {
  readonly lifecycle: Lifecycle;
  readonly counters: Counters;
  readonly internalErrors: InternalErrors;
  readonly statistics: Statistics;
  readonly transport: PeerTransport;
  readonly features: FeatureGate;
  /** Whether this is a learner in a Go etcd cluster. Such a learner never changes the cluster on its own initiative. */
  readonly isPassive: () => boolean;
  /** Undefined without --witness-url. It is assembled last, so read it on use. */
  readonly witness: () => WitnessHooks | undefined;
  readonly digests: Digests;
  readonly contact: LeaderContact;
  readonly waits: Waits;
  readonly room: DiskRoom;
  readonly files: {
    readonly isLost: boolean;
    readonly hasFailed: boolean;
    readonly lostSinceMs: number | undefined;
    readonly needsRestart: boolean;
    readonly holdsWrites: boolean;
    readonly shouldHandOver: boolean;
  };
}
