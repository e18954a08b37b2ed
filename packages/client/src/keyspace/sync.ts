/** List, then watch, and list again after compaction: the source of live maps and leader observation. */
import { setTimeout as delay } from 'node:timers/promises';
import { Event } from '@quorate/proto';
import { RELIST_PAUSE_MS } from '../limits.ts';
import type { Bytes } from '../range.ts';
import { hasReason, isRejection, RequestError } from '../request-error.ts';
import { type ListOptions, revisionOf, type Scope } from './scope.ts';
import { follow } from './watcher.ts';

/** The events that lead to the state at `revision`. */
export interface Batch {
  /** A full listing, which replaces all earlier state. */
  readonly isSnapshot: boolean;
  readonly events: readonly Event[];
  readonly revision: number;
}

export type SyncOptions = Pick<ListOptions, 'signal' | 'timeoutMs' | 'pageSize'>;

/** Runs until the signal aborts or the client closes. Outages are waited out once the first listing has succeeded. */
export async function* syncPrefix(
  scope: Scope<unknown, never>,
  prefix: Bytes,
  options: SyncOptions,
): AsyncGenerator<Batch, void> {
  const { signal } = options;
  const isStopped = (): boolean => signal?.aborted === true || scope.client.closeSignal.aborted;
  let hasListed = false;
  while (!isStopped()) {
    try {
      const snapshot = await list(scope, prefix, options);
      hasListed = true;
      yield snapshot;
      for await (const { events } of follow(scope.client, scope.range(prefix), {
        signal,
        startRevision: snapshot.revision + 1,
      })) {
        const revision = events.at(-1)?.kv?.modRevision;
        if (revision !== undefined) yield { isSnapshot: false, events, revision };
      }
    } catch (error) {
      if (isStopped() || hasReason(error, 'compacted')) continue;
      if (!hasListed || !isTransient(error)) throw error;
      await delay(RELIST_PAUSE_MS);
    }
  }
}

function isTransient(error: unknown): boolean {
  return (
    error instanceof RequestError &&
    (!isRejection(error) || error.reason === 'noLeader' || error.reason === 'tooManyRequests')
  );
}

async function list(
  scope: Scope<unknown, never>,
  prefix: Bytes,
  { signal, timeoutMs, pageSize }: SyncOptions,
): Promise<Batch> {
  const events: Event[] = [];
  let revision = 0;
  for await (const page of scope.pages(prefix, { signal, timeoutMs, pageSize })) {
    revision ||= revisionOf(page);
    for (const kv of page.kvs) events.push(Event.create({ kv }));
  }
  return { isSnapshot: true, events, revision };
}
