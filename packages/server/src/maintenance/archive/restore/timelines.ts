// Tells apart the clusters that have written to one archive, and whether one of them replaced another.
import { hex64 } from '@quorate/base';
import { ArchiveError } from '../archive-error.ts';
import { firstMark, uploadedBases } from '../catalog.ts';
import { type Mark, NO_HISTORY } from '../format/names.ts';
import { CLOCK_TOLERANCE_MS } from '../limits.ts';
import type { ReadSpan } from './archive-reader.ts';

/** The archive spans of one Raft log: those of one history, including any from before the cluster had a history ID. */
export interface Timeline {
  /** By number. Never empty. */
  readonly spans: ReadSpan[];
  readonly first: Mark;
  /** The span that reaches furthest. */
  newest: ReadSpan;
}

/** @param spans by number @returns the timelines in the order in which they began */
export function timelinesOf(spans: readonly ReadSpan[]): Timeline[] {
  const timelines: Timeline[] = [];
  for (const span of spans) {
    const timeline = timelines.findLast(({ newest }) => continues(span, newest));
    if (timeline === undefined) timelines.push({ spans: [span], first: startOf(span), newest: span });
    else timeline.spans.push(span);
    if (timeline !== undefined && span.end.index >= timeline.newest.end.index) timeline.newest = span;
  }
  return timelines;
}

const startOf = (span: ReadSpan): Mark => firstMark(span) ?? span.end;

function continues(span: ReadSpan, earlier: ReadSpan): boolean {
  if (span.clusterId !== earlier.clusterId) return false;
  if (span.history !== NO_HISTORY && earlier.history !== NO_HISTORY) return span.history === earlier.history;
  // Without history IDs, the only sign of a new log is that its index or revision has gone back.
  const [start, { end }] = [startOf(span), earlier];
  const wentBack = start.index < end.index || (start.revision !== 0 && start.revision < end.revision);
  return start.wallMs <= end.wallMs || !wentBack;
}

const ancestorsOf = ({ spans }: Timeline): string[] =>
  spans.flatMap(({ head }) => (head instanceof ArchiveError ? [] : (head.ancestors ?? [])));

const recordsAncestors = ({ newest: { head } }: Timeline): boolean =>
  !(head instanceof ArchiveError) && head.ancestors !== undefined;

/** The reason to doubt that `later` replaced `earlier`, or undefined if there is none. */
export function doubtAboutSuccession(earlier: Timeline, later: Timeline, nowMs: number): string | undefined {
  const { end, clusterId, history } = earlier.newest;
  if (end.wallMs > later.first.wallMs && end.wallMs <= nowMs + CLOCK_TOLERANCE_MS)
    return 'different clusters wrote to the archive at the same time';
  const ancestors = ancestorsOf(later);
  if ([history, ...ancestorsOf(earlier)].some((id) => ancestors.includes(id))) return undefined;
  // An entry adds one revision at most, so a cluster whose revision exceeds its index did not start empty.
  const isRestored = ancestors.length > 0 || later.first.revision > later.first.index;
  const isAhead = later.first.revision > end.revision;
  if (clusterId !== later.newest.clusterId)
    return isRestored && isAhead && ancestors.length === 0 ? undefined : 'the archive holds several clusters';
  // If the archive records no ancestors, a log that simply continues is the only sign of --force-new-cluster.
  const keptTheLog =
    !recordsAncestors(later) && later.first.index > end.index && later.first.revision >= end.revision;
  return isRestored || keptTheLog
    ? undefined
    : 'the newest cluster started empty, and does not hold the data of the one before it';
}

export const isRestorable = ({ spans }: Timeline): boolean =>
  spans.some((span) => uploadedBases(span).length > 0);

/** One line for each span, beginning with the flag that selects it. */
export function describeChoices(spans: readonly ReadSpan[]): string {
  const lines = spans.map((span) => {
    const [first, { id, end, clusterId, history }] = [uploadedBases(span)[0] ?? startOf(span), span];
    const [from, to] = [first, end].map(({ wallMs }) => new Date(wallMs).toISOString());
    return `  --span ${id}  revisions ${first.revision} to ${end.revision}, ${from} to ${to} (cluster ${hex64(clusterId)}, history ${history})`;
  });
  return lines.join('\n');
}
