// The parameter of the `Member` constructor. A program can name its type, but cannot make one: the WAL and the lessor are not exported.
// Only `createMember` calls the constructor, so this file does not follow the server's own `MemberParts`.
import type { Clock, FatalError, Random } from '@quorate/base';
import type { Consensus } from '@quorate/raft';
import type { Snapshotter, Wal } from '@quorate/storage';
import type { V2Store } from '@quorate/v2store';
import type { MemberFields } from '../config/flag-fields.ts';
import type { Logger } from '../contracts/logger.ts';
import type { MemberObserver } from '../contracts/member-api.ts';
import type { AnchoredDisk } from '../datadir/anchored-disk.ts';
import type { SpaceReserve } from '../datadir/space-reserve.ts';
import type { OwnHistory } from '../member/history/own-history.ts';
import type { V2Memory } from '../member/upkeep/v2-memory.ts';
import type { Alarms } from '../state/apply/alarms.ts';
import type { Applier } from '../state/apply/applier.ts';
import type { EntryPasswords } from '../state/apply/entry-passwords.ts';
import type { Quota } from '../state/apply/quota.ts';
import type { Lessor } from '../state/lease/lessor.ts';
import type { Cluster } from '../state/membership/cluster.ts';
import type { GoRelease } from '../state/membership/go-release.ts';
import type { AccessControl } from './auth-shapes.ts';
import type { MemberOptions, PeerReceiver, PeerTransport } from './shapes.ts';
import type { Backend, MvccStore } from './store-shapes.ts';

export interface MemberSettings
  extends Pick<
    MemberFields,
    | 'backendBatchIntervalMs'
    | 'backendBatchLimit'
    | 'compactionBatchLimit'
    | 'compactionSleepIntervalMs'
    | 'downgradeCheckMs'
    | 'electionTimeoutMs'
    | 'forceNewCluster'
    | 'heartbeatIntervalMs'
    | 'initialElectionTickAdvance'
    | 'maxLearners'
    | 'maxRequestBytes'
    | 'maxSnapshots'
    | 'maxWals'
    | 'preVote'
    | 'prefixQuota'
    | 'prefixQuotaMode'
    | 'quotaBackendBytes'
    | 'quotaV2Bytes'
    | 'snapshotCatchupEntries'
    | 'snapshotCount'
    | 'strictReconfigCheck'
    | 'unsafeNoFsync'
    | 'warningApplyDurationMs'
  > {
  readonly leaderPriority?: number;
  readonly name: string;
  readonly clientURLs: readonly string[];
  readonly clusterVersionLimit: string | undefined;
  readonly quarantineWhenCorrupt: boolean;
  readonly compactsForSpace: boolean;
  readonly leaseCheckpoints: boolean;
  readonly boundsSyncs: boolean;
  readonly electionTicks: number;
  readonly requestTimeoutMs: number;
}

export interface MemberParts {
  readonly settings: MemberSettings;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly observer: MemberObserver | undefined;
  readonly node: Consensus;
  readonly wal: Wal;
  readonly snapshotter: Snapshotter;
  readonly hasRealFiles?: boolean;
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
  readonly createTransport: ((receiver: PeerReceiver) => PeerTransport) | undefined;
  readonly onApplied: MemberOptions['onApplied'];
  readonly onReplaced: (() => void) | undefined;
  readonly onFatal: (error: FatalError) => void;
  readonly snapshotIndex: number;
  readonly snapshotTerm: number;
}
