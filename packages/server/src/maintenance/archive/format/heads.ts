// The head file of an archive span names its newest entry. It is the only object that is overwritten, and is never encrypted:
// members coordinate through it, and a restore uses it to detect that the newest objects are missing.
//
// A versioned bucket limits the versions of an object, so the head moves to a new name, its next generation, after
// `MAX_HEAD_WRITES`. Generation 0 is `heads/SPAN`, the only one that Quorate 0.3 knows; generation N is `heads/SPAN.N`.
import { hex64, parseHex64 } from '@quorate/base';
import { MAX_HEAD_BYTES, MAX_HEAD_WRITES } from '../limits.ts';
import type { ObjectStore } from '../stores/object-store.ts';
import { isCount, malformed, parseJsonBody, seal, unseal } from './envelope.ts';
import { parseSpanName, type SpanName } from './names.ts';
import { isPoint, type Point } from './records.ts';

export const HEADS = 'heads';
const HEAD_NAME = new RegExp(String.raw`^${HEADS}/([^.]+)(?:\.([1-9]\d{0,14}))?$`);

export interface Head {
  readonly point: Point;
  readonly uploader: bigint;
  /** The log object that ends at `point`; undefined in a new span. */
  readonly object?: string | undefined;
  /** The `recipientsDigest` of the keys that the span is encrypted to. Quorate 0.3 did not record it. */
  readonly recipients?: string | undefined;
  /** The histories that the span's history was restored or recovered from. Quorate 0.3 did not record them. */
  readonly ancestors?: readonly string[] | undefined;
}

export interface HeadName extends SpanName {
  readonly generation: number;
}

export const headName = (folder: string, generation = 0): string =>
  `${HEADS}/${folder}${generation === 0 ? '' : `.${generation}`}`;

/** Reads and writes one span's head, and follows it through its generations. */
export class HeadFile {
  readonly #store: ObjectStore;
  readonly #folder: string;
  #generation: number;
  /** How often this generation has been written, by any member. */
  #writes = 0;

  constructor(store: ObjectStore, folder: string, generation = 0) {
    this.#store = store;
    this.#folder = folder;
    this.#generation = generation;
  }

  /** Skips to a generation that a listing showed. Retention may have deleted those in between. */
  skipTo(generation: number): void {
    this.#generation = Math.max(this.#generation, generation);
  }

  /** @throws ArchiveError (rejects) */
  async read(): Promise<Head | undefined> {
    let object: Uint8Array | undefined;
    for (;;) {
      const next = await this.#store.get(headName(this.#folder, this.#generation + 1), MAX_HEAD_BYTES);
      // Two generations are equal only on a server that gives the same response for every name.
      if (next === undefined || (object !== undefined && Buffer.compare(next, object) === 0)) break;
      object = next;
      this.#generation++;
    }
    const name = headName(this.#folder, this.#generation);
    object ??= await this.#store.get(name, MAX_HEAD_BYTES);
    if (object === undefined) return undefined;
    const fields = parseJsonBody(name, unseal(name, object));
    this.#writes = isCount(fields['writes']) ? (fields['writes'] as number) : 1;
    return parseHead(name, fields);
  }

  /** @throws ArchiveError (rejects) */
  async write(head: Head): Promise<void> {
    if (this.#writes === 0) return this.#put(this.#generation, 1, head);
    const moveOn = (): Promise<void> => this.#put(this.#generation + 1, 1, head);
    if (this.#writes >= MAX_HEAD_WRITES) return moveOn();
    // On any error, try the next generation. Servers have no common error for too many versions, and Quorate 0.3 may have used
    // them all.
    return this.#put(this.#generation, this.#writes + 1, head).catch(moveOn);
  }

  async #put(generation: number, writes: number, head: Head): Promise<void> {
    const name = headName(this.#folder, generation);
    const json = JSON.stringify({ ...head, uploader: hex64(head.uploader), writes });
    await this.#store.put(name, seal(name, [Buffer.from(json)]));
    this.#generation = generation;
    this.#writes = writes;
  }
}

function parseHead(name: string, fields: Record<string, unknown>): Head {
  const { point, uploader, object, recipients, ancestors } = fields;
  const isText = (value: unknown): value is string => typeof value === 'string';
  // Reject uppercase hex digits, which no release writes.
  const id = isText(uploader) && uploader === uploader.toLowerCase() ? parseHex64(uploader) : undefined;
  if (!isPoint(point) || id === undefined) throw malformed(name);
  if (object !== undefined && !isText(object)) throw malformed(name);
  if (recipients !== undefined && !isText(recipients)) throw malformed(name);
  if (ancestors !== undefined && !(Array.isArray(ancestors) && ancestors.every(isText)))
    throw malformed(name);
  return { point, uploader: id, object, recipients, ancestors };
}

export function parseHeadName(name: string): HeadName | undefined {
  const [, folder = '', generation = '0'] = HEAD_NAME.exec(name) ?? [];
  const span = parseSpanName(folder);
  return span && { ...span, generation: Number(generation) };
}

/** The newest generation of each head, oldest span first. */
export async function listHeads(store: ObjectStore): Promise<HeadName[]> {
  const newest = new Map<string, HeadName>();
  for await (const page of store.list(HEADS)) {
    for (const head of page.flatMap((name) => parseHeadName(name) ?? [])) {
      if (head.generation > (newest.get(head.folder)?.generation ?? -1)) newest.set(head.folder, head);
    }
  }
  return [...newest.values()].sort((a, b) => (a.folder < b.folder ? -1 : 1));
}
