// Chooses the archive span and the base snapshot for a restore target. Where the
// archive is ambiguous, it refuses instead of guessing.
import { assert } from '@quorate/base';
import { ArchiveError } from '../archive-error.ts';
import {
  type Base,
  isDatedAfter,
  isSameHistory,
  logMarks,
  logsAfter,
  restorableRanges,
  uploadedBases,
} from '../catalog.ts';
import { describeMark, type Mark } from '../format/names.ts';
import { CLOCK_TOLERANCE_MS } from '../limits.ts';
import type { ReadSpan } from './archive-reader.ts';
import {
  describeChoices,
  doubtAboutSuccession,
  isRestorable,
  type Timeline,
  timelinesOf,
} from './timelines.ts';

export type Target =
  | { readonly kind: 'newest' }
  | { readonly kind: 'revision'; readonly revision: number }
  | { readonly kind: 'time'; readonly wallMs: number };

export interface RestorePlan {
  readonly span: ReadSpan;
  /** The bases at or before the point, the nearest first. Never empty. */
  readonly bases: readonly Base[];
  /** The requested time is after the span's last entry. Nothing shows whether the cluster was idle until then. */
  readonly endsEarly?: boolean;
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
  expectOneMeaning(spans, newest, 'the newest state', Number.POSITIVE_INFINITY, nowMs);
  // Refuse without the span's head file, because nothing else shows whether the newest objects are missing.
  if (newest.head instanceof ArchiveError) throw refusal(newest.head.message, spans, newest.head.code);
  const bases = uploadedBases(newest).reverse();
  if (bases.length === 0) {
    const name = `${newest.bases.at(-1)?.stem ?? `${newest.folder}/base-*`}.manifest`;
    throw refusal(`archive object ${name} is missing, or its upload did not finish`, spans, 'MISSING');
  }
  return { span: newest, bases, isReached: never, isBeyond: never };
}

/** The spans by number, except those that a member began and abandoned while an earlier span of the same log continued. */
function inOrder(spans: readonly ReadSpan[], nowMs: number): ReadSpan[] {
  // A tie goes to the later span if that is intact: an idle member that replaces
  // a damaged span begins the new one at the same entry.
  const outlasts = (earlier: ReadSpan, later: ReadSpan): boolean =>
    earlier.end.index >= later.end.index + Number(isWhole(later)) &&
    (earlier.end.wallMs >= later.end.wallMs || isSamePoint(earlier.head, later.head)) &&
    earlier.end.wallMs <= nowMs + CLOCK_TOLERANCE_MS &&
    uploadedBases(earlier).length > 0;
  return spans.filter(
    (span, at) =>
      !spans.slice(0, at).some((earlier) => isSameHistory(earlier, span) && outlasts(earlier, span)),
  );
}

const isWhole = (span: ReadSpan): boolean =>
  !(span.head instanceof ArchiveError) && restorableRanges(span).at(-1)?.last.index === span.end.index;

/** Ignores the time, because two members may give the same entry different timestamps. */
function isSamePoint(a: ReadSpan['head'], b: ReadSpan['head']): boolean {
  if (a instanceof ArchiveError || b instanceof ArchiveError) return false;
  return a.point.index === b.point.index && a.point.fingerprint === b.point.fingerprint;
}

/** The spans from which a revision can be restored. */
export const spansWithRevision = (spans: readonly ReadSpan[], revision: number): ReadSpan[] =>
  spans.filter(
    (span) =>
      uploadedBases(span).some((base) => base.revision <= revision) &&
      (span.end.revision === 0 || span.end.revision >= revision),
  );

/**
 * Entries for v2 keys, leases and users do not change the revision, so many points can share one. The plan leads to the
 * earliest of them, wherever the bases happen to lie.
 */
function planRevision(spans: readonly ReadSpan[], revision: number): RestorePlan {
  const fitting = spansWithRevision(spans, revision);
  const timelines = timelinesOf(spans);
  const fits = timelines.filter((one) => one.spans.some((span) => fitting.includes(span)));
  // Earlier clusters that reached this revision make it ambiguous, even if their copy of it has expired or lies in a gap.
  const passed = timelines
    .slice(0, Math.max(0, timelines.indexOf(fits[0] as Timeline)))
    .filter((one) => isRestorable(one) && one.newest.end.revision >= revision)
    .map(({ newest }) => newest);
  if (passed.length + fits.length > 1)
    throw ambiguous(`revision ${revision}`, 'several clusters have reached it', [...passed, ...fitting]);
  const span =
    fitting.findLast((one) => uploadedBases(one).some((base) => base.revision < revision)) ?? fitting[0];
  if (span === undefined) throw refusal(`revision ${revision} is not in the archive`, spans);
  const before = uploadedBases(span).filter((base) => base.revision < revision);
  const at = uploadedBases(span).filter((base) => base.revision === revision);
  const nearest = before.at(-1);
  const loggedIndex = (nearest && logsAfter(span, nearest.index).at(-1)?.index) ?? -1;
  const isLogged = span.logs.some(
    (log) => log.index <= loggedIndex && (log.highestRevision ?? log.revision) >= revision,
  );
  const bases = isLogged ? [...before.reverse(), ...at] : [...at, ...before.reverse()];
  return { span, bases, isReached: (mark) => mark.revision >= revision, isBeyond: never };
}

function planTime(spans: readonly ReadSpan[], wallMs: number, nowMs: number): RestorePlan {
  const time = timeText(wallMs);
  if (wallMs > nowMs + CLOCK_TOLERANCE_MS) throw refusal(`${time} is in the future`, spans);
  const span = spans.findLast((one) => uploadedBases(one).some((base) => base.wallMs <= wallMs));
  if (span === undefined) throw refusal(`${time} is before the archive begins`, spans);
  expectOneMeaning(spans, span, time, wallMs, nowMs);
  const later = spans.slice(spans.indexOf(span) + 1);
  if (span.end.wallMs < wallMs) {
    if (span.head instanceof ArchiveError) throw refusal(span.head.message, [span], span.head.code);
    // If a later span continues the same log at a higher index, no member archived the entries in
    // between. After a restore the log starts again instead, which is no gap.
    const wentOn = (next: ReadSpan): boolean =>
      timelinesOf([span, next]).length === 1 && (next.bases[0] ?? next.end).index > span.end.index;
    if (later.some(wentOn)) throw refusal(`${time} is in a gap of the archive`, [span]);
  }
  assert(
    span.outline === undefined || span.outline.plannedWallMs === wallMs,
    'an outline is read for the time to restore',
  );
  const marks: Mark[] = [...uploadedBases(span), ...logMarks(span)];
  const floor = marks.reduce(
    (index, mark) => (mark.wallMs <= wallMs ? Math.max(index, mark.index) : index),
    0,
  );
  if (marks.some((mark) => mark.index < floor && isDatedAfter(mark, { wallMs, nowMs }))) {
    throw refusal(`${time} is ambiguous, because the uploader's clock was set back; use a revision`, [span]);
  }
  const bases = uploadedBases(span).filter(({ index }) => index <= floor);
  const isBeyond = (next: Mark): boolean => next.index > floor && next.wallMs > wallMs;
  return { span, bases: bases.reverse(), endsEarly: span.end.wallMs < wallMs, isReached: never, isBeyond };
}

/** Refuses an ambiguous target: the chosen span's cluster must have replaced every other cluster that had begun by `wallMs`. */
function expectOneMeaning(
  spans: readonly ReadSpan[],
  chosen: ReadSpan,
  subject: string,
  wallMs: number,
  nowMs: number,
): void {
  const timelines = timelinesOf(spans);
  const own = timelines.find((one) => one.spans.includes(chosen)) as Timeline;
  const rivals = timelines.filter((one) => one !== own && isRestorable(one) && one.first.wallMs <= wallMs);
  const doubt = rivals.map((rival) => doubtAboutSuccession(rival, own, timelines, nowMs)).find(Boolean);
  if (doubt === undefined) return;
  const choices = rivals.flatMap(
    (rival) =>
      rival.spans.findLast((span) => uploadedBases(span).some((base) => base.wallMs <= wallMs)) ?? [],
  );
  throw ambiguous(subject, doubt, [...choices, chosen]);
}

function ambiguous(subject: string, reason: string, choices: readonly ReadSpan[]): ArchiveError {
  const problem = `${subject} is ambiguous, because ${reason}`;
  return new ArchiveError('NOT_ARCHIVED', `${problem}. Choose one with --span:\n${describeChoices(choices)}`);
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
