// The deprecated functions to which a program can pass its own member or backend.
import type { Clock } from '@quorate/base';
import type { Entry } from '@quorate/raft';
import type { V2Store } from '@quorate/v2store';
import type { ClusterMember } from '../contracts/cluster-member.ts';
import type { MemberStanding, RosterChange, SurvivorPosition } from '../contracts/healing.ts';
import type { Logger } from '../contracts/logger.ts';
import { openReplayState as openStrictState } from '../lifecycle/bootstrap/replay-state.ts';
import { archivedMember as strictArchivedMember } from '../lifecycle/instance/start-archive.ts';
import {
  type Recovery,
  recoverMember as recoverStrictMember,
  type RecoverOptions as StrictRecoverOptions,
} from '../lifecycle/recover/recover.ts';
import type { ApplySettings } from '../maintenance/archive/format/manifest.ts';
import type { BaseContents } from '../maintenance/archive/restore/playback.ts';
import type { ArchivedMember } from '../maintenance/archive/upload/archived-member.ts';
import { type CheckSettings, startChecks as startStrictChecks } from '../maintenance/corruption/checks.ts';
import type { AskHash } from '../peer/requests/hash.ts';
import {
  changeRoster as changeStrictRoster,
  standingOf as strictStandingOf,
} from '../peer/requests/healing-service.ts';
import type { Cluster } from '../state/membership/cluster.ts';
import type { AccessControl } from './auth-shapes.ts';
import { adaptBackend } from './parts.ts';
import type { Agreement, Fitness, GoComparisons, MemberApi, MemberOptions } from './shapes.ts';
import type { Backend, MvccStore } from './store-shapes.ts';
import { withOverrides } from './with-overrides.ts';

export interface Comparisons {
  readonly agreement?: Agreement;
  runsGo?(id: bigint): boolean;
  readonly goDifferences?: Map<bigint, boolean>;
  readonly goComparisons?: GoComparisons;
  isPassive?(): boolean;
}

export interface HealingMember extends MemberApi, Comparisons {
  readonly fitness?: Fitness | undefined;
  readonly defragmentations?: number;
  isPristine(): boolean;
}

export interface Asking {
  readonly member: Pick<
    MemberApi,
    | 'memberId'
    | 'clusterId'
    | 'membership'
    | 'alarms'
    | 'isLeader'
    | 'isStopping'
    | 'moveLeader'
    | 'onAlarm'
    | 'propose'
    | 'readBarrier'
    | 'revision'
    | 'kv'
  > &
    Comparisons & { readonly backend: Pick<Backend, 'size' | 'damage'> };
  readonly ask: AskHash;
  readonly timeoutMs: number;
  readonly logger: Logger;
}

export interface HealingService {
  readonly member: HealingMember;
  readonly foundedWith: readonly string[];
  readonly acceptsChanges: boolean;
  readonly processToken?: string | undefined;
  readonly maxLearners?: number;
  readonly recovery?: (SurvivorPosition & { readonly contents?: string | undefined }) | undefined;
}

export interface RecoverOptions
  extends Pick<
    MemberOptions,
    'disk' | 'clock' | 'random' | 'logger' | 'dataDir' | 'walDir' | 'openBackend' | 'walSegmentBytes'
  > {
  readonly bumpRevision: number;
}

export interface ReplayState {
  readonly revision: number;
  readonly kv: MvccStore;
  readonly v2: V2Store;
  readonly auth: AccessControl;
  readonly cluster: Cluster;
  members(): readonly ClusterMember[];
  apply(record: Entry & { readonly wallMs: number }): void;
  drain(): Promise<void>;
  settle(): Promise<void>;
}

/** The agreement of a member that has no history and compares no digests. */
const NO_AGREEMENT: Agreement = {
  history: () => undefined,
  isForeign: () => false,
  digests: () => ({ equal: [], different: [], outvotedBy: [], isInDoubt: false, isV2Disputed: false }),
  onDigestMismatch: () => () => {},
};

export function startChecks(asking: Asking, settings: CheckSettings, clock: Clock): () => void {
  const { agreement = NO_AGREEMENT, backend } = asking.member;
  const member = withOverrides(asking.member, {
    agreement,
    backend: withOverrides(backend, {
      get damage() {
        return backend.damage;
      },
    }),
  });
  return startStrictChecks(withOverrides(asking, { member }), settings, clock);
}

export function archivedMember(
  own: MemberApi & Comparisons,
  settings: ApplySettings,
  clock: Clock,
): ArchivedMember {
  const member = withOverrides(own, {
    agreement: own.agreement ?? NO_AGREEMENT,
    backend: adaptBackend(own.backend),
  });
  return strictArchivedMember(member, settings, clock);
}

export async function standingOf(service: HealingService, clock: Clock): Promise<MemberStanding> {
  const own = service.member;
  const member = withOverrides(own, {
    backend: adaptBackend(own.backend),
    agreement: {
      history: () => own.agreement?.history(),
      committed: () => own.agreement?.committed?.(),
      recoveryPoints: () => own.agreement?.recoveryPoints?.() ?? [],
    },
    fitness: own.fitness ?? { sickness: undefined },
    get defragmentations() {
      return own.defragmentations ?? 0;
    },
  });
  return strictStandingOf(withOverrides(service, { member }), clock);
}

export const changeRoster: (member: MemberApi, change: RosterChange) => Promise<readonly ClusterMember[]> =
  changeStrictRoster;

export function openReplayState(
  base: Pick<BaseContents, 'clusterId'> &
    Partial<Pick<BaseContents, 'manifest'>> & {
      readonly v2: Uint8Array | undefined;
      readonly maxLearners?: number;
    },
  backend: Backend,
  clock: Clock,
): Promise<ReplayState> {
  return openStrictState(base, adaptBackend(backend), clock);
}

export async function recoverMember(options: RecoverOptions): Promise<Recovery | undefined> {
  const { openBackend } = options;
  const adapted: Pick<StrictRecoverOptions, 'openBackend'> = openBackend
    ? { openBackend: async (...args) => adaptBackend(await openBackend(...args)) }
    : {};
  return recoverStrictMember(withOverrides(options, adapted));
}
