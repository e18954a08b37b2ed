// Lists an archive as a stream and builds its outline: a record for each span and
// base snapshot, but none for a log object or a base part.
//
// To summarize a span's log, its bases must be known. A bucket lists them first, so one listing is enough, and it can skip the
// names that do not matter. If a base comes after a log object, as in a directory, the span's folder is listed again.
import { type Base, byBaseOrder, type Catalog, type Span } from '../catalog.ts';
import { parseHeadName } from '../format/heads.ts';
import {
  type BaseObject,
  firstIndexOf,
  folderEnd,
  isLogName,
  type LogObject,
  logPrefix,
  parseLogName,
  parseObjectName,
  parseSpanName,
  type SpanName,
} from '../format/names.ts';
import { MAX_OBJECT_ENTRIES, MAX_UNKNOWN_NAMES } from '../limits.ts';
import type { ObjectStore } from '../stores/object-store.ts';
import { type LogOptions, LogSummary } from './log-summary.ts';

export interface OutlineOptions extends LogOptions {
  /** Selects the spans to summarize. For the others, only the heads and the mark of the first base are reliable. */
  readonly wants?: (span: SpanName) => boolean;
  /** The stem of a base. Earlier bases of its span may be left out, or seem incomplete. */
  readonly fromBase?: string | undefined;
  /**
   * The listing skips the log objects up to this many entries before the newest base. It goes back further if that misses the
   * start of the log. With less than the default, an overlapping object may be overlooked, so that the log seems shorter than it
   * is.
   */
  readonly lookbackEntries?: number;
  /** Sees every log object of the wanted spans, so none is skipped. */
  readonly onLog?: (log: LogObject) => void;
  /** Receives the number of names listed so far. */
  readonly onProgress?: (listed: number) => void;
}

/** `unknown` has only the first few names. */
export interface Outline extends Catalog {
  readonly unknownCount: number;
  readonly listedCount: number;
}

/** Copies a name, because a substring keeps its source string alive, which for S3 is a whole response. */
export const copyOf = (name: string): string => Buffer.from(name).toString();

/** @throws ArchiveError (rejects) unless every listing was complete */
export async function readOutline(store: ObjectStore, options: OutlineOptions): Promise<Outline> {
  const listings = new Map<string, SpanListing>();
  const outline = { spans: [] as Span[], unknown: [] as string[], unknownCount: 0, listedCount: 0 };
  const listingOf = (folder: string): SpanListing | undefined => {
    const name = listings.has(folder) ? undefined : parseSpanName(copyOf(folder));
    if (name !== undefined) listings.set(name.folder, new SpanListing(name, options));
    return listings.get(folder);
  };
  const folderOf = (name: string): string => name.slice(0, name.indexOf('/'));
  const addUnknown = (name: string): void => {
    if (outline.unknownCount++ < MAX_UNKNOWN_NAMES) outline.unknown.push(copyOf(name));
  };
  const addBaseOrHead = (name: string): void => {
    const object = parseObjectName(name) as BaseObject | undefined;
    const head = object === undefined ? parseHeadName(name) : undefined;
    const listing = (object ?? head) && listingOf(head?.folder ?? folderOf(name));
    if (listing === undefined) addUnknown(name);
    else if (object !== undefined) listing.addBaseObject(object);
    else if (head !== undefined) listing.addHead(head.generation);
  };
  async function* list(folder?: string): AsyncGenerator<readonly string[]> {
    for await (const page of store.list(folder, (last) => listings.get(folderOf(last))?.skipFrom(last))) {
      outline.listedCount += page.length;
      options.onProgress?.(outline.listedCount);
      yield page;
    }
  }

  for await (const page of list()) {
    const logs: string[] = [];
    for (const name of page) {
      if (isLogName(name)) logs.push(name);
      else addBaseOrHead(name);
    }
    let listing: SpanListing | undefined;
    for (const name of logs) {
      if (listing?.folder !== folderOf(name)) listing = listingOf(folderOf(name));
      if (listing === undefined) addUnknown(name);
      else listing.addLog(name);
    }
  }
  for (const folder of [...listings.keys()].sort())
    outline.spans.push(await (listings.get(folder) as SpanListing).finish(() => list(folder)));
  return outline;
}

class SpanListing {
  readonly folder: string;
  readonly #name: SpanName;
  readonly #options: OutlineOptions;
  readonly #isWanted: boolean;
  readonly #bases = new Map<string, Base & { partCount: number }>();
  readonly #headGenerations: number[] = [];
  #summary: LogSummary | undefined;
  /** A base came after a log object. */
  #isUnordered = false;
  #lookbackEntries: number;
  #hasSkippedLogs = false;
  /**
   * The highest `firstIndex` of the log objects in the first listing. Unless that skipped some, later listings ignore newer
   * objects.
   */
  #newestFirstIndex = 0;

  constructor(name: SpanName, options: OutlineOptions) {
    this.folder = name.folder;
    this.#name = name;
    this.#options = options;
    this.#isWanted = options.wants?.(name) ?? true;
    this.#lookbackEntries = options.lookbackEntries ?? MAX_OBJECT_ENTRIES;
  }

  /**
   * Keeps the head file's first generation and its last three. Retention keeps only two
   * of those three, so it can tell that some are due for deletion.
   */
  addHead(generation: number): void {
    this.#headGenerations.push(generation);
    if (this.#headGenerations.sort((a, b) => a - b).length > 4) this.#headGenerations.splice(1, 1);
  }

  addBaseObject(object: BaseObject): void {
    this.#isUnordered ||= this.#summary !== undefined;
    this.#summary = undefined;
    const { stem, index, revision, wallMs, uploader } = object;
    let base = this.#bases.get(stem);
    if (base === undefined) {
      base = {
        stem: copyOf(stem),
        index,
        revision,
        wallMs,
        uploader,
        manifest: undefined,
        parts: [],
        partCount: 0,
      };
      this.#bases.set(base.stem, base);
    }
    if (object.kind === 'part') base.partCount++;
    else base.manifest = parseObjectName(copyOf(object.name)) as BaseObject;
  }

  addLog(name: string): void {
    const { logs, onLog } = this.#options;
    if (!this.#isWanted || logs === 'none') return;
    const log = onLog && parseLogName(name);
    if (log !== undefined) onLog?.(log);
    this.#newestFirstIndex = Math.max(this.#newestFirstIndex, firstIndexOf(name));
    if (this.#isUnordered) return;
    this.#summary ??= this.#newSummary();
    this.#summary.add(name);
  }

  /** Where an ordered listing that has reached `last` may continue. */
  skipFrom(last: string): string | undefined {
    const { logs, fromBase, onLog } = this.#options;
    if (!this.#isWanted) return folderEnd(this.folder);
    if (!isLogName(last)) return fromBase?.startsWith(`${this.folder}/`) ? fromBase : undefined;
    if (logs === 'none') return folderEnd(this.folder);
    if (onLog !== undefined || this.#summary === undefined) return undefined;
    const resumeIndex = this.#summary.fromIndex - this.#lookbackEntries;
    if (firstIndexOf(last) < this.#summary.lowestIndex || firstIndexOf(last) >= resumeIndex) return undefined;
    this.#hasSkippedLogs = true;
    return logPrefix(this.folder, resumeIndex);
  }

  async finish(listFolder: () => AsyncIterable<readonly string[]>): Promise<Span> {
    const missedStart =
      this.#hasSkippedLogs && !this.#summary?.hasStart && this.#lookbackEntries < MAX_OBJECT_ENTRIES;
    // An unordered listing may show an object that was uploaded meanwhile, yet miss the one before it. Ignore such new objects,
    // so that this does not look like a hole.
    const newestFirstIndex = this.#hasSkippedLogs ? Number.POSITIVE_INFINITY : this.#newestFirstIndex;
    if (missedStart) this.#lookbackEntries = MAX_OBJECT_ENTRIES;
    if (missedStart || this.#summary === undefined) this.#summary = this.#newSummary();
    let log = missedStart || this.#isUnordered ? undefined : this.#summary.endPass();
    while (log === undefined) {
      for await (const page of listFolder()) {
        for (const name of page) if (firstIndexOf(name) <= newestFirstIndex) this.#summary.add(name);
      }
      log = this.#summary.endPass();
    }
    this.#summary = undefined;
    const headGenerations = this.#headGenerations;
    return {
      ...this.#name,
      hasHead: headGenerations.length > 0,
      headGenerations,
      bases: this.#sortedBases(),
      ...log,
    };
  }

  #newSummary(): LogSummary {
    return new LogSummary(this.#sortedBases(), this.#options);
  }

  #sortedBases(): Base[] {
    return [...this.#bases.values()].sort(byBaseOrder);
  }
}
