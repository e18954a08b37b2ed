// A sole member whose WAL has lost its last records, although the store has applied them. No other member can hold anything
// that the store lacks, so the log continues from a snapshot at the store's position. If the loss is a zeroed sector, the
// entries after it are still in the copy that this start kept of the segment.

import { assert } from '@quorate/base';
import { ConfState, type Entry } from '@quorate/proto';
import { type Backend, readPosition, type Snapshotter, type WalPosition, WalRemains } from '@quorate/storage';
import type { OpenedLog } from './open-log.ts';
import { openReplayState } from './replay-state.ts';
import type { Startup } from './startup.ts';

/** @returns the log from the new snapshot on, or undefined if no snapshot has the v2 store */
export async function startFromStore(
  { host, paths }: Startup,
  log: OpenedLog,
  backend: Backend,
  snapshotter: Snapshotter,
): Promise<OpenedLog | undefined> {
  const { memberId, clusterId, contents, wal } = log;
  const store = readPosition((key) => backend.get('meta', key));
  const last = contents.entries.at(-1) ?? log.snapshot?.metadata;
  assert(last !== undefined && store.index > last.index, 'the store is ahead of a log with entries');

  // The WAL may also have lost the record of a snapshot, which has newer v2 data.
  const newest = snapshotter.loadNewest();
  const isNewer =
    newest !== undefined && newest.metadata.index > last.index && newest.metadata.index <= store.index;
  const base = isNewer ? newest : log.snapshot;
  if (base?.data.length === 0) return undefined;
  const remains = log.wasTruncated ? WalRemains.ofBrokenTail(host.disk, paths.walDir) : undefined;
  const state = await openReplayState({ clusterId, v2: base?.data }, backend, host.clock);
  try {
    for (const entry of isNewer ? [] : contents.entries)
      state.apply({ ...entry, wallMs: host.clock.wallMs() });
    for (const entry of remains?.entries(isNewer ? newest.metadata.index : last.index, store.index) ?? [])
      state.apply({ ...entry, wallMs: host.clock.wallMs() });
    await state.settle();
  } finally {
    state.kv.close();
  }

  const metadata = { ...store, confState: ConfState.create({ voters: [memberId] }) };
  const snapshot = { data: state.v2.save(), metadata };
  const { term, vote } = contents.hardState;
  const entries = remains === undefined ? [] : entriesAfter(remains, store);
  const lastTerm = entries.at(-1)?.term ?? store.term;
  const hardState = {
    term: Math.max(term, lastTerm),
    vote: lastTerm > term ? 0n : vote,
    commit: store.index,
  };
  snapshotter.save(snapshot);
  // In this order: a commit index past the log needs a snapshot to explain it.
  wal.appendSnapshot(metadata);
  wal.save(hardState, entries);
  wal.sync();
  host.logger.warn(
    'the WAL has lost its last entries; starting from the store, which has applied them. v2 writes among them are lost. Check that the disk honors flushes',
    {
      'wal-dir': paths.walDir,
      'wal-last-index': last.index,
      'store-index': store.index,
      'later-entries-kept': entries.length,
    },
  );
  return {
    ...log,
    snapshot,
    contents: { ...contents, hardState, entries, confState: metadata.confState },
  };
}

/** The entries that continue from the store's position without a gap. */
function entriesAfter(remains: WalRemains, { index, term }: WalPosition): Entry[] {
  if ((remains.termAt(index) ?? term) !== term || (remains.termAt(index + 1) ?? 0) < term) return [];
  const [gap] = remains.gaps(index, remains.lastIndex);
  return [...remains.entries(index, gap === undefined ? remains.lastIndex : gap.first - 1)];
}
