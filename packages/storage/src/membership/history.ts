// A history is one unbroken Raft log. A restored or refounded cluster keeps its cluster and member IDs, but begins a new
// history. See server/src/member/history/DESIGN.md.
import { createHash } from 'node:crypto';

/** How many earlier histories a history names. Older ones count as unrelated. */
export const MAX_ANCESTORS = 16;
/** The record in a snapshot file's `meta` bucket that holds the lineage of its source. Stores do not keep it. */
export const lineageKey: Uint8Array = Buffer.from('quorateHistory');

const KINDS = ['founded', 'restored', 'recovered', 'adopted'] as const;

export interface History {
  /** `adopted`: the log is older than its ID, because Go etcd or an earlier release began it. */
  readonly kind: (typeof KINDS)[number];
  /** A hash that the first members each compute identically before they exchange a message. Two restores of one file share it. */
  readonly origin: string;
  /** Unique. Undefined until the first members have committed an entry. */
  readonly id: string | undefined;
  /** The IDs of the histories that this one replaced, newest first. */
  readonly ancestors: readonly string[];
  /**
   * For each of the newest `ancestors` that a recovery replaced, in the same order: a hash of the peer URLs that the recovered
   * member had in that history. Quorate 0.5 and earlier do not record them.
   */
  readonly survivors?: readonly string[];
  /** The wall-clock time at which it got its ID; 0 before that. */
  readonly beganMs: number;
}

export type HistoryRelation = 'same' | 'predecessor' | 'successor' | 'unrelated' | 'unknown';

/** How `other` is related to `own`. */
export function compareHistories(own: History | undefined, other: History | undefined): HistoryRelation {
  if (own === undefined || other === undefined) return 'unknown';
  if (own.id !== undefined && other.ancestors.includes(own.id)) return 'successor';
  if (other.id !== undefined && own.ancestors.includes(other.id)) return 'predecessor';
  const isSame =
    own.id !== undefined && other.id !== undefined ? own.id === other.id : own.origin === other.origin;
  return isSame ? 'same' : 'unrelated';
}

/** An ID or an origin: 16 hexadecimal digits that depend on all the parts. */
export function historyHash(...parts: readonly (string | number | bigint | Uint8Array)[]): string {
  const hash = createHash('sha256');
  for (const part of parts) hash.update(part instanceof Uint8Array ? part : String(part)).update('\n');
  return hash.digest('hex').slice(0, 16);
}

/** The ancestors of a history that replaces this one. */
export function lineageOf(history: History | undefined): string[] {
  if (history === undefined) return [];
  return [...(history.id === undefined ? [] : [history.id]), ...history.ancestors].slice(0, MAX_ANCESTORS);
}

/** The `meta` records that give a snapshot file its lineage. */
export function lineageMeta(lineage: readonly string[]): (readonly [Uint8Array, Uint8Array])[] {
  return lineage.length === 0 ? [] : [[lineageKey, Buffer.from(lineage.join(','))]];
}

/** Skips whatever is not an ID. */
export function parseLineage(record: Uint8Array | undefined): string[] {
  const text = Buffer.from(record ?? []).toString('latin1');
  return text.split(',').filter(isHistoryId).slice(0, MAX_ANCESTORS);
}

/** Validates a history that was parsed from JSON. Returns undefined if it is invalid. */
export function parseHistory(value: unknown): History | undefined {
  const { kind, origin, id, ancestors, beganMs, survivors } = { ...(value as Record<string, unknown>) };
  const known = KINDS.find((one) => one === kind);
  if (known === undefined || !isHistoryId(origin) || (id !== undefined && !isHistoryId(id))) return undefined;
  if (!Array.isArray(ancestors) || ancestors.length > MAX_ANCESTORS) return undefined;
  if (!ancestors.every(isHistoryId) || typeof beganMs !== 'number') return undefined;
  const hasSurvivors =
    Array.isArray(survivors) && survivors.length <= MAX_ANCESTORS && survivors.every(isHistoryId);
  return { kind: known, origin, id, ancestors, beganMs, ...(hasSurvivors && { survivors }) };
}

function isHistoryId(value: unknown): value is string {
  return typeof value === 'string' && /^[0-9a-f]{16}$/.test(value);
}
