/** Reads the v2 keys of a snapshot: etcd 0.4's `.ss` file, its exported JSON, or a later member's `.snap` file. */
import { crc32 } from 'node:zlib';
import { decodeSnapFile } from '@quorate/storage';

export interface SnapshotNode {
  readonly key: string;
  /** Undefined for a directory. */
  readonly value: string | undefined;
  /** Unix time; undefined for a node without a TTL. */
  readonly expiresMs: number | undefined;
}

type JsonObject = Readonly<Record<string, unknown>>;

/** An `.ss` file starts with a line that holds the CRC-32 of the rest. */
const CHECKSUM_LINE = /^[0-9a-f]{8}\n/;
const CHECKSUM_LINE_BYTES = 9;

/** The nodes by depth, so that each directory precedes its contents. @throws Error if the file is not a valid snapshot */
export function readOldSnapshot(bytes: Buffer): SnapshotNode[][] {
  const levels: SnapshotNode[][] = [];
  for (let level = withKeys('', topLevel(bytes)); level.length > 0;) {
    levels.push(level.map(([key, node]) => parseNode(key, node)));
    level = level.flatMap(([key, node]) => withKeys(key, childrenOf(node)));
  }
  return levels;
}

function topLevel(bytes: Buffer): JsonObject {
  const head = bytes.toString('latin1', 0, CHECKSUM_LINE_BYTES);
  const isSnapFile = !CHECKSUM_LINE.test(head) && !head.trimStart().startsWith('{');
  let state = bytes;
  if (isSnapFile) state = Buffer.from(decodeSnapFile(bytes).data);
  else if (CHECKSUM_LINE.test(head)) {
    const body = bytes.subarray(CHECKSUM_LINE_BYTES);
    if (crc32(body) !== Number.parseInt(head, 16)) throw new Error('checksum mismatch');
    state = Buffer.from(String(object(JSON.parse(body.toString()), 'the file')['state']), 'base64');
  }
  const children = childrenOf(object(object(JSON.parse(state.toString()), 'the store')['Root'], 'Root'));
  // Since etcd 2.0 the keys are under /1. etcd 0.4 had them at the root, next to its own /_etcd.
  if (isSnapFile) return childrenOf(object(children['1'] ?? {}, '/1'));
  return Object.fromEntries(Object.entries(children).filter(([name]) => name !== '_etcd'));
}

function object(value: unknown, what: string): JsonObject {
  if (typeof value !== 'object' || value === null || Array.isArray(value))
    throw new Error(`${what} is not a JSON object`);
  return value as JsonObject;
}

function childrenOf(node: JsonObject): JsonObject {
  return object(node['Children'] ?? {}, 'Children');
}

function withKeys(parent: string, children: JsonObject): [key: string, node: JsonObject][] {
  return Object.entries(children).map(([name, node]) => {
    const key = `${parent}/${name}`;
    if (/^\.{0,2}$|\//.test(name)) throw new Error(`invalid key ${JSON.stringify(key)}`);
    return [key, object(node, JSON.stringify(key))];
  });
}

function parseNode(key: string, { Value = '', Children, ExpireTime }: JsonObject): SnapshotNode {
  const expiresMs = ExpireTime === undefined ? 0 : Date.parse(String(ExpireTime));
  if (typeof Value !== 'string' || Number.isNaN(expiresMs))
    throw new Error(`invalid value or expiry time of ${JSON.stringify(key)}`);
  // Go writes the year 1 for "never".
  return { key, value: Children ? undefined : Value, expiresMs: expiresMs > 0 ? expiresMs : undefined };
}
