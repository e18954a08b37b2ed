// Reads bases and log records, and checks every object on the way.
import { ArchiveError, damaged, unlessUnavailable } from '../archive-error.ts';
import { type Base, lastMark, logsAfter, readCatalog, type Span, uploadedBases } from '../catalog.ts';
import { unseal } from '../format/envelope.ts';
import { type Head, HeadFile, headName, listHeads } from '../format/heads.ts';
import { type Manifest, parseManifest } from '../format/manifest.ts';
import { baseObjectName, ENCRYPTED, type Mark } from '../format/names.ts';
import { decodeLogBody, type LogRecord, type Point, readRecords, splitRun } from '../format/records.ts';
import { READ_AHEAD_OBJECTS } from '../limits.ts';
import type { ObjectStore } from '../stores/object-store.ts';
import type { Decrypt } from './decryption.ts';

export interface ReadSpan extends Span {
  /** The newest entry that is known to have been archived, whether or not its object is still there. */
  readonly end: Mark;
  readonly head: Head | ArchiveError;
}

export class ArchiveReader {
  /** By number. What an interrupted deletion left of a span is not included. */
  readonly spans: readonly ReadSpan[];
  readonly unknown: readonly string[];
  readonly #store: ObjectStore;
  readonly #decrypt: Decrypt | undefined;

  private constructor(
    store: ObjectStore,
    decrypt: Decrypt | undefined,
    spans: ReadSpan[],
    unknown: readonly string[],
  ) {
    this.#store = store;
    this.#decrypt = decrypt;
    this.spans = spans;
    this.unknown = unknown;
  }

  /** @throws ArchiveError (rejects) */
  static async open(store: ObjectStore, decrypt?: Decrypt): Promise<ArchiveReader> {
    // Heads first: while the cluster uploads, they must not be newer than the listing.
    const heads = new Map<string, Head | ArchiveError | undefined>();
    for (const { folder, generation } of await listHeads(store)) {
      heads.set(folder, await new HeadFile(store, folder, generation).read().catch(unlessUnavailable));
    }
    const { spans, unknown } = await readCatalog(store);
    const read = spans.flatMap((span): ReadSpan[] => {
      const head = heads.get(span.folder) ?? missing(headName(span.folder));
      // An interrupted base can be ahead of the log. It counts only where no head tells how far the log went.
      const marks =
        head instanceof ArchiveError
          ? [lastMark(span)]
          : [lastMark({ ...span, bases: uploadedBases(span) }), head.point];
      const [end] = marks.filter((mark) => mark !== undefined).sort((a, b) => b.index - a.index);
      if (end === undefined && head instanceof ArchiveError && head.code === 'NEWER_FORMAT') throw head;
      const isLeftover = !span.hasHead && span !== spans.at(-1) && uploadedBases(span).length === 0;
      return end === undefined || isLeftover ? [] : [{ ...span, end, head }];
    });
    return new ArchiveReader(store, decrypt, read, unknown);
  }

  async manifest({ manifest, stem }: Base): Promise<Manifest> {
    if (manifest === undefined) throw missing(`${stem}.manifest`);
    return parseManifest(manifest, await this.read(manifest.name));
  }

  /** The v2 store and then the bbolt file. No part holds some of both. */
  parts({ stem, manifest }: Base): AsyncGenerator<Buffer> {
    const suffix = manifest?.name.endsWith(ENCRYPTED) ? ENCRYPTED : '';
    const length = manifest?.part ?? 0;
    return this.#readAll(Array.from({ length }, (_, at) => baseObjectName(stem, 'part', at + 1) + suffix));
  }

  /** The records after a point, an object at a time. @throws ArchiveError where they end before the span does */
  async *records(span: ReadSpan, from: Point): AsyncGenerator<readonly LogRecord[]> {
    const logs = logsAfter(span, from.index);
    let reached = from;
    let at = 0;
    for await (const body of this.#readAll(logs.map(({ name }) => name))) {
      const log = logs[at++] as (typeof logs)[number];
      const { name, firstIndex, index } = log;
      const whole = decodeLogBody(body, log);
      const run = firstIndex > reached.index ? whole : splitRun(whole, reached.index);
      if (run.after.fingerprint !== reached.fingerprint) {
        throw damaged(name, `belongs to another log: it differs at index ${reached.index}`);
      }
      reached = splitRun(run, index).after;
      yield readRecords(run);
    }
    if (reached.index < span.end.index) throw missingAfter(span, reached.index);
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

  async *#readAll(names: readonly string[]): AsyncGenerator<Buffer> {
    const ahead: Promise<Buffer>[] = [];
    for (const name of names) {
      const body = this.read(name);
      body.catch(() => {}); // reported in its turn, if the reader gets that far
      if (ahead.push(body) === READ_AHEAD_OBJECTS) yield await (ahead.shift() as Promise<Buffer>);
    }
    for (const body of ahead) yield await body;
  }
}

function missing(name: string): ArchiveError {
  return new ArchiveError('MISSING', `archive object ${name} is missing`);
}

/** Names the object that should follow `index`, as far as its neighbours tell. */
export function missingAfter({ folder, logs, head, end }: ReadSpan, index: number): ArchiveError {
  const next = logs.find(({ firstIndex }) => firstIndex > index);
  const first = `${folder}/log-${String(index + 1).padStart(16, '0')}-`;
  const named = head instanceof ArchiveError || !head.object?.startsWith(first) ? undefined : head.object;
  const lastIndex = next === undefined ? end.index : next.firstIndex - 1;
  return missing(`${named ?? `${first}*`} (entries ${index + 1} to ${lastIndex})`);
}
