// The cluster as export, import and undo see it, over the JSON gateway.
import { type Bytes, encodeRange, type KeyEvent, type KeySpace, RECENT_REVISIONS } from '@quorate/admin';
import { MAX_PAGE_KEYS, REQUEST_TIMEOUT_MS } from '../limits.ts';
import { quorateBase } from './cluster.ts';
import { call, gatewayError, type Header, type RangeResponse, stream } from './gateway.ts';
import { unreachable } from './http.ts';
import type { Entry } from './key-store.ts';
import { session } from './session.ts';
import {
  isUnchanged,
  putRequest,
  readRange,
  toEntry,
  type WatchEvent,
  type WatchResponse,
} from './v3-store.ts';

/**
 * The member from which to read history. Go etcd needs repeated progress requests, which a browser cannot send, so this prefers a
 * Quorate member. Under `etcdctl ui`, the relay repeats them instead.
 */
function historyBase(): string | undefined {
  return session.value.relay ? undefined : quorateBase();
}

/**
 * Reports the events of the revisions `first` to `last`. A watch has no end, so it is read until it reports progress.
 * @returns the first revision that was covered, which is later than `first` if history has been compacted
 */
async function replay(
  watch: object,
  [first, last]: readonly [number, number],
  report: (event: WatchEvent) => void,
  signal: AbortSignal,
): Promise<number> {
  if (first > last) return first;
  const requests = [
    { create_request: { ...watch, start_revision: first, prev_kv: true } },
    { progress_request: {} },
  ];
  const silence = new AbortController();
  const startTimer = (): number => setTimeout(() => silence.abort(), REQUEST_TIMEOUT_MS);
  let timer = startTimer();
  // etcd before 3.4.25 can report progress ahead of the events, so a second report must confirm the first.
  const neededReports = session.value.relay ? 2 : 1;
  let reports = 0;
  let compacted = 0;
  try {
    const either = AbortSignal.any([signal, silence.signal]);
    for await (const response of stream<WatchResponse>('watch', requests, either, historyBase())) {
      const { header, created, canceled, cancel_reason: reason, events = [] } = response;
      clearTimeout(timer);
      timer = startTimer();
      compacted = Number(response.compact_revision ?? 0);
      if (compacted > 0) break;
      if (canceled) throw gatewayError(reason ?? 'The member cancelled the watch.');
      for (const event of events) if (Number(event.kv.mod_revision) <= last) report(event);
      reports = !created && events.length === 0 && Number(header.revision) >= last ? reports + 1 : 0;
      if (reports === neededReports || Number(events.at(-1)?.kv.mod_revision) >= last) return first;
    }
  } finally {
    clearTimeout(timer);
  }
  return compacted > 0 ? replay(watch, [compacted + 1, last], report, signal) : unreachable();
}

function toKeyEvent({ type, kv, prev_kv: previous }: WatchEvent): KeyEvent {
  const kind = type === 'DELETE' ? 'delete' : kv.version === '1' ? 'create' : 'overwrite';
  const isLeased = (kind === 'delete' ? previous : kv)?.lease !== undefined;
  return { key: atob(kv.key), revision: Number(kv.mod_revision), kind, isLeased };
}

/** @param signal stops reading, and writing before the next transaction */
export function openKeySpace(signal: AbortSignal): KeySpace {
  return {
    async page(range, revision, limit) {
      const options = { revision, limit: Math.min(limit, MAX_PAGE_KEYS) };
      const { header, kvs = [], more = false } = await readRange(range, options, signal);
      const keys = kvs.map(toEntry).map(({ key, value, modified, lease }) => ({
        key,
        value,
        modRevision: modified,
        isLeased: lease !== undefined,
      }));
      return { keys, more, currentRevision: Number(header.revision) };
    },

    events: (range, first, last, report) =>
      replay(encodeRange(range), [first, last], (event) => report(toKeyEvent(event)), signal),

    async commit(edits) {
      signal.throwIfAborted();
      const { succeeded, header } = await call<{ succeeded?: boolean; header: Header }>('kv/txn', {
        compare: edits.map(({ key, before }) => isUnchanged(key, before?.modRevision)),
        success: edits.map(({ key, before, after }) =>
          after === undefined
            ? { request_delete_range: { key: btoa(key) } }
            : putRequest(key, after, { ignore_lease: before?.isLeased }),
        ),
      });
      return succeeded ? Number(header.revision) : undefined;
    },
  };
}

export interface Deletion {
  readonly revision: number;
  /** The version that was deleted. */
  readonly last: Entry;
}

/** The latest deletion of a key in the recent history; null if there is none. */
export async function findDeletion(key: Bytes, signal: AbortSignal): Promise<Deletion | null> {
  const { header } = await call<RangeResponse>('kv/range', { key: btoa(key), count_only: true }, { signal });
  const newest = Number(header.revision);
  let deletion: Deletion | null = null;
  const report = ({ kv, prev_kv: previous }: WatchEvent): void => {
    deletion = previous ? { revision: Number(kv.mod_revision), last: toEntry(previous) } : null;
  };
  await replay(
    { key: btoa(key), filters: ['NOPUT'] },
    [Math.max(1, newest - RECENT_REVISIONS), newest],
    report,
    signal,
  );
  return deletion;
}
