// Which objects have expired. They are listed in an order that leaves the archive restorable after any prefix of them.
import { type Base, isComplete, isSameHistory, lastMark, type Span } from '../catalog.ts';
import { headName } from '../format/heads.ts';
import type { Mark } from '../format/names.ts';
import { ABANDONED_BASE_MS } from '../limits.ts';

export interface RetentionRule {
  /** Every point from this time on stays restorable. */
  readonly cutoffMs: number;
  /** The span that the member uploads to. */
  readonly live: Span;
  /** The member, which has no base upload in progress. */
  readonly memberId: bigint;
}

/** Other clusters' spans are left alone. Each earlier history of this cluster keeps its last base and the log after it. */
export function expiredObjects(spans: readonly Span[], rule: RetentionRule): string[] {
  const { cutoffMs, live } = rule;
  const own = spans.filter(({ clusterId }) => clusterId === live.clusterId);
  const restorable = own.filter(({ bases }) => bases.some(isComplete));
  return own.flatMap((span) => {
    const kept =
      isSameHistory(span, live) && restorable.includes(live)
        ? live
        : restorable.findLast((other) => isSameHistory(other, span));
    const isReplaced = span !== live && kept !== undefined && span !== kept;
    const hasEnded = (lastMark(span)?.wallMs ?? 0) <= cutoffMs;
    const heads = span.headGenerations.map((generation) => headName(span.folder, generation));
    // Quorate 0.3 needs the first head, and other members may still be reading the last but one.
    if (!isReplaced || !hasEnded) return [...heads.slice(1, -2), ...expiredWithin(span, rule)];
    return [...heads, ...span.bases.flatMap(objectsOf), ...span.logs.map(({ name }) => name)];
  });
}

/**
 * The time that lies `retentionMs` before `nowMs`, where a period without any object counts as `maxGapMs` at most. A member
 * that starts with its clock ahead cannot tell that from a long pause, and must not expire everything.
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
