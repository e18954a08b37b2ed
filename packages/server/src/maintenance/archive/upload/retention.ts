// Chooses the archive objects to delete. A point-in-time restore needs a complete base snapshot from before that time, and the log
// from there on. So retention keeps the newest complete base at or before the cutoff, and everything after it.
//
// For example, with bases from 01:00, 07:00 and 13:00 and the cutoff at 09:00, it deletes the first base and the log up to 07:00.
// If the base of 07:00 has lost a part, it deletes nothing, because a restore to 09:00 must then start from 01:00.
import { assert } from '@quorate/base';
import { type Base, isComplete, isSameHistory, lastMark, restorableRanges, type Span } from '../catalog.ts';
import { headName } from '../format/heads.ts';
import { type Mark, NO_HISTORY } from '../format/names.ts';
import { ABANDONED_BASE_MS } from '../limits.ts';

export interface RetentionRule {
  /** Every point from this time on stays restorable. */
  readonly cutoffMs: number;
  /** The span that the member uploads to. */
  readonly live: Span;
  /** The member, which has no base upload in progress. */
  readonly memberId: bigint;
}

/**
 * Other clusters' spans are left alone. Each earlier history of this cluster keeps its last base and the log after it.
 * A manifest is listed before its parts, and a base before its log, so the deletions can be interrupted anywhere.
 */
export function expiredObjects(spans: readonly Span[], rule: RetentionRule): string[] {
  const { cutoffMs, live } = rule;
  const own = spans.filter(({ clusterId }) => clusterId === live.clusterId);
  const restorable = own.filter(({ bases }) => bases.some(isComplete));
  return own.flatMap((span) => {
    const kept =
      isSameHistory(span, live) && restorable.includes(live)
        ? live
        : restorable.findLast((other) => isSameHistory(other, span));
    // A later span may end sooner: a member began it, and gave it up while the earlier one went on.
    const isReplaced = span !== live && kept !== undefined && span !== kept && reachesAsFar(kept, span);
    const hasEnded = (lastMark(span)?.wallMs ?? 0) <= cutoffMs;
    const heads = span.headGenerations.map((generation) => headName(span.folder, generation));
    // Quorate 0.3 needs the first head, and other members may still be reading the last but one.
    if (!isReplaced || !hasEnded) return [...heads.slice(1, -2), ...expiredWithin(span, rule)];
    return [...heads, ...span.bases.flatMap(objectsOf), ...span.logs.map(({ name }) => name)];
  });
}

/** Checks the archive that would remain after deleting `names`, however they were chosen. @throws AssertionError */
export function assertSafeToDelete(
  spans: readonly Span[],
  names: readonly string[],
  { cutoffMs, live }: RetentionRule,
): void {
  const deleted = new Set(names);
  const remaining = spans.map((span) => ({
    ...span,
    bases: span.bases.filter((base) => !objectsOf(base).some((name) => deleted.has(name))),
    logs: span.logs.filter(({ name }) => !deleted.has(name)),
  }));
  assert(
    !deleted.has(headName(live.folder, live.headGenerations.at(-1))),
    'retention keeps the current head',
  );
  const keepTheirEnd = spans.filter((span, at) => endOf(span)?.index === endOf(remaining[at] as Span)?.index);
  for (const [at, span] of spans.entries()) {
    const left = remaining[at] as Span;
    if (left.bases.length === span.bases.length && left.logs.length === span.logs.length) continue;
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

const endOf = (span: Span): Mark | undefined => restorableRanges(span).at(-1)?.last;

/** Whether the newest state that `span` restores is at least as new as that of `other`, a span of the same history. */
function reachesAsFar(span: Span, other: Span): boolean {
  const [end, otherEnd] = [endOf(span), endOf(other)];
  if (end === undefined || otherEnd === undefined) return otherEnd === undefined;
  // Without a history ID, the spans may be of different logs, whose indexes cannot be compared.
  return end.index >= otherEnd.index || (span.history === NO_HISTORY && end.wallMs > otherEnd.wallMs);
}

/**
 * The cutoff is `retentionMs` before `nowMs`, but a period without uploads counts as `maxGapMs` at most. Otherwise a member that
 * starts with its clock a year ahead would find the whole archive expired.
 */
export function retentionCutoffMs(
  spans: readonly Span[],
  { nowMs, retentionMs, maxGapMs }: { nowMs: number; retentionMs: number; maxGapMs: number },
): number {
  const marks = spans.flatMap(({ bases, logs }): Mark[] => [...bases, ...logs]);
  const times = Float64Array.from(marks, ({ wallMs }) => Math.min(wallMs, nowMs));
  let atMs = nowMs;
  let leftMs = retentionMs;
  for (const wallMs of times.sort().reverse()) {
    const countedMs = Math.min(atMs - wallMs, maxGapMs);
    if (countedMs >= leftMs) break;
    leftMs -= countedMs;
    atMs = wallMs;
  }
  return atMs - leftMs;
}

/**
 * Whether an unfinished base is useless, because retention has deleted its parts or the log after it, or is about to. That
 * happens when another member took over and the upload outlasts the retention.
 */
export function isOvertaken(span: Span | undefined, stem: string, parts: number, cutoffMs: number): boolean {
  const base = span?.bases.find((candidate) => candidate.stem === stem);
  if (span === undefined || base?.parts.length !== parts) return true;
  return span.bases.some(
    (later) => later.index > base.index && isComplete(later) && later.wallMs <= cutoffMs,
  );
}

function expiredWithin(span: Span, { cutoffMs, memberId }: RetentionRule): string[] {
  const abandoned = span.bases.filter(
    (base) =>
      base.manifest === undefined &&
      (base.uploader === memberId || base.wallMs <= cutoffMs - ABANDONED_BASE_MS),
  );
  // Bases are ordered by index, so one with a date in the future neither displaces others nor outlives its successors.
  const oldest = span.bases.findLast((base) => isComplete(base) && base.wallMs <= cutoffMs);
  if (oldest === undefined) return abandoned.flatMap(objectsOf);
  const bases = span.bases.filter((base) => base.index < oldest.index || abandoned.includes(base));
  const logs = span.logs.filter(({ index }) => index <= oldest.index);
  return [...bases.flatMap(objectsOf), ...logs.map(({ name }) => name)];
}

function objectsOf({ manifest, parts }: Base): string[] {
  return [...(manifest === undefined ? [] : [manifest]), ...parts].map(({ name }) => name);
}
