// The head of a span names its newest entry. It is the only object that is replaced, and is never encrypted: members
// coordinate through it, and a restore learns from it that the newest objects are missing.
import { hex64 } from '@quorate/base';
import type { ObjectStore } from '../stores/object-store.ts';
import { malformed, parseJsonBody, seal, unseal } from './envelope.ts';
import { parseSpanName, type SpanName } from './names.ts';
import { isPoint, type Point } from './records.ts';

const HEADS = 'heads';

export interface Head {
  readonly point: Point;
  readonly uploader: bigint;
  /** The log object that ends at the point; none in a new span. */
  readonly object?: string | undefined;
}

export const headName = (folder: string): string => `${HEADS}/${folder}`;

export function writeHead(store: ObjectStore, folder: string, head: Head): Promise<void> {
  const json = JSON.stringify({ ...head, uploader: hex64(head.uploader) });
  return store.put(headName(folder), seal(headName(folder), [Buffer.from(json)]));
}

/** @throws ArchiveError (rejects) */
export async function readHead(store: ObjectStore, folder: string): Promise<Head | undefined> {
  const object = await store.get(headName(folder));
  if (object === undefined) return undefined;
  const name = headName(folder);
  const { point, uploader, object: log } = parseJsonBody(name, unseal(name, object));
  const hasUploader = typeof uploader === 'string' && /^[0-9a-f]{1,16}$/.test(uploader);
  if (!isPoint(point) || !hasUploader || (log !== undefined && typeof log !== 'string'))
    throw malformed(name);
  return { point, uploader: BigInt(`0x${uploader}`), object: log };
}

/** The span of a head's name. */
export function parseHeadName(name: string): SpanName | undefined {
  return name.startsWith(`${HEADS}/`) ? parseSpanName(name.slice(HEADS.length + 1)) : undefined;
}

/** The spans that have a head, oldest first. */
export async function listHeads(store: ObjectStore): Promise<SpanName[]> {
  const spans: SpanName[] = [];
  for await (const page of store.list(HEADS))
    spans.push(...page.flatMap((name) => parseHeadName(name) ?? []));
  return spans.sort((a, b) => (a.folder < b.folder ? -1 : 1));
}
