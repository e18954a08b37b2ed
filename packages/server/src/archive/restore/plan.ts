// Chooses the span and the base for a requested point. Where the archive cannot tell, it refuses instead of guessing.
import { ArchiveError } from '../archive-error.ts';
import { type Base, isSameHistory, restorableRanges, uploadedBases } from '../catalog.ts';
import { describeMark, type Mark } from '../format/names.ts';
import { CLOCK_TOLERANCE_MS } from '../limits.ts';
import type { ReadSpan } from './archive-reader.ts';

export type Target =
  | { readonly kind: 'newest' }
  | { readonly kind: 'revision'; readonly revision: number }
  | { readonly kind: 'time'; readonly wallMs: number };

export interface RestorePlan {
  readonly span: ReadSpan;
  /** The bases at or before the point, the nearest first. Never empty. */
  readonly bases: readonly Base[];
  /** Whether the replay has arrived at `mark`. */
  isReached(mark: Mark): boolean;
  /** Whether the entry that follows is past the point. */
  isBeyond(next: Mark): boolean;
}

const never = (): boolean => false;
const timeText = (wallMs: number): string => new Date(wallMs).toISOString();

/** @throws ArchiveError */
export function planRestore(all: readonly ReadSpan[], target: Target, nowMs: number): RestorePlan {
  const spans = inOrder(all, nowMs);
  const newest = spans.at(-1);
  if (newest === undefined) throw new ArchiveError('NOT_ARCHIVED', 'the archive is empty');
  if (target.kind === 'time') return planTime(spans, target.wallMs, nowMs);
  if (target.kind === 'revision') return planRevision(spans, target.revision);
  expectAlone(spans, newest, newest.end.wallMs, nowMs);
  // Without its head, nothing shows whether the span's newest objects are there.
  if (newest.head instanceof ArchiveError) throw refusal(newest.head.message, spans, newest.head.code);
  const bases = uploadedBases(newest).reverse();
  if (bases.length === 0) {
    const name = `${newest.bases.at(-1)?.stem ?? `${newest.folder}/base-*`}.manifest`;
    throw refusal(`archive object ${name} is missing, or its upload did not finish`, spans, 'MISSING');
  }
  return { span: newest, bases, isReached: never, isBeyond: never };
}

/** By number, but without a span that a member began and gave up while an earlier span of the same log went on. */
function inOrder(spans: readonly ReadSpan[], nowMs: number): ReadSpan[] {
  const outlasts = (earlier: ReadSpan, { end, head }: ReadSpan): boolean =>
    earlier.end.index >= end.index &&
    (earlier.end.wallMs >= end.wallMs || isSamePoint(earlier.head, head)) &&
    earlier.end.wallMs <= nowMs + CLOCK_TOLERANCE_MS &&
    uploadedBases(earlier).length > 0;
  return spans.filter(
    (span, at) =>
      !spans.slice(0, at).some((earlier) => isSameHistory(earlier, span) && outlasts(earlier, span)),
  );
}

/** Two members date the same entry differently. */
function isSamePoint(a: ReadSpan['head'], b: ReadSpan['head']): boolean {
  if (a instanceof ArchiveError || b instanceof ArchiveError) return false;
  return a.point.index === b.point.index && a.point.fingerprint === b.point.fingerprint;
}

function planRevision(spans: readonly ReadSpan[], revision: number): RestorePlan {
  for (const span of spans.toReversed()) {
    const bases = uploadedBases(span).filter((base) => base.revision <= revision);
    if (bases.length === 0 || (span.end.revision !== 0 && span.end.revision < revision)) continue;
    return { span, bases: bases.reverse(), isReached: (mark) => mark.revision >= revision, isBeyond: never };
  }
  throw refusal(`revision ${revision} is not in the archive`, spans);
}

function planTime(spans: readonly ReadSpan[], wallMs: number, nowMs: number): RestorePlan {
  const time = timeText(wallMs);
  if (wallMs > nowMs + CLOCK_TOLERANCE_MS) throw refusal(`${time} is in the future`, spans);
  const span = spans.findLast((one) => uploadedBases(one).some((base) => base.wallMs <= wallMs));
  if (span === undefined) throw refusal(`${time} is before the archive begins`, spans);
  expectAlone(spans, span, wallMs, nowMs);
  const later = spans.slice(spans.indexOf(span) + 1);
  if (span.end.wallMs < wallMs) {
    if (span.head instanceof ArchiveError) throw refusal(span.head.message, [span], span.head.code);
    // After a restore the log starts again. Where it went on, entries were written that nobody archived.
    const wentOn = (next: ReadSpan): boolean =>
      isSameHistory(next, span) && (next.bases[0] ?? next.end).index > span.end.index;
    if (later.some(wentOn)) throw refusal(`${time} is in a gap of the archive`, [span]);
  }
  const marks: Mark[] = [...uploadedBases(span), ...span.logs];
  const floor = marks.reduce(
    (index, mark) => (mark.wallMs <= wallMs ? Math.max(index, mark.index) : index),
    0,
  );
  const isLater = (mark: Mark): boolean => mark.wallMs > wallMs + CLOCK_TOLERANCE_MS && mark.wallMs <= nowMs;
  if (marks.some((mark) => mark.index < floor && isLater(mark))) {
    throw refusal(`${time} is ambiguous, because the uploader's clock was set back; use a revision`, [span]);
  }
  const bases = uploadedBases(span).filter(({ index }) => index <= floor);
  const isBeyond = (next: Mark): boolean => next.index > floor && next.wallMs > wallMs;
  return { span, bases: bases.reverse(), isReached: never, isBeyond };
}

/** Refuses if another cluster was writing to the archive at the same time. */
function expectAlone(spans: readonly ReadSpan[], chosen: ReadSpan, wallMs: number, nowMs: number): void {
  const sinceMs = Math.min(wallMs, chosen.bases[0]?.wallMs ?? wallMs) + CLOCK_TOLERANCE_MS;
  const rival = spans
    .slice(0, spans.indexOf(chosen))
    .find(({ end, ...span }) => !isSameHistory(span, chosen) && end.wallMs > sinceMs && end.wallMs <= nowMs);
  if (rival === undefined) return;
  throw new ArchiveError(
    'NOT_ARCHIVED',
    `spans ${rival.id} and ${chosen.id} were written by different clusters at the same time; choose one with --span`,
  );
}

function refusal(
  reason: string,
  spans: readonly ReadSpan[],
  code: ArchiveError['code'] = 'NOT_ARCHIVED',
): ArchiveError {
  const span = spans.findLast((one) => restorableRanges(one).length > 0);
  const range = span && restorableRanges(span).at(-1);
  if (span === undefined || range === undefined)
    return new ArchiveError(code, `${reason}. Nothing can be restored`);
  return new ArchiveError(
    code,
    `${reason}. The last restorable point is ${describeMark(range.last)} in span ${span.id}, which begins with ${describeMark(range.first)}`,
  );
}
