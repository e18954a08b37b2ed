// The deprecated functions to which a program can pass its own member or backend.
import type { Clock } from '@quorate/base';
import type { ClusterMember } from '../contracts/cluster-member.ts';
import type { MemberStanding, RosterChange } from '../contracts/healing.ts';
import {
  openReplayState as openStrictState,
  type ReplayState as StrictReplayState,
} from '../lifecycle/bootstrap/replay-state.ts';
import { archivedMember as strictArchivedMember } from '../lifecycle/instance/start-archive.ts';
import {
  type Recovery,
  recoverMember as recoverStrictMember,
  type RecoverOptions as StrictRecoverOptions,
} from '../lifecycle/recover/recover.ts';
import type { ApplySettings } from '../maintenance/archive/format/manifest.ts';
import type { ArchivedMember } from '../maintenance/archive/upload/archived-member.ts';
import type { Asking as StrictAsking } from '../maintenance/corruption/ask-all.ts';
import type { CheckedMember } from '../maintenance/corruption/checked-member.ts';
import { type CheckSettings, startChecks as startStrictChecks } from '../maintenance/corruption/checks.ts';
import {
  changeRoster as changeStrictRoster,
  type HealingService as StrictHealingService,
  standingOf as strictStandingOf,
} from '../peer/requests/healing-service.ts';
import type { AccessControl } from './member.ts';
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

export interface Asking extends Omit<StrictAsking, 'member'> {
  readonly member: Pick<MemberApi, Exclude<keyof CheckedMember, keyof Comparisons | 'backend'>> &
    Comparisons & { readonly backend: Pick<Backend, 'size' | 'damage'> };
}

export interface HealingService extends Omit<StrictHealingService, 'member'> {
  readonly member: HealingMember;
}

export interface RecoverOptions
  extends Omit<StrictRecoverOptions, 'openBackend'>,
    Pick<MemberOptions, 'openBackend'> {}

export interface ReplayState extends Omit<StrictReplayState, 'kv' | 'auth'> {
  readonly kv: MvccStore;
  readonly auth: AccessControl;
  members(): readonly ClusterMember[];
  apply(record: Parameters<StrictReplayState['apply']>[0]): void;
  drain(): Promise<void>;
  settle(): Promise<void>;
}

/** Of a member that has no history, and compares no digests. */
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
  base: Parameters<typeof openStrictState>[0],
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
