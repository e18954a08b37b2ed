// The contents of an archive, derived from its object names. A span is a contiguous part of one Raft log: its base snapshots and
// log objects. A `Mark` is a log position with its revision and time. An outline is a catalog that summarizes the log objects.
import { parseHeadName } from './format/heads.ts';
import {
  type BaseObject,
  type LogObject,
  type Mark,
  parseObjectName,
  parseSpanName,
  type SpanName,
} from './format/names.ts';
import { CLOCK_TOLERANCE_MS } from './limits.ts';
import type { ObjectStore } from './stores/object-store.ts';

export interface Base extends Mark {
  readonly stem: string;
  readonly uploader: bigint;
  /** Undefined while the base is being uploaded, or if its upload was interrupted. */
  manifest: BaseObject | undefined;
  /** Empty in an outline, which has `partCount`. */
  readonly parts: BaseObject[];
  readonly partCount?: number;
}

/** One log object or, in an outline, a run of consecutive ones. A run has the mark of its last object, and no name or size. */
export interface LogRun extends LogObject {
  readonly highestRevision?: number;
}

/** What an outline (`listing/outline.ts`) keeps in place of a span's log objects. */
export interface LogOutline {
  /** The marks of the first and last objects, the one with the highest revision, and those that decide `plannedWallMs`. */
  readonly marks: readonly Mark[];
  readonly plannedWallMs: number | undefined;
  /** The lowest index at which an object ends. */
  readonly lowestIndex: number;
  /** The count and the size cover only the part of the log that was requested. */
  readonly objectCount: number;
  readonly sizeBytes: number;
}

export interface RestoreTime {
  readonly wallMs: number;
  readonly nowMs: number;
}

export interface Span extends SpanName {
  hasHead: boolean;
  /** The generations of the span's head file, ascending. The last is current. An outline has only the first and the last three. */
  readonly headGenerations: number[];
  /** By index. */
  readonly bases: Base[];
  /** By first index. They may overlap. */
  readonly logs: LogRun[];
  readonly outline?: LogOutline;
}

export interface Catalog {
  /** By number. */
  readonly spans: readonly Span[];
  /** Names that do not match the archive's format. */
  readonly unknown: readonly string[];
}

/** Every point from a base to `last` can be restored. */
export interface RestorableRange {
  readonly first: Base;
  last: Mark;
}

export const byBaseOrder = (a: Base, b: Base): number => a.index - b.index || (a.stem < b.stem ? -1 : 1);

export const byLogOrder = (a: LogObject, b: LogObject): number =>
  a.firstIndex - b.firstIndex || b.index - a.index || a.wallMs - b.wallMs;

/** Holds every name in memory, unlike `readOutline`. */
export async function readCatalog(store: ObjectStore): Promise<Catalog> {
  const spans = new Map<string, Span>();
  const bases = new Map<string, Base>();
  const unknown: string[] = [];
  const spanOf = (name: SpanName | undefined): Span | undefined => {
    if (name === undefined) return undefined;
    const { folder, number, id, clusterId, history } = name;
    const empty = { hasHead: false, headGenerations: [], bases: [], logs: [] };
    if (!spans.has(folder)) spans.set(folder, { folder, number, id, clusterId, history, ...empty });
    return spans.get(folder);
  };
  const add = (span: Span, object: LogObject | BaseObject): void => {
    if (object.kind === 'log') return void span.logs.push(object);
    const { stem, index, revision, wallMs, uploader } = object;
    let base = bases.get(stem);
    if (base === undefined) {
      base = { stem, index, revision, wallMs, uploader, manifest: undefined, parts: [] };
      bases.set(stem, base);
      span.bases.push(base);
    }
    if (object.kind === 'part') base.parts.push(object);
    else base.manifest = object;
  };
  for await (const page of store.list()) {
    for (const name of page) {
      const object = parseObjectName(name);
      const folder = name.slice(0, name.indexOf('/'));
      const head = object === undefined ? parseHeadName(name) : undefined;
      const span = object === undefined ? spanOf(head) : (spans.get(folder) ?? spanOf(parseSpanName(folder)));
      if (span === undefined) unknown.push(name);
      else if (object !== undefined) add(span, object);
      else if (head !== undefined) span.headGenerations.push(head.generation);
    }
  }
  for (const span of spans.values()) {
    span.hasHead = span.headGenerations.length > 0;
    span.headGenerations.sort((a, b) => a - b);
    span.bases.sort(byBaseOrder);
    span.logs.sort(byLogOrder);
  }
  return { spans: [...spans.values()].sort((a, b) => (a.folder < b.folder ? -1 : 1)), unknown };
}

/** The bases whose upload finished. Some of their parts may have been lost since. */
export const uploadedBases = (span: Span): Base[] =>
  span.bases.filter(({ manifest }) => manifest !== undefined);

export const countParts = ({ partCount, parts }: Base): number => partCount ?? parts.length;

export const isComplete = (base: Base): boolean => base.manifest?.part === countParts(base);

export const isSameHistory = (a: SpanName, b: SpanName): boolean =>
  a.clusterId === b.clusterId && a.history === b.history;

/** The log objects that continue from `index`, up to the first hole. */
export function logsAfter({ logs }: Span, index: number): LogRun[] {
  const chain: LogRun[] = [];
  let reached = index;
  for (const log of logs) {
    if (log.firstIndex > reached + 1) break;
    if (log.index <= reached) continue;
    chain.push(log);
    reached = log.index;
  }
  return chain;
}

/** One range, unless objects are missing. */
export function restorableRanges(span: Span): RestorableRange[] {
  const ranges: RestorableRange[] = [];
  for (const base of span.bases.filter(isComplete)) {
    if (base.index <= (ranges.at(-1)?.last.index ?? -1)) continue;
    ranges.push({ first: base, last: logsAfter(span, base.index).at(-1) ?? base });
  }
  return ranges;
}

/** Marks of log objects. They include the first, the last and the one with the highest revision. */
export const logMarks = ({ outline, logs }: Span): readonly Mark[] => outline?.marks ?? logs;

/** Whether a mark is clearly later than the time, and not dated in the future. */
export const isDatedAfter = (mark: Mark, { wallMs, nowMs }: RestoreTime): boolean =>
  mark.wallMs > wallMs + CLOCK_TOLERANCE_MS && mark.wallMs <= nowMs;

/** The span's oldest log position, according to the object names. */
export const firstMark = (span: Span): Mark | undefined => span.bases[0] ?? logMarks(span)[0];

/** The newest entry that an object of the span mentions. */
export function lastMark(span: Span): Mark | undefined {
  const later = (a: Mark | undefined, b: Mark): Mark => (a === undefined || b.index >= a.index ? b : a);
  return logMarks(span).reduce(later, span.bases.at(-1));
}
