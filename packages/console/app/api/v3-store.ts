// v3 keys, restricted to the ranges that the user may read.
import { type Bytes, encodeRange, intersect, type KeyRange, prefixRange, UNBOUNDED } from '@quorate/admin';
import { listChildren } from '../../src/model/listing.ts';
import {
  LIST_BATCH_KEYS,
  MAX_SCAN_BATCH_KEYS,
  SCAN_BATCH_BYTES,
  SEARCH_BATCH_KEYS,
  TXN_READS,
} from '../limits.ts';
import { separatorOf } from '../state.ts';
import {
  call,
  gatewayError,
  type Header,
  type KeyValue,
  openStream,
  type RangeResponse,
  stream,
} from './gateway.ts';
import { ApiError, isKind, readChunks } from './http.ts';
import type { Entry, KeyStore } from './key-store.ts';
import { readLeases } from './leases.ts';
import { session } from './session.ts';

export interface WatchEvent {
  readonly type?: 'DELETE';
  readonly kv: KeyValue;
  readonly prev_kv?: KeyValue;
}

export interface WatchResponse {
  readonly header: Header;
  readonly created?: boolean;
  readonly canceled?: boolean;
  readonly cancel_reason?: string;
  readonly compact_revision?: string;
  readonly events?: readonly WatchEvent[];
}

export function toEntry(kv: KeyValue): Entry {
  return {
    key: atob(kv.key),
    value: atob(kv.value ?? ''),
    created: Number(kv.create_revision ?? 0),
    modified: Number(kv.mod_revision),
    version: Number(kv.version ?? 0),
    lease: kv.lease,
  };
}

export function readRange(range: KeyRange, options: object, signal?: AbortSignal): Promise<RangeResponse> {
  return call('kv/range', { ...encodeRange(range), ...options }, { signal });
}

/** The readable parts of a prefix. If there are none, returns the whole prefix, so that the member reports why access is denied. */
export function readableParts(prefix: Bytes): KeyRange[] {
  const parts = intersect(prefixRange(prefix), session.value.readable);
  return parts.length > 0 ? parts : [prefixRange(prefix)];
}

async function get(key: Bytes, revision = 0): Promise<Entry | null> {
  const { kvs = [] } = await call<RangeResponse>('kv/range', { key: btoa(key), revision });
  return kvs.map(toEntry)[0] ?? null;
}

/** The comparison of a compare-and-swap. Without a revision, the key must not exist. */
export function isUnchanged(key: Bytes, modRevision = 0): object {
  return { key: btoa(key), target: 'MOD', result: 'EQUAL', mod_revision: modRevision };
}

export function putRequest(key: Bytes, value: Bytes, options: object): object {
  return { request_put: { key: btoa(key), value: btoa(value), ...options } };
}

async function ifUnchanged(key: Bytes, expected: Entry | null, operation: object): Promise<boolean> {
  const compare = [isUnchanged(key, expected?.modified)];
  return (
    (await call<{ succeeded?: boolean }>('kv/txn', { compare, success: [operation] })).succeeded === true
  );
}

interface TxnResponse {
  readonly succeeded?: boolean;
  readonly responses: readonly { readonly response_range?: RangeResponse }[];
}

/** One result for each key; undefined if it does not exist. */
export async function readKeys(
  keys: readonly Bytes[],
  options: object,
  signal: AbortSignal,
): Promise<(Entry | undefined)[]> {
  const entries: (Entry | undefined)[] = [];
  for (let at = 0; at < keys.length; at += TXN_READS) {
    const success = keys
      .slice(at, at + TXN_READS)
      .map((key) => ({ request_range: { key: btoa(key), ...options } }));
    const { responses } = await call<TxnResponse>('kv/txn', { success }, { signal });
    entries.push(...responses.map((response) => response.response_range?.kvs?.map(toEntry)[0]));
  }
  return entries;
}

/** Creates `target` with the value and lease of `source` in one transaction, unless that has changed or the target exists. */
export async function copyKey(
  source: Entry,
  target: Bytes,
  { deletesSource }: { readonly deletesSource: boolean },
): Promise<'done' | 'changed' | 'exists'> {
  const key = btoa(source.key);
  const { succeeded, responses } = await call<TxnResponse>('kv/txn', {
    compare: [isUnchanged(source.key, source.modified), isUnchanged(target)],
    success: [
      ...(deletesSource ? [{ request_delete_range: { key } }] : []),
      putRequest(target, source.value, { lease: source.lease }),
    ],
    failure: [{ request_range: { key, keys_only: true } }],
  });
  if (succeeded) return 'done';
  return Number(responses[0]?.response_range?.kvs?.[0]?.mod_revision) === source.modified
    ? 'exists'
    : 'changed';
}

export const v3Store: KeyStore = {
  api: 'v3',
  get,

  list: (prefix, from, signal) =>
    listChildren(
      prefix,
      intersect({ start: from, end: UNBOUNDED }, readableParts(prefix)),
      async (range) => {
        const { kvs = [], more = false } = await readRange(
          range,
          { keys_only: true, limit: LIST_BATCH_KEYS },
          signal,
        );
        return { keys: kvs.map(({ key }) => atob(key)), more };
      },
      separatorOf('v3'),
    ),

  async *names(prefix, signal) {
    for (let { start, end } of readableParts(prefix)) {
      for (;;) {
        const options = { keys_only: true, limit: SEARCH_BATCH_KEYS };
        const { kvs = [], more } = await readRange({ start, end }, options, signal);
        const names = kvs.map(({ key }) => atob(key));
        yield names;
        if (!more) break;
        start = `${names.at(-1)}\0`;
      }
    }
  },

  async existing(keys, signal) {
    const entries = await readKeys(keys, { keys_only: true }, signal);
    return keys.filter((_, at) => entries[at]);
  },

  async put(key, value, expected, expiry) {
    const write = (options: object): Promise<boolean> =>
      ifUnchanged(key, expected, putRequest(key, value, options));
    if (expiry === undefined) return write({ ignore_lease: expected?.lease !== undefined });
    if (expiry === 'never') return write({});
    if ('lease' in expiry) return write(expiry);
    const { ID } = await call<{ ID: string }>('lease/grant', { TTL: expiry.ttlSeconds });
    const revokeUnused = async (): Promise<void> => {
      const [lease] = await readLeases([ID]);
      if (lease?.keys?.length === 0) await call('lease/revoke', { ID });
    };
    // If this fails, the unused lease expires by itself.
    const revoke = (): Promise<void> => revokeUnused().catch(() => {});
    const isWritten = await write({ lease: ID }).catch(async (error: unknown) => {
      // After any other error the key may yet be written, and revoking would delete it.
      if (isKind(error, 'forbidden') || isKind(error, 'refused')) await revoke();
      throw error;
    });
    if (!isWritten) await revoke();
    return isWritten;
  },

  remove: (expected) =>
    ifUnchanged(expected.key, expected, { request_delete_range: { key: btoa(expected.key) } }),

  async count(prefix, signal) {
    const parts = await Promise.all(
      readableParts(prefix).map((part) => readRange(part, { count_only: true }, signal)),
    );
    return parts.reduce((total, { count }) => total + Number(count ?? 0), 0);
  },

  async removePrefix(prefix) {
    // Delete only the ranges that `count` covers, because a user may be allowed to delete keys that they cannot read.
    await call('kv/txn', {
      success: readableParts(prefix).map((part) => ({ request_delete_range: encodeRange(part) })),
    });
  },

  async *scan(prefix, signal) {
    for (let { start, end } of readableParts(prefix)) {
      for (let limit = 1; ;) {
        const { kvs = [], more } = await readRange({ start, end }, { limit }, signal);
        const entries = kvs.map(toEntry);
        yield entries;
        if (!more) break;
        start = `${entries.at(-1)!.key}\0`;
        const largest = Math.max(...entries.map(({ key, value }) => key.length + value.length));
        limit = Math.min(4 * limit, MAX_SCAN_BATCH_KEYS, Math.ceil(SCAN_BATCH_BYTES / largest));
      }
    }
  },

  async *watch(prefix, cursor, signal) {
    // One range, because separate watches are not ordered and could not resume from one revision.
    const create = {
      ...encodeRange(prefixRange(prefix)),
      start_revision: cursor.position && cursor.position + 1,
    };
    for await (const response of stream<WatchResponse>('watch', [{ create_request: create }], signal)) {
      const { header, canceled, cancel_reason: reason, events = [] } = response;
      if (canceled) throw gatewayError(reason ?? 'Events were missed: their revision has been compacted.');
      cursor.position = Number(events.at(-1)?.kv.mod_revision ?? (cursor.position || header.revision));
      yield events.map(({ type, kv }) => ({
        action: type === 'DELETE' ? 'delete' : 'put',
        entry: toEntry(kv),
      }));
    }
  },

  async waitForChange(onOpen, signal) {
    const requests = readableParts('').map((part) => ({ create_request: encodeRange(part) }));
    let received = '';
    for await (const chunk of readChunks(await openStream('watch', requests, signal))) {
      received += chunk;
      if (received.includes('"canceled"')) throw new ApiError('other', 'The member cancelled the watch.');
      onOpen();
      if (received.includes('"events"')) return;
    }
  },
};

export interface KeyVersions {
  /** Newest first. */
  readonly versions: readonly Entry[];
  /** Why the list ends: the key was created there, the earlier history is compacted, or there are more versions. */
  readonly end: 'created' | 'compacted' | 'more';
}

export async function readKeyHistory(
  newest: Entry,
  limit: number,
  signal: AbortSignal,
): Promise<KeyVersions> {
  const versions: Entry[] = [];
  try {
    for (let entry: Entry | null = newest; entry !== null; entry = await get(entry.key, entry.modified - 1)) {
      if (versions.length === limit || signal.aborted) return { versions, end: 'more' };
      versions.push(entry);
      if (entry.version === 1) break;
    }
    return { versions, end: 'created' };
  } catch (error) {
    if (!isKind(error, 'compacted')) throw error;
    return { versions, end: 'compacted' };
  }
}
