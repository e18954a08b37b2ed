// Chooses the archive objects to delete. A point-in-time restore needs a complete base snapshot from before that time, and the log
// from there on. So retention keeps the newest complete base at or before the cutoff, and everything after it.
//
// For example, with bases from 01:00, 07:00 and 13:00 and the cutoff at 09:00, it deletes the first base and the log up to 07:00.
// If the base of 07:00 has lost a part, it deletes nothing, because a restore to 09:00 must then start from 01:00.
import { assert } from '@quorate/base';
import {
  type Base,
  countParts,
  isComplete,
  isSameHistory,
  lastMark,
  logsAfter,
  type Span,
} from '../catalog.ts';
import { type Mark, NO_HISTORY } from '../format/names.ts';
import { ABANDONED_BASE_MS } from '../limits.ts';

export interface RetentionRule {
  /** Every point from this time on stays restorable. */
  readonly cutoffMs: number;
  /** The span that the member uploads to. */
  readonly live: Span;
  /** The result of `interruptedBases`. */
  readonly interrupted: ReadonlySet<string>;
}

/** What to delete of one span. */
export interface Expired {
  readonly span: Span;
  /** The head generations to delete. Earlier ones that the outline omits are deleted with them. */
  readonly heads: readonly number[];
  readonly bases: readonly Base[];
  /** The log objects that end at this index or before; -1 if there are none. */
  readonly logsThrough: number;
}

/** The stems of a member's unfinished bases. @param spans listed while it had no base upload in progress */
export function interruptedBases(spans: readonly Span[], memberId: bigint): Set<string> {
  const isInterrupted = ({ manifest, uploader }: Base): boolean =>
    manifest === undefined && uploader === memberId;
  return new Set(spans.flatMap(({ bases }) => bases.filter(isInterrupted).map(({ stem }) => stem)));
}

/** Other clusters' spans are left alone. Each earlier history of this cluster keeps its last base and the log after it. */
export function planExpiry(spans: readonly Span[], rule: RetentionRule): Expired[] {
  const { cutoffMs, live } = rule;
  const own = spans.filter(({ clusterId }) => clusterId === live.clusterId);
  const restorable = own.filter(({ bases }) => bases.some(isComplete));
  return own.map((span) => {
    const kept =
      isSameHistory(span, live) && restorable.includes(live)
        ? live
        : restorable.findLast((other) => isSameHistory(other, span));
    // Also check that `kept` reaches as far. A later span may end sooner, if a
    // member abandoned it while the earlier span continued.
    const isReplaced = span !== live && kept !== undefined && span !== kept && reachesAsFar(kept, span);
    const hasEnded = (lastMark(span)?.wallMs ?? 0) <= cutoffMs;
    const { headGenerations: heads, bases } = span;
    // Keep the head file's first generation, which Quorate 0.3 needs, and its last two,
    // because other members may still be reading the older one.
    if (!isReplaced || !hasEnded) return { span, heads: heads.slice(1, -2), ...expiredWithin(span, rule) };
    return { span, heads, bases, logsThrough: ifAnyLog(span, lastMark(span)?.index ?? -1) };
  });
}

/** Checks the archive that would remain after a plan, however it was made. @throws AssertionError */
export function assertSafeToDelete(
  spans: readonly Span[],
  plan: readonly Expired[],
  { cutoffMs, live }: RetentionRule,
): void {
  const expired = new Map(plan.map((one) => [one.span, one]));
  const remaining = spans.map((span) => remainderOf(span, expired.get(span)));
  assert(
    !expired.get(live)?.heads.includes(live.headGenerations.at(-1) ?? 0),
    'retention keeps the current head',
  );
  const keepTheirEnd = spans.filter((span, at) => endOf(span)?.index === endOf(remaining[at] as Span)?.index);
  for (const [at, span] of spans.entries()) {
    const left = remaining[at] as Span;
    if (left === span) continue;
    assert(span.clusterId === live.clusterId, 'retention deletes nothing of another cluster');
    // The last copy is never deleted, however old it is.
    assert(
      keepTheirEnd.some((other) => isSameHistory(other, span) && reachesAsFar(other, span)),
      'retention keeps the newest state of each history restorable',
    );
    // In a span that extends past the cutoff, the first restorable point may move forward only as far as the cutoff.
    const first = left.bases.find(isComplete);
    assert(
      first === span.bases.find(isComplete) || ((first ?? lastMark(span))?.wallMs ?? 0) <= cutoffMs,
      'retention keeps every point since the cutoff restorable',
    );
  }
}

function remainderOf(span: Span, expired: Expired | undefined): Span {
  const { bases = [], logsThrough = -1 } = expired ?? {};
  if (bases.length === 0 && logsThrough < 0) return span;
  const deleted = new Set(bases);
  const logs = span.logs
    .filter(({ index }) => index > logsThrough)
    .map((run) => ({ ...run, firstIndex: Math.max(run.firstIndex, logsThrough + 1) }));
  return { ...span, bases: span.bases.filter((base) => !deleted.has(base)), logs };
}

function endOf(span: Span): Mark | undefined {
  const base = span.bases.findLast(isComplete);
  return base && (logsAfter(span, base.index).at(-1) ?? base);
}

/** Whether the newest state that `span` restores is at least as new as that of `other`, a span of the same history. */
function reachesAsFar(span: Span, other: Span): boolean {
  const [end, otherEnd] = [endOf(span), endOf(other)];
  if (end === undefined || otherEnd === undefined) return otherEnd === undefined;
  // Without a history ID, the spans may be of different logs, whose indexes cannot be compared.
  return end.index >= otherEnd.index || (span.history === NO_HISTORY && end.wallMs > otherEnd.wallMs);
}

/**
 * Whether an unfinished base is useless, because retention has deleted its parts or the log after it, or is about to. That
 * happens when another member took over and the upload outlasts the retention.
 */
export function isOvertaken(span: Span | undefined, stem: string, parts: number, cutoffMs: number): boolean {
  const base = span?.bases.find((candidate) => candidate.stem === stem);
  if (span === undefined || base === undefined || countParts(base) !== parts) return true;
  return span.bases.some(
    (later) => later.index > base.index && isComplete(later) && later.wallMs <= cutoffMs,
  );
}

function expiredWithin(
  span: Span,
  { cutoffMs, interrupted }: RetentionRule,
): Pick<Expired, 'bases' | 'logsThrough'> {
  const isAbandoned = ({ manifest, stem, wallMs }: Base): boolean =>
    manifest === undefined && (interrupted.has(stem) || wallMs <= cutoffMs - ABANDONED_BASE_MS);
  // Bases are ordered by index, so one with a date in the future neither displaces others nor outlives its successors.
  const oldest = span.bases.findLast((base) => isComplete(base) && base.wallMs <= cutoffMs);
  const index = oldest?.index ?? -1;
  return {
    bases: span.bases.filter((base) => base.index < index || isAbandoned(base)),
    logsThrough: ifAnyLog(span, index),
  };
}

const ifAnyLog = ({ outline }: Span, through: number): number =>
  (outline?.lowestIndex ?? 0) <= through ? through : -1;
