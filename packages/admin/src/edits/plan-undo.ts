// The edits that take a prefix back to a revision without destroying what was written since.
import type { Bytes } from '../bytes.ts';
import { prefixRange } from '../key-range.ts';
import { byKey, type Edit, heapGuard, type KeyHistory, PrefixCursor, type StoredKey } from './key-space.ts';
import { PastChanges } from './past-changes.ts';

/** How far back `recentChanges` looks. */
export const RECENT_REVISIONS = 100_000;

export interface UndoRequest {
  readonly prefix: Bytes;
  /** The last revision before the mistake. */
  readonly revision: number;
  /** The last revision of the mistake. By default the mistake is the first change after `revision`. */
  readonly until?: number | undefined;
  /** Also revert the keys that changed after the mistake. */
  readonly overwrite: boolean;
  /** Limits the undo to some of the prefix's keys. */
  readonly matches?: ((key: Bytes) => boolean) | undefined;
  /** The longest pause between single-key deletes that still count as one change. Default: no limit. */
  readonly maxPauseMs?: number | undefined;
  /** The size of the JavaScript heap, in which the keys that differ must fit. Default: unlimited. */
  readonly heapBytes?: number;
}

export interface UndoPlan {
  readonly until: number;
  readonly edits: readonly Edit[];
  /** Edits that are not made, because their keys changed after the mistake. */
  readonly kept: readonly Edit[];
  /** How many keys differ but are left alone because they have or had a lease. */
  readonly leased: number;
  readonly changes: PastChanges;
}

/** Walks both states in key order, and holds only the keys that differ. */
async function compare(
  old: PrefixCursor,
  current: PrefixCursor,
  { matches = () => true, heapBytes }: UndoRequest,
): Promise<{ readonly differences: Map<Bytes, Edit>; readonly leased: number }> {
  const differences = new Map<Bytes, Edit>();
  const hold = heapGuard(heapBytes);
  let leased = 0;
  let [left, right] = [await old.next(), await current.next()];
  while (left !== undefined || right !== undefined) {
    const order = left === undefined ? 1 : right === undefined ? -1 : byKey(left, right);
    const [wanted, before] = [order <= 0 ? left : undefined, order >= 0 ? right : undefined];
    if (wanted !== undefined) left = await old.next();
    if (before !== undefined) right = await current.next();
    const { key } = (wanted ?? before) as StoredKey;
    if (wanted?.value === before?.value || !matches(key)) continue;
    if (wanted?.isLeased || before?.isLeased) {
      leased++;
      continue;
    }
    hold(key, wanted?.value, before?.value);
    differences.set(key, { key, before, after: wanted?.value });
  }
  return { differences, leased };
}

/** @param past where the state at `request.revision` and the events after it are read: the cluster or an archive */
export async function planUndo(live: KeyHistory, past: KeyHistory, request: UndoRequest): Promise<UndoPlan> {
  const { prefix, revision, matches = () => true } = request;
  const current = new PrefixCursor(live, prefix);
  const { differences, leased } = await compare(new PrefixCursor(past, prefix, revision), current, request);
  const changes = new PastChanges(request.maxPauseMs);
  const deletions = new Map<Bytes, number>();
  const first = await past.events(prefixRange(prefix), revision + 1, current.revision, (event) => {
    if (!matches(event.key)) return;
    changes.add(event);
    if (event.kind === 'delete' && differences.has(event.key)) deletions.set(event.key, event.revision);
    else deletions.delete(event.key);
  });
  if (first > revision + 1) throw new Error(`revision ${revision} has been compacted`);
  const until = request.until ?? changes.all()[0]?.lastRevision ?? revision;

  const [edits, kept]: [Edit[], Edit[]] = [[], []];
  for (const [key, edit] of differences) {
    // If the history has no event for a deletion, as in an archive that lags, the deletion came after all of its events.
    const changedAt = edit.before?.modRevision ?? deletions.get(key) ?? Number.POSITIVE_INFINITY;
    // A key that differs although it is no newer than `revision` was written in another history, so it is not part of the mistake.
    const isMistake = changedAt > revision && changedAt <= until;
    (isMistake || request.overwrite ? edits : kept).push(edit);
  }
  return { until, edits, kept, leased, changes };
}

/** The changes under a prefix in the newest revisions that can still be undone. */
export async function recentChanges(
  history: KeyHistory,
  prefix: Bytes,
  matches: (key: Bytes) => boolean = () => true,
): Promise<{ readonly changes: PastChanges; readonly first: number; readonly last: number }> {
  const range = prefixRange(prefix);
  const last = (await history.page(range, 0, 1)).currentRevision;
  const changes = new PastChanges();
  const wanted = Math.max(1, last - RECENT_REVISIONS);
  const first = await history.events(range, wanted, last, (event) => {
    if (matches(event.key)) changes.add(event);
  });
  return { changes, first, last };
}
