/** List, then watch, and list again after a compaction or rollback: the source of live maps and leader observation. */
import { setTimeout as delay } from 'node:timers/promises';
import { Event, type KeyValue } from '@quorate/proto';
import { callBack } from '@quorate/wire';
import { onAbort } from '../common/abort.ts';
import type { OptionNames } from '../common/ignored-options.ts';
import { OVERLOADED_START_MS, RELIST_PAUSE_MS, SILENT_ATTEMPTS } from '../common/limits.ts';
import type { Bytes } from '../common/range.ts';
import type { Reporter } from '../connection/reporter.ts';
import { isHistoryLost, isOverload, isTransient } from '../connection/request-error.ts';
import { advance, type WatchPosition } from '../connection/watch-position.ts';
import { type ListOptions, revisionOf, type Scope } from './scope.ts';
import { follow } from './watcher.ts';

/** The events that lead to the state at `revision`. */
export interface Batch {
  /** A full listing, which replaces all earlier state. */
  readonly isSnapshot: boolean;
  readonly events: readonly Event[];
  readonly revision: number;
}

export interface SyncOptions extends Pick<ListOptions, 'signal' | 'timeoutMs' | 'pageSize'> {
  /** Called with true when contact with a healthy member is lost, and with false when it is back. */
  readonly onStale?: ((isStale: boolean) => void) | undefined;
  /** Called with the reason while there is no progress, and with the error that ends it. Default: a process warning. */
  readonly onError?: ((error: unknown) => void) | undefined;
}

export const SYNC_OPTIONS: OptionNames<SyncOptions> = {
  signal: true,
  timeoutMs: true,
  pageSize: true,
  onStale: true,
  onError: true,
};

interface SyncSettings extends SyncOptions {
  /** The consumer has contents already, so an outage is waited out from the start. */
  readonly startsStale?: boolean;
}

/** Runs until the signal aborts or the client closes. Outages are waited out once the first listing has succeeded. */
export async function* syncPrefix(
  scope: Scope<unknown, never>,
  prefix: Bytes,
  options: SyncSettings,
  reporter: Reporter,
): AsyncGenerator<Batch, void> {
  reporter.start();
  const unsubscribe = onAbort([options.signal, scope.client.closeSignal], () => reporter.stop());
  try {
    yield* batches(scope, prefix, options, reporter);
  } finally {
    unsubscribe();
    reporter.stop();
  }
}

async function* batches(
  scope: Scope<unknown, never>,
  prefix: Bytes,
  options: SyncSettings,
  reporter: Reporter,
): AsyncGenerator<Batch, void> {
  const { signal, startsStale = false } = options;
  const isStopped = (): boolean => signal?.aborted === true || scope.client.closeSignal.aborted;
  let hasContents = startsStale;
  let isStale = startsStale;
  let failures = 0;
  const timeoutMs = (options.timeoutMs ?? scope.client.timeoutMs) || OVERLOADED_START_MS;
  const startByMs = performance.now() + Math.min(timeoutMs, OVERLOADED_START_MS);
  const onStale = (value: boolean): void => {
    if (isStale !== value) callBack(options.onStale, value);
    isStale = value;
  };
  while (!isStopped()) {
    try {
      const { snapshot, position } = await list(scope, prefix, options);
      hasContents = true;
      failures = 0;
      yield snapshot;
      onStale(false);
      for await (const { events } of follow(scope.client, scope.range(prefix), {
        signal,
        startRevision: snapshot.revision + 1,
        after: position,
        onStale,
        onObstacle: (error) => reporter.obstacle(error),
      })) {
        const revision = events.at(-1)?.kv?.modRevision;
        if (revision !== undefined) yield { isSnapshot: false, events, revision };
      }
    } catch (error) {
      if (isStopped()) return;
      if (hasContents) onStale(true);
      if (isHistoryLost(error)) continue;
      const mayRetry = hasContents ? isTransient(error) : isOverload(error) && performance.now() < startByMs;
      if (!mayRetry) throw error;
      if (++failures > SILENT_ATTEMPTS) reporter.obstacle(error);
      await delay(RELIST_PAUSE_MS);
    }
  }
}

async function list(
  scope: Scope<unknown, never>,
  prefix: Bytes,
  { signal, timeoutMs, pageSize }: SyncOptions,
): Promise<{ readonly snapshot: Batch; readonly position: WatchPosition }> {
  const events: Event[] = [];
  let revision = 0;
  let clusterId = 0n;
  let newest: KeyValue | undefined;
  for await (const page of scope.pages(prefix, { signal, timeoutMs, pageSize })) {
    revision ||= revisionOf(page);
    clusterId ||= page.header?.clusterId ?? 0n;
    for (const kv of page.kvs) {
      events.push(Event.create({ kv }));
      if (kv.modRevision > (newest?.modRevision ?? 0)) newest = kv;
    }
  }
  return {
    snapshot: { isSnapshot: true, events, revision },
    position: advance(undefined, { clusterId, revision }, newest),
  };
}
