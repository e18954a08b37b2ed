// What Quorate members tell each other about themselves, outside Raft. See member/history/DESIGN.md.
import { type History, MAX_ANCESTORS } from '@quorate/storage';
import type { WitnessReport } from './witness.ts';

/** Why a member exchanges no Raft messages with a peer. All but the first describe the peer. */
export const REJECTIONS = [
  /** The member that rejects is the one that lost its data. */
  'own-data-lost',
  'predecessor',
  'successor',
  'unrelated',
  /** It has the same history ID, but has applied other entries. */
  'forked',
  /** It has no entries, although it has run before. */
  'data-lost',
  /** It has run before, on data without a history ID, but never as a member of this history. */
  'stranger',
  /** Another process responds at its peer URL. */
  'duplicate',
] as const;
export type Rejection = (typeof REJECTIONS)[number];

/** The digests of a member's stores after the entry at `index`. A release that computes them differently must rename the field. */
export interface DigestReport {
  readonly index: number;
  readonly v3: number;
  /** 0: unknown. */
  readonly v2: number;
  /** The peers whose digests were equal to its own at the last comparison. */
  readonly agreesWith: readonly bigint[];
}

export interface LogPosition {
  readonly index: number;
  readonly term: number;
}

/** Tells an entry from another one with the same index and term. A release that computes it differently must rename the field. */
export interface EntryIdentity extends LogPosition {
  readonly fingerprint: number;
}

/** The first entry of a term. */
export interface TermStart extends LogPosition {
  /** The fingerprint of the next entry, which is the term's first request. Undefined until that entry is committed. */
  readonly fingerprint?: number | undefined;
}

/** How much of the replaced history a recovery knew about. */
export interface RecoveryPoint {
  /** The history that the recovery began. */
  readonly historyId: string;
  /** The ID of the history that it replaced; empty if that had none. */
  readonly predecessor: string;
  /** The last entry that the recovery kept. If an operator overrode a refused start, the last entry that they chose to discard. */
  readonly last: LogPosition;
}

/** What a leader needs to know to choose its successor. */
export interface Candidacy {
  /** `--leader-priority` */
  readonly priority: number;
  readonly isHealthy: boolean;
  /** The usual duration of its WAL syncs. */
  readonly syncMs: number;
  /** The target of its last `move-leader`, and for how much longer that overrides the priorities. */
  readonly pin?: { readonly id: bigint; readonly remainingMs: number } | undefined;
  /** The peers that respond to this member's requests and also send `reaches`. */
  readonly reaches?: readonly bigint[];
}

export interface PeerReport {
  readonly memberId: bigint;
  readonly clusterId: bigint;
  /** Differs between the starts of a member. Empty if it is not running. */
  readonly instance: string;
  readonly uptimeMs: number;
  readonly history: History | undefined;
  /** It has just founded a cluster or been restored, and its log has only the initial entries that it wrote itself. */
  readonly isFresh: boolean;
  /** It will derive the history's ID from an entry that it has yet to apply. */
  readonly isDeriving: boolean;
  /** It had published its attributes before this start. */
  readonly hasRunBefore: boolean;
  /** The members that it knows to have published their attributes. */
  readonly started: readonly bigint[];
  /** 0n: none. */
  readonly leaderId: bigint;
  readonly term: number;
  readonly appliedIndex: number;
  readonly appliedTerm: number;
  /** How far its log is known to be committed, and where it ends. */
  readonly committed?: LogPosition | undefined;
  readonly last?: LogPosition | undefined;
  /** Its newest committed request. */
  readonly lastRequest?: EntryIdentity | undefined;
  /** The first entries of its latest terms, and the index before which it lacks such `TermStart`s. */
  readonly terms?: readonly TermStart[] | undefined;
  readonly wantsTermsBefore?: number | undefined;
  /** In a response: the term starts that the requesting member wants. */
  readonly earlierTerms?: readonly TermStart[] | undefined;
  /** In a response: the recoveries that led to its history. */
  readonly recoveryPoints?: readonly RecoveryPoint[];
  /** Undefined while it replays its log. */
  readonly digest?: DigestReport | undefined;
  /** Its disk is full, so it refuses writes that add data. */
  readonly isDiskFull?: boolean;
  readonly compactRevision?: number;
  readonly candidacy?: Candidacy;
  /** Only with --witness-url. */
  readonly witness?: WitnessReport | undefined;
  /** In a response: why it rejects the member that asked. */
  readonly rejection?: Rejection | undefined;
}

/** The report of a member that is not running, which knows only what is in its files. */
export function stoppedReport(memberId: bigint, clusterId: bigint, history: History | undefined): PeerReport {
  return {
    memberId,
    clusterId,
    history,
    instance: '',
    uptimeMs: 0,
    isFresh: false,
    isDeriving: false,
    hasRunBefore: false,
    started: [],
    leaderId: 0n,
    term: 0,
    appliedIndex: 0,
    appliedTerm: 0,
  };
}

/** Undefined if the value is not a valid `LogPosition`. */
export function parsePosition(value: unknown): LogPosition | undefined {
  const { index, term } = { ...(value as object) } as Record<keyof LogPosition, unknown>;
  const isCount = (one: unknown): one is number => Number.isSafeInteger(one) && (one as number) >= 0;
  return isCount(index) && isCount(term) ? { index, term } : undefined;
}

/** Skips invalid items. A history and each of its ancestors have at most one recovery point. */
export function parseRecoveryPoints(value: unknown): RecoveryPoint[] {
  return (Array.isArray(value) ? (value as unknown[]) : []).slice(0, MAX_ANCESTORS + 1).flatMap((item) => {
    const { historyId, predecessor, last } = { ...(item as object) } as Record<keyof RecoveryPoint, unknown>;
    const position = parsePosition(last);
    const isValid =
      typeof historyId === 'string' && typeof predecessor === 'string' && position !== undefined;
    return isValid ? [{ historyId, predecessor, last: position }] : [];
  });
}

/** Empty if the value is not an ascending list of term starts. */
export function parseTermStarts(value: unknown): TermStart[] {
  const starts: TermStart[] = [];
  for (const item of Array.isArray(value) ? (value as unknown[]) : []) {
    const [start, previous] = [parsePosition(item), starts.at(-1) ?? { index: 0, term: 0 }];
    if (start === undefined || start.index <= previous.index || start.term <= previous.term) return [];
    const { fingerprint } = item as Record<keyof TermStart, unknown>;
    starts.push(typeof fingerprint === 'number' ? { ...start, fingerprint } : start);
  }
  return starts;
}
