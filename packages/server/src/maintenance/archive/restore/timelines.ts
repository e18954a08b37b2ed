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
    // A log without a history ID is not continued by the descendant of a later one, however far that has come.
    const parentAt = timelines.findLastIndex((one) => isAmong(one, recordedAncestors(span) ?? []));
    const timeline = timelines.findLast(
      ({ newest }, at) => continues(span, newest) && (at > parentAt || newest.history === span.history),
    );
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

const recordedAncestors = ({ head }: ReadSpan): readonly string[] | undefined =>
  head instanceof ArchiveError ? undefined : head.ancestors;

/**
 * The histories that `own` descends from, newest first. A head may name only some of them: a history names its last 16, and a
 * restore from the archive by Quorate 0.10 or earlier named only its source. The heads of those histories name the rest.
 * @param all the spans of the archive
 */
export function ancestorsOf(own: readonly ReadSpan[], all: readonly ReadSpan[]): string[] {
  const found = new Set(own.flatMap((span) => recordedAncestors(span) ?? []));
  for (const id of found)
    for (const span of all.filter(({ history }) => history === id))
      for (const ancestor of recordedAncestors(span) ?? []) found.add(ancestor);
  return [...found];
}

const isAmong = ({ spans }: Timeline, ids: readonly string[]): boolean =>
  spans.some(({ history }) => ids.includes(history));

/**
 * The reason to doubt that `own` replaced `rival`, or undefined if there is none. A chain of recoveries and restores is one cluster,
 * so the links of the chain that began after the rival are judged together.
 *
 * For example, A has no history ID. B is restored from it under another cluster ID, and C is recovered from B. Nothing connects C
 * with A, but B began at a higher revision. If B had started empty instead, its recovery would not make C hold the data of A.
 * @param timelines all of the archive's, in the order in which they began
 */
export function doubtAboutSuccession(
  rival: Timeline,
  own: Timeline,
  timelines: readonly Timeline[],
  nowMs: number,
): string | undefined {
  const all = timelines.flatMap(({ spans }) => spans);
  const ancestors = ancestorsOf(own.spans, all);
  const links = timelines.slice(timelines.indexOf(rival) + 1).filter((one) => isAmong(one, ancestors));
  const { end } = rival.newest;
  const overlaps = [...links, own].some(({ first }) => end.wallMs > first.wallMs);
  if (overlaps && end.wallMs <= nowMs + CLOCK_TOLERANCE_MS)
    return 'different clusters wrote to the archive at the same time';
  const isRelated =
    isAmong(rival, ancestors) || ancestorsOf(rival.spans, all).some((id) => ancestors.includes(id));
  return isRelated ? undefined : doubtWithoutLineage(rival, links[0] ?? own);
}

/** Go etcd's snapshots, store files and clusters without a history ID leave no lineage, so the positions in the logs must decide. */
function doubtWithoutLineage(earlier: Timeline, { spans, first, newest }: Timeline): string | undefined {
  const { end, clusterId } = earlier.newest;
  const hasAncestors = spans.some((span) => (recordedAncestors(span) ?? []).length > 0);
  // An entry adds one revision at most, so a cluster whose revision exceeds its index did not start empty.
  const isRestored = hasAncestors || first.revision > first.index;
  const isAhead = first.revision > end.revision;
  if (clusterId !== newest.clusterId)
    return isRestored && isAhead && !hasAncestors ? undefined : 'the archive holds several clusters';
  // If the archive records no ancestors, a log that simply continues is the only sign of --force-new-cluster.
  const keptTheLog =
    recordedAncestors(newest) === undefined && first.index > end.index && first.revision >= end.revision;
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
