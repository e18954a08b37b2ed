/** Works on the store that a repair is building, and compares it with the damaged one. */
import { systemClock } from '@quorate/base';
import type { Entry } from '@quorate/proto';
import { openReplayState, type ReplayState } from '@quorate/server/internal';
import {
  type Backend,
  isTombstoneKey,
  LmdbBackend,
  mainOf,
  type StoreRemains,
  subOf,
} from '@quorate/storage';
import type { Observer } from '../observer.ts';

/** The number of entries to apply before the store gets a chance to commit. */
const APPLY_BATCH_ENTRIES = 200;

/** This base cannot be used, but another may. */
export class UnusableBase extends Error {}

/** The store is on disk when this resolves. */
export async function withBackend<T>(directory: string, work: (backend: Backend) => Promise<T>): Promise<T> {
  // A failed commit also fails the next forceCommit, which reports it.
  const backend = new LmdbBackend({ directory, clock: systemClock, onError: () => {} });
  let result: T;
  try {
    result = await work(backend);
    await backend.forceCommit();
  } catch (error) {
    backend.abandon();
    await backend.close().catch(() => {});
    throw error;
  }
  await backend.close();
  return result;
}

/** Without `v2`, the membership and the cluster version come from the backend. */
export async function withState<T>(
  backend: Backend,
  contents: { readonly clusterId: bigint; readonly v2: Uint8Array | undefined },
  work: (state: ReplayState) => Promise<T>,
): Promise<T> {
  const state = await openReplayState(contents, backend, systemClock);
  let result: T;
  try {
    if (contents.v2 === undefined) {
      state.cluster.recoverFromBackend();
      state.cluster.recover();
    }
    result = await work(state);
  } catch (error) {
    try {
      state.kv.close();
    } catch {
      // A store cannot close in the middle of the entry that failed.
    }
    throw error;
  }
  state.kv.close();
  backend.setBeforeCommit(() => {});
  return result;
}

/** @param total for the progress line, if it is known */
export async function applyEntries(
  state: ReplayState,
  entries: Iterable<Entry>,
  observer: Observer,
  total = 0,
): Promise<void> {
  const progress = observer.progress('Replaying', 'entries');
  try {
    let at = 0;
    for (const entry of entries) {
      state.apply({ ...entry, wallMs: systemClock.wallMs() });
      if (at % APPLY_BATCH_ENTRIES === 0) await state.drain();
      progress.update(at++, total);
    }
    await state.settle();
  } finally {
    progress.clear();
  }
}

/** A revision that the state has reached, and for which the damaged store has a different record with a valid checksum. */
export function findConflict(store: StoreRemains, backend: Backend, { kv }: ReplayState): number | undefined {
  for (const { key, value } of store.format === 1 ? [] : store.revisions()) {
    const main = mainOf(key);
    if (main > kv.revision) continue;
    const own = backend.getRevision(main, subOf(key), isTombstoneKey(key));
    if (own === undefined ? main > kv.compactRevision : !value.equals(own)) return main;
  }
  return undefined;
}

/** The stored revisions from `main` on. */
export function* revisionsFrom(
  backend: Backend,
  main: number,
): Generator<ReturnType<Backend['readRevisions']>[number]> {
  for (let next = { main, sub: 0 }; ;) {
    const records = backend.readRevisions(next.main, next.sub, Number.MAX_SAFE_INTEGER, 1000, 2 ** 22);
    const last = records.at(-1);
    if (last === undefined) return;
    yield* records;
    next = { main: last.main, sub: last.sub + 1 };
  }
}
