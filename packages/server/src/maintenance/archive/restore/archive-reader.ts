// Reads an archive's base snapshots and log records, and checks every object that it reads.
import { ArchiveError, damaged, unlessUnavailable } from '../archive-error.ts';
import { type Base, lastMark, readCatalog, type Span, uploadedBases } from '../catalog.ts';
import { unseal } from '../format/envelope.ts';
import { type Head, HeadFile, headName, listHeads } from '../format/heads.ts';
import { type Manifest, parseManifest } from '../format/manifest.ts';
import { baseObjectName, ENCRYPTED, logPrefix, type Mark } from '../format/names.ts';
import { decodeLogBody, type LogRecord, type Point, readRecords, splitRun } from '../format/records.ts';
import { READ_AHEAD_OBJECTS } from '../limits.ts';
import { LogWindow } from '../listing/log-window.ts';
import { type OutlineOptions, readOutline } from '../listing/outline.ts';
import type { ObjectStore } from '../stores/object-store.ts';
import type { Decrypt } from './decryption.ts';

export interface ReadSpan extends Span {
  /** The newest entry that is known to have been archived, whether or not its object is still there. */
  readonly end: Mark;
  readonly head: Head | ArchiveError;
}

export class ArchiveReader {
  /** Ordered by number. The remains of a span whose deletion was interrupted are not included. */
  readonly spans: readonly ReadSpan[];
  readonly unknown: readonly string[];
  /** Set if `unknown` has only the first few names. */
  readonly unknownCount?: number | undefined;
  readonly #logs: LogWindow;
  readonly #store: ObjectStore;
  readonly #decrypt: Decrypt | undefined;

  private constructor(
    store: ObjectStore,
    decrypt: Decrypt | undefined,
    spans: ReadSpan[],
    { unknown, unknownCount }: Pick<ArchiveReader, 'unknown' | 'unknownCount'>,
  ) {
    this.#store = store;
    this.#decrypt = decrypt;
    this.spans = spans;
    this.unknown = unknown;
    this.unknownCount = unknownCount;
    this.#logs = new LogWindow(store);
  }

  /**
   * @param outline without it, the spans hold every object's name
   * @throws ArchiveError (rejects)
   */
  static async open(store: ObjectStore, decrypt?: Decrypt, outline?: OutlineOptions): Promise<ArchiveReader> {
    // Read the spans' head files before listing. Otherwise, while the cluster
    // uploads, a head could name an object that the listing lacks.
    const heads = new Map<string, Head | ArchiveError | undefined>();
    for (const { folder, generation } of await listHeads(store)) {
      heads.set(folder, await new HeadFile(store, folder, generation).read().catch(unlessUnavailable));
    }
    const catalog = await (outline === undefined ? readCatalog(store) : readOutline(store, outline));
    const { spans } = catalog;
    const read = spans.flatMap((span): ReadSpan[] => {
      const head = heads.get(span.folder) ?? missing(headName(span.folder));
      // A base whose upload was interrupted can be ahead of the log. It counts toward
      // the span's end only if the head file is unreadable.
      const marks =
        head instanceof ArchiveError
          ? [lastMark(span)]
          : [lastMark({ ...span, bases: uploadedBases(span) }), head.point];
      const [end] = marks.filter((mark) => mark !== undefined).sort((a, b) => b.index - a.index);
      if (end === undefined && head instanceof ArchiveError && head.code === 'NEWER_FORMAT') throw head;
      const isLeftover = !span.hasHead && span !== spans.at(-1) && uploadedBases(span).length === 0;
      return end === undefined || isLeftover ? [] : [{ ...span, end, head }];
    });
    return new ArchiveReader(store, decrypt, read, catalog);
  }

  async manifest({ manifest, stem }: Base): Promise<Manifest> {
    if (manifest === undefined) throw missing(`${stem}.manifest`);
    return parseManifest(manifest, await this.read(manifest.name));
  }

  /** Yields the parts of the v2 store, then those of the bbolt file. No part mixes the two. */
  async *parts({ stem, manifest }: Base): AsyncGenerator<Buffer> {
    const suffix = manifest?.name.endsWith(ENCRYPTED) ? ENCRYPTED : '';
    const length = manifest?.part ?? 0;
    const parts = Array.from({ length }, (_, at) => ({
      name: baseObjectName(stem, 'part', at + 1) + suffix,
    }));
    for await (const [, body] of this.#readAll(parts)) yield body;
  }

  /** Yields the records after a point, one object at a time. @throws ArchiveError if they end before the span does */
  async *records(span: ReadSpan, from: Point): AsyncGenerator<readonly LogRecord[]> {
    let lastMissing = span.end.index;
    const logs = this.#logs.after(span.folder, from.index, span.end.index, (nextIndex) => {
      lastMissing = nextIndex - 1;
    });
    let reached = from;
    for await (const [log, body] of this.#readAll(logs)) {
      const { name, firstIndex, index } = log;
      const whole = decodeLogBody(body, log);
      const run = firstIndex > reached.index ? whole : splitRun(whole, reached.index);
      if (run.after.fingerprint !== reached.fingerprint) {
        throw damaged(name, `belongs to another log: it differs at index ${reached.index}`);
      }
      reached = splitRun(run, index).after;
      yield readRecords(run);
    }
    if (reached.index < span.end.index) throw missingAfter(span, reached.index, lastMissing);
  }

  /** @returns the object's body @throws ArchiveError (rejects) */
  async read(name: string): Promise<Buffer> {
    const object = await this.#store.get(name);
    if (object === undefined) throw missing(name);
    if (!name.endsWith(ENCRYPTED)) return unseal(name, object);
    if (this.#decrypt === undefined) {
      throw new ArchiveError(
        'KEY',
        `archive object ${name} is encrypted; pass its private key with --identity FILE`,
      );
    }
    const plain = await this.#decrypt(object).catch(({ message }: Error) => {
      if (!message.includes('no identity matched'))
        throw damaged(name, `is truncated or damaged: ${message}`);
      throw new ArchiveError('KEY', `archive object ${name} is not encrypted to any key of --identity`);
    });
    return unseal(name, plain);
  }

  async *#readAll<Named extends { readonly name: string }>(
    objects: Iterable<Named> | AsyncIterable<Named>,
  ): AsyncGenerator<[Named, Buffer]> {
    const ahead: Promise<[Named, Buffer]>[] = [];
    for await (const object of objects) {
      const body = this.read(object.name).then((bytes): [Named, Buffer] => [object, bytes]);
      body.catch(() => {}); // reported when this object is awaited, if the reader gets that far
      if (ahead.push(body) === READ_AHEAD_OBJECTS) yield await (ahead.shift() as typeof body);
    }
    for (const body of ahead) yield await body;
  }
}

function missing(name: string): ArchiveError {
  return new ArchiveError('MISSING', `archive object ${name} is missing`);
}

/** The error for the missing object after `index`. Its name is inferred from the neighbouring objects and the head. */
function missingAfter({ folder, head }: ReadSpan, index: number, lastIndex: number): ArchiveError {
  const first = logPrefix(folder, index + 1);
  const named = head instanceof ArchiveError || !head.object?.startsWith(first) ? undefined : head.object;
  return missing(`${named ?? `${first}*`} (entries ${index + 1} to ${lastIndex})`);
}
