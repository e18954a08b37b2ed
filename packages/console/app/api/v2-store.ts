// v2 keys. A directory's path ends with a slash here, like a v3 prefix.

import { type Bytes, fromText, toText } from '@quorate/admin';
import { servesV2 } from '../state.ts';
import { AUTH_TOKEN, renewal, v2Authorization } from './gateway.ts';
import { ApiError, isKind, type RequestOptions, readJson, send } from './http.ts';
import type { Entry, KeyStore } from './key-store.ts';

interface Node {
  readonly key?: string;
  readonly value?: string;
  readonly dir?: boolean;
  readonly nodes?: readonly Node[];
  readonly ttl?: number;
  readonly createdIndex: number;
  readonly modifiedIndex: number;
}

/** Key not found, compare failed, key exists: outcomes that callers expect. */
const UNMET_CONDITIONS = [100, 101, 105];

/** Whether the member has asked for a v3 root, as it does while only v3 authentication is enabled. */
let keysNeedV3Root = false;

/** Undefined if the key is absent or a condition is not met. */
export async function sendV2(
  path: string,
  init: RequestInit = {},
  options?: RequestOptions,
): Promise<Response | undefined> {
  // Until v2 authentication is enabled, the v3 root role stands in for its root. `etcdctl ui --user` adds its own password.
  const sendsV3Token = path.startsWith('auth/') || keysNeedV3Root;
  const v3Token = sendsV3Token && !renewal.value ? sessionStorage.getItem(AUTH_TOKEN) : null;
  const authorization = v2Authorization.value ?? v3Token;
  const headers = { ...(authorization && { authorization }), ...init.headers };
  const response = await send(`/v2/${path}`, { ...init, headers }, options);
  if (response.ok) {
    if (!servesV2.value) servesV2.set(true);
    return response;
  }
  const {
    errorCode = 0,
    message = '',
    cause,
  } = await readJson<{ errorCode: number; cause: string }>(response);
  if (UNMET_CONDITIONS.includes(errorCode)) return undefined;
  if (response.status === 401) {
    keysNeedV3Root = cause?.includes('v3 auth is enabled') === true;
    if (keysNeedV3Root && !sendsV3Token) return sendV2(path, init, options);
    throw keysNeedV3Root ? new ApiError('forbidden', `${cause}`) : new ApiError('v2-forbidden', message);
  }
  if (message === '404 page not found') {
    servesV2.set(false);
    throw new ApiError('other', 'This member does not serve the v2 API.');
  }
  throw new ApiError(
    response.status >= 500 ? 'unavailable' : 'other',
    cause ? `${message} (${cause})` : message,
  );
}

export async function isV2AuthEnabled(): Promise<boolean | undefined> {
  return (await readJson<{ enabled: boolean }>((await sendV2('auth/enable')) as Response)).enabled;
}

/** Browsers resolve dot segments, which would address another resource. */
export function pathSegment(name: string): string {
  if (name === '.' || name === '..') throw new ApiError('other', 'A v2 name cannot be "." or "..".');
  return encodeURIComponent(name);
}

function requireText(bytes: Bytes): string {
  const text = toText(bytes);
  if (text === undefined) throw new ApiError('other', 'v2 keys and values must be valid UTF-8.');
  return text;
}

export function keyPath(key: Bytes, query: string): string {
  const path = requireText(key).split('/').filter(Boolean).map(pathSegment).join('/');
  // The permission `/app/*` covers the directory only with its slash.
  return `keys/${path}${path !== '' && key.endsWith('/') ? '/' : ''}?${query}`;
}

async function read(key: Bytes, query: string, signal?: AbortSignal): Promise<Node | undefined> {
  const response = await sendV2(keyPath(key, query), {}, { signal });
  return response && (await readJson<{ node: Node }>(response)).node;
}

function toEntry(node: Node): Entry {
  return {
    key: fromText(`${node.key ?? ''}${node.dir ? '/' : ''}`),
    value: fromText(node.value ?? ''),
    created: node.createdIndex,
    modified: node.modifiedIndex,
    ttlSeconds: node.ttl,
  };
}

function leaves(node: Node | undefined): Node[] {
  if (node === undefined) return [];
  return node.dir ? (node.nodes ?? []).flatMap(leaves) : [node];
}

const directoryOf = (prefix: Bytes): Bytes => prefix.slice(0, prefix.lastIndexOf('/') + 1);

async function openWatch(key: Bytes, waitIndex: number, signal: AbortSignal): Promise<Response> {
  const path = keyPath(key, `wait=true&recursive=true&waitIndex=${waitIndex}`);
  return (await sendV2(path, {}, { signal, timeoutMs: 0 })) as Response;
}

export interface Directory {
  readonly path: Bytes;
  readonly ttlSeconds: number;
}

/** The directories with a TTL among those that hold a path, and that the user may read. Outermost first. */
export async function expiringDirectories(path: Bytes, signal: AbortSignal): Promise<Directory[]> {
  const paths = Array.from(path.matchAll(/(?!^)\//g), ({ index }) => path.slice(0, index + 1));
  const nodes = await Promise.all(
    paths.map((one) =>
      read(one, '', signal).catch((error: unknown) => {
        if (!isKind(error, 'v2-forbidden')) throw error;
      }),
    ),
  );
  return nodes.flatMap((node, at) =>
    node?.ttl === undefined ? [] : { path: paths[at]!, ttlSeconds: node.ttl },
  );
}

/** False if the path already exists (`create`), or is no longer a directory (`update`). */
export async function putDirectory(
  path: Bytes,
  action: 'create' | 'update',
  expiry: { readonly ttlSeconds: number } | undefined,
): Promise<boolean> {
  // The same update would empty a key of this name.
  if (action === 'update' && !(await read(path, 'quorum=true'))?.dir) return false;
  const query = `dir=true&prevExist=${action === 'update'}&ttl=${expiry?.ttlSeconds ?? ''}`;
  return (await sendV2(keyPath(path, query), { method: 'PUT' })) !== undefined;
}

export const v2Store: KeyStore = {
  api: 'v2',

  async *list(prefix, from, signal) {
    yield* ((await read(directoryOf(prefix), '', signal))?.nodes ?? [])
      .map((node) => ({ path: toEntry(node).key, isFolder: node.dir === true }))
      .filter(({ path }) => path >= from)
      .sort((a, b) => (a.path < b.path ? -1 : 1));
  },

  async *names(prefix, signal) {
    if (!/^(\/|$)/.test(prefix) || toText(prefix) === undefined) return;
    const nodes = leaves(await read(directoryOf(prefix), 'recursive=true&sorted=true', signal));
    yield nodes.map(({ key = '' }) => fromText(key)).filter((key) => key.startsWith(prefix));
  },

  async existing(keys, signal) {
    const nodes = await Promise.all(keys.map((key) => read(key, '', signal)));
    return keys.filter((_, at) => nodes[at]);
  },

  async get(key) {
    const node = await read(key, 'quorum=true');
    return node === undefined || node.dir ? null : toEntry(node);
  },

  async put(key, value, expected, expiry) {
    const body = new URLSearchParams({ value: requireText(value) });
    // Keep the remaining TTL, because a write without one would make the key permanent.
    const ttlSeconds =
      expiry || expected?.ttlSeconds === undefined ? undefined : (await v2Store.get(key))?.ttlSeconds;
    if (ttlSeconds !== undefined) body.set('ttl', String(Math.max(1, ttlSeconds)));
    if (typeof expiry === 'object' && 'ttlSeconds' in expiry) body.set('ttl', String(expiry.ttlSeconds));
    const condition = expected === null ? 'prevExist=false' : `prevIndex=${expected.modified}`;
    return (await sendV2(keyPath(key, condition), { method: 'PUT', body })) !== undefined;
  },

  remove: async ({ key, modified }) =>
    (await sendV2(keyPath(key, `prevIndex=${modified}`), { method: 'DELETE' })) !== undefined,

  count: async (prefix, signal) => leaves(await read(prefix, 'recursive=true&quorum=true', signal)).length,

  async removePrefix(prefix) {
    await sendV2(keyPath(prefix, 'recursive=true'), { method: 'DELETE' });
  },

  async *scan(prefix, signal) {
    yield leaves(await read(prefix, 'recursive=true&sorted=true', signal)).map(toEntry);
  },

  async *watch(prefix, cursor, signal) {
    for (;;) {
      const response = await openWatch(prefix, cursor.position && cursor.position + 1, signal);
      cursor.position ||= Number(response.headers.get('x-etcd-index'));
      yield [];
      const { action = '', node } = await readJson<{ action: string; node: Node }>(response);
      if (node === undefined) return;
      cursor.position = node.modifiedIndex;
      yield [{ action, entry: toEntry(node) }];
    }
  },

  async waitForChange(onOpen, signal) {
    const response = await openWatch('', 0, signal);
    onOpen();
    await readJson(response);
  },
};
