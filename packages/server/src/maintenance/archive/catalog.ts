// What an archive holds, going by its object names. A span is an unbroken piece of one log: its bases and log objects.
import { parseHeadName } from './format/heads.ts';
import {
  type BaseObject,
  type LogObject,
  type Mark,
  parseObjectName,
  parseSpanName,
  type SpanName,
} from './format/names.ts';
import type { ObjectStore } from './stores/object-store.ts';

export interface Base extends Mark {
  readonly stem: string;
  readonly uploader: bigint;
  /** Undefined while the base is uploaded, and if that was interrupted. */
  manifest: BaseObject | undefined;
  readonly parts: BaseObject[];
}

export interface Span extends SpanName {
  hasHead: boolean;
  /** Ascending. The last one is the current head. */
  readonly headGenerations: number[];
  /** By index. */
  readonly bases: Base[];
  /** By first index. They may overlap. */
  readonly logs: LogObject[];
}

export interface Catalog {
  /** By number. */
  readonly spans: readonly Span[];
  /** Names that are not of this format. */
  readonly unknown: readonly string[];
}

/** Every point from a base to `last` can be restored. */
export interface RestorableRange {
  readonly first: Base;
  last: Mark;
}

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
    span.bases.sort((a, b) => a.index - b.index || (a.stem < b.stem ? -1 : 1));
    span.logs.sort((a, b) => a.firstIndex - b.firstIndex || b.index - a.index || a.wallMs - b.wallMs);
  }
  return { spans: [...spans.values()].sort((a, b) => (a.folder < b.folder ? -1 : 1)), unknown };
}

/** The bases whose upload finished. Some of their parts may have been lost since. */
export const uploadedBases = (span: Span): Base[] =>
  span.bases.filter(({ manifest }) => manifest !== undefined);

export const isComplete = (base: Base): boolean => base.manifest?.part === base.parts.length;

export const isSameHistory = (a: SpanName, b: SpanName): boolean =>
  a.clusterId === b.clusterId && a.history === b.history;

/** The log objects that continue from `index`, up to the first hole. */
export function logsAfter({ logs }: Span, index: number): LogObject[] {
  const chain: LogObject[] = [];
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

/** The oldest point that an object of the span is named after. */
export const firstMark = ({ bases, logs }: Span): Mark | undefined => bases[0] ?? logs[0];

/** The newest entry that an object of the span mentions. */
export function lastMark({ bases, logs }: Span): Mark | undefined {
  const later = (a: Mark | undefined, b: Mark): Mark => (a === undefined || b.index >= a.index ? b : a);
  return logs.reduce(later, bases.at(-1));
}
