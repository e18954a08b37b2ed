// The space that the children of a prefix use. A member measures it with the history. Where it cannot, or the user may
// not ask it to, the page reads the current values instead.

import { type Bytes, escapeBytes, formatCount, formatSize } from '@quorate/admin';
import type { VNode } from 'preact';
import { useRef, useState } from 'preact/hooks';
import { childOf } from '../../../src/model/listing.ts';
import { measureSpace } from '../../api/activity.ts';
import { cluster } from '../../api/cluster.ts';
import { endpoint, isKind, sleep } from '../../api/http.ts';
import type { KeyStore } from '../../api/key-store.ts';
import { session } from '../../api/session.ts';
import { type Loaded, useTask } from '../../hooks.ts';
import { AUTOMATIC_SCAN_BYTES, PAGE_ROWS, POLL_INTERVAL_MS, SCAN_REST_FACTOR } from '../../limits.ts';
import { separatorOf, useShared } from '../../state.ts';
import { Fact } from '../../ui/layout.tsx';
import { Show } from '../../ui/load-state.tsx';
import { type Ranking, SpaceTable } from '../../ui/space-table.tsx';

interface SpaceProps {
  readonly store: KeyStore;
  readonly prefix: Bytes;
  /** Measures again when this changes. Null if the user has asked for the measurement. */
  readonly trigger: number | null;
}

interface Usage extends Ranking {
  readonly isComplete: boolean;
  /** Why the history is missing. */
  readonly note?: string | undefined;
}

/** The session that was refused a scan. Asking again would fill the audit log. */
let refused: object | undefined;
const NEEDS_ROOT = 'Needs the root role';

/** Keys arrive in order, so only the current child and the largest ones need to be kept. */
async function* readValues({ store, prefix }: SpaceProps, signal: AbortSignal): AsyncGenerator<Usage> {
  const total = { name: '', keys: 0, liveBytes: 0 };
  let prefixes: (typeof total)[] = [];
  let current: typeof total | undefined;
  for await (const entries of store.scan(prefix, signal)) {
    const candidates = new Set(prefixes);
    for (const { key, value } of entries) {
      const name = escapeBytes(childOf(prefix, key, separatorOf(store.api)).path);
      if (current?.name !== name) current = { name, keys: 0, liveBytes: 0 };
      candidates.add(current);
      for (const row of [current, total]) {
        row.keys++;
        row.liveBytes += key.length + value.length;
      }
    }
    prefixes = [...candidates].sort((a, b) => b.liveBytes - a.liveBytes).slice(0, PAGE_ROWS);
    yield { total, prefixes, isComplete: false };
  }
  yield { total, prefixes, isComplete: true };
}

/** @returns the reason if there is no ranking */
async function askMember({ prefix, trigger }: SpaceProps, signal: AbortSignal): Promise<Ranking | string> {
  if (separatorOf('v3') !== '/') return 'Needs the separator /';
  if (refused === session.value) return NEEDS_ROOT;
  while (!cluster.value.data && !cluster.value.error && !signal.aborted) await sleep(POLL_INTERVAL_MS / 10);
  // Skip the member's scan behind a proxy, because it reports full keys, which do not match those in the proxy's namespace.
  if (cluster.value.data?.isProxied) return 'Not reported through a proxy';
  const storeBytes = cluster.value.data?.current?.metrics?.sum('etcd_mvcc_db_total_size_in_use_in_bytes');
  if (trigger !== null && (storeBytes === undefined || storeBytes > AUTOMATIC_SCAN_BYTES))
    return 'Choose Measure space';
  try {
    return await measureSpace(signal, prefix);
  } catch (error) {
    if (isKind(error, 'unavailable') || isKind(error, 'unauthenticated')) throw error;
    if (!isKind(error, 'forbidden')) return 'Not reported by this member';
    refused = session.value;
    return NEEDS_ROOT;
  }
}

async function* measure(props: SpaceProps, signal: AbortSignal): AsyncGenerator<Usage> {
  const result = props.store.api === 'v3' ? await askMember(props, signal) : undefined;
  if (typeof result === 'object') yield { ...result, isComplete: true };
  else for await (const usage of readValues(props, signal)) yield { ...usage, note: result };
}

export function SpaceUsed(props: SpaceProps): VNode {
  const [loaded, setLoaded] = useState<Loaded<Usage>>({});
  const restUntilMs = useRef(0);
  useTask(
    async (signal) => {
      await sleep(restUntilMs.current - performance.now());
      while (!signal.aborted) {
        const startedMs = performance.now();
        try {
          for await (const data of measure(props, signal)) {
            if (data.isComplete || !loaded.data?.isComplete) setLoaded({ data });
          }
          return;
        } catch (error) {
          if (!signal.aborted) setLoaded(({ data }) => ({ data, error: error as Error }));
          if (!isKind(error, 'unavailable')) return;
        } finally {
          const restMs = SCAN_REST_FACTOR * (performance.now() - startedMs);
          restUntilMs.current = performance.now() + Math.min(restMs, 5 * POLL_INTERVAL_MS);
        }
        await sleep(POLL_INTERVAL_MS);
      }
    },
    [props.trigger, useShared(endpoint), useShared(session)],
  );
  return (
    <Show of={loaded}>
      {(usage) => (
        <>
          <dl class="facts">
            <Fact name={usage.isComplete ? 'Keys measured' : 'Measuring…'}>
              {formatCount(usage.total.keys)}
            </Fact>
            <Fact name="Current size">{formatSize(usage.total.liveBytes)}</Fact>
            {props.store.api === 'v3' && (
              <Fact name="History">
                {usage.note ? (
                  <span class="muted">{usage.note}</span>
                ) : (
                  formatSize(usage.total.historyBytes ?? 0)
                )}
              </Fact>
            )}
          </dl>
          <SpaceTable api={props.store.api} ranking={usage} leaves="key" />
        </>
      )}
    </Show>
  );
}
