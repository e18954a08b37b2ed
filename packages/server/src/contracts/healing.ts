// What a starting process asks of the other members, and what it passes to the local member when it starts it.

import { FatalError } from '@quorate/base';
import type { FoundedCluster, History } from '@quorate/storage';
import type { ClusterMember } from './cluster-member.ts';
import type { MemberPromoteChange } from './member-api.ts';
import { type LogPosition, parsePosition, type RecoveryPoint } from './peer-report.ts';

/** The state of the process at a peer URL. */
export type Standing = SilentStanding | WaitingStanding | MemberStanding;

export interface SilentStanding {
  readonly kind: 'silent';
  readonly reason: string;
  /** `refused`: nothing listens there. `responded`: a process is starting there. Undefined: nothing is known. */
  readonly sign?: 'refused' | 'responded' | undefined;
  /** A member that is stopping or damaged, or refuses the caller's certificate, still lists its cluster. */
  readonly roster?: Roster | undefined;
}

/** A cluster as one of its members lists it. */
export interface Roster {
  readonly clusterId: bigint;
  readonly members: readonly ClusterMember[];
}

export function rosterIn(standing: Standing | undefined): Roster | undefined {
  if (standing?.kind === 'member') return standing;
  return standing?.kind === 'silent' ? standing.roster : undefined;
}

/** The log position of a surviving member when `etcdutl recover` started a new history from its data. */
export interface SurvivorPosition {
  readonly historyId: string;
  /** The ID of the history that it replaces; empty if that had none. */
  readonly predecessor: string;
  readonly last: LogPosition;
  /** The last entry other than the empty ones that new leaders append. */
  readonly lastWrite: LogPosition;
  /** It has passed the checks of its first start. */
  readonly hasStarted: boolean;
  /** From a running member: its keys and users are still as the recovery left them. */
  readonly isUnchanged?: boolean;
}

/** A process that has no member yet. */
export interface WaitingStanding {
  readonly kind: 'waiting';
  /** Random, and new for each wait: while a process responds with the same token, it has not voted. */
  readonly token: string;
  /** The ID of the cluster that it is prepared to found. Undefined if it has data, or may only join. */
  readonly founds: bigint | undefined;
  /** Set while a restored member starts for the first time, and its flags name members that its data lacks. */
  readonly isRestored?: boolean;
  /** Set while a recovered member starts. */
  readonly recovery?: SurvivorPosition | undefined;
  /**
   * This process holds writes that a recovery lost, so it keeps its data and waits. The value
   * is the ID of the recovered history.
   */
  readonly keepsWritesBeyond?: string;
}

export interface MemberStanding extends Roster {
  readonly kind: 'member';
  /** It is not a valid version until the cluster has agreed on one. */
  readonly clusterVersion?: string | undefined;
  readonly history: History | undefined;
  /** True after a linearizable read. Undefined for Go etcd, which does not say. */
  readonly hasQuorum: boolean | undefined;
  /** It has founded the cluster, and has not seen an election yet. */
  readonly isPristine: boolean;
  /** The `WaitingStanding.token` of each process that had no data when this member founded the cluster. */
  readonly foundedWith: readonly string[];
  /** Its peer port requires a client certificate, and therefore accepts a `RosterChange`. */
  readonly acceptsChanges: boolean;
  /** Go etcd reports none of the following. */
  readonly memberId?: bigint | undefined;
  readonly committed?: LogPosition | undefined;
  readonly recovery?: SurvivorPosition | undefined;
  /** The IDs of the removed members. */
  readonly removed?: readonly bigint[] | undefined;
  /** Differs between processes, even if they run on copies of one member's data. */
  readonly processToken?: string | undefined;
  /** For --auto-defrag. */
  readonly isSick?: boolean;
  readonly isDefragmenting?: boolean;
  /** Why it is sick. */
  readonly sickCauses?: readonly string[];
  /** The recoveries that led to its history, and its --max-learners. */
  readonly recoveryPoints?: readonly RecoveryPoint[];
  readonly maxLearners?: number;
  /** With --witness-url: it holds the record, and so is a quorum by itself. */
  readonly isAlone?: boolean;
  /** With --witness-url: the ID of its peer, if that holds the record. */
  readonly waitsForHolder?: bigint;
}

/**
 * The peer URLs of the former members that may have newer writes, grouped by whether a restore or a recovery replaced their
 * history.
 */
export type Survivors = Readonly<Record<'restored' | 'recovered', readonly string[]>>;

export type RosterChange =
  | { readonly kind: 'remove'; readonly id: bigint }
  | { readonly kind: 'addLearner'; readonly peerURLs: readonly string[] }
  | { readonly kind: 'promote'; readonly id: bigint };

/** A promotion that any member may propose, because the learner itself has reported that it has caught up. */
export interface AttestedPromotion extends MemberPromoteChange {
  readonly isCaughtUp: true;
}

export interface OpenedIdentity {
  readonly memberId: bigint;
  readonly clusterId: bigint;
}

/** The identity of a member whose WAL has no entries yet. */
export interface NewIdentity extends OpenedIdentity {
  /** Set if the member founds the cluster. */
  readonly founding: FoundedCluster | undefined;
  /** The members of the cluster that it joins. */
  readonly remotes: readonly ClusterMember[];
}

/** What the flags permit a start to do. */
export interface Permits {
  /** --self-heal: it may remove its former identity, add a learner, set data aside and change its peer URL. */
  readonly mayReplace: boolean;
  /** It may found a cluster. False with --initial-cluster-state existing, and with --join. */
  readonly mayFound: boolean;
}

/** How a member comes by its identity. */
export interface MemberOrigin {
  /** Undefined for a restart, which then fails with `UnusableData` unless the WAL has entries. */
  readonly identity: NewIdentity | undefined;
  readonly foundedWith: readonly string[];
  /** Whether the directory is the one in which this member last served. Undefined once its peers or an operator have confirmed its place. */
  readonly directory?: 'original' | 'copy' | 'unknown' | undefined;
  /** There is only a separate WAL. The start then fails with `UnusableData` if that has entries. */
  readonly lacksStore?: boolean;
  /** Called when the WAL is open. */
  readonly onOpened?: (identity: OpenedIdentity) => void;
}

export function foundingOrigin(founding: FoundedCluster, foundedWith: readonly string[] = []): MemberOrigin {
  const { clusterId, local } = founding;
  return { identity: { memberId: local.id, clusterId, founding, remotes: [] }, foundedWith };
}

export type DataTrouble =
  | 'blank'
  | 'damaged log'
  | 'damaged store'
  /** A separate WAL is left, but the data directory is empty. */
  | 'no store'
  | 'removed'
  | 'superseded'
  /** The log lacks entries that this member has acknowledged. */
  | 'reverted'
  /** The data belongs to another member. */
  | 'copied'
  /** The data is a copy, and this process has its member's name but another peer URL. */
  | 'relocated'
  /** Another surviving member was recovered separately, and it has all of this member's writes. */
  | 'sibling';

/** The member cannot go on with its data, but a new member could take its place. */
export class UnusableData extends FatalError {
  readonly trouble: DataTrouble;

  constructor(trouble: DataTrouble, reason: string, options: { exitCode?: number; cause?: unknown } = {}) {
    super(reason, options);
    this.trouble = trouble;
  }
}

/** The data is a copy, at another peer URL. Either the member has moved, or it is about to restart on the original data. */
export class RelocatedData extends UnusableData {
  readonly member: ClusterMember;
  /** All that the data lists. */
  readonly members: readonly ClusterMember[];

  constructor(member: ClusterMember, reason: string, members: readonly ClusterMember[] = [member]) {
    super('relocated', reason);
    this.member = member;
    this.members = members;
  }
}

/** Returns an error's first sentence, which says what failed. The rest is advice that does not apply during self-healing. */
export function diagnosisOf({ message }: Error): string {
  return message.split(/\. (?=[A-Z])/, 1)[0] as string;
}

/** Undefined if the value is not a valid `SurvivorPosition`. */
export function parseSurvivorPosition(value: unknown): SurvivorPosition | undefined {
  const fields = { ...(value as object) } as Record<keyof SurvivorPosition, unknown>;
  const { historyId, predecessor } = fields;
  const [last, lastWrite] = [parsePosition(fields.last), parsePosition(fields.lastWrite)];
  if (typeof historyId !== 'string' || typeof predecessor !== 'string' || !last || !lastWrite)
    return undefined;
  const [hasStarted, isUnchanged] = [fields.hasStarted === true, fields.isUnchanged === true];
  return { historyId, predecessor, last, lastWrite, hasStarted, ...(isUnchanged && { isUnchanged }) };
}
