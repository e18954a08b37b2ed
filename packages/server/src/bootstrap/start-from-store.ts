// A sole member whose WAL has lost its last records, although the store has applied them. No other member can hold anything
// that the store lacks, so the log continues from a snapshot at the store's position.
import { ConfState } from '@quorate/proto';
import { type Backend, readPosition, type Snapshotter } from '@quorate/storage';
import { storedMembers } from '../membership/cluster.ts';
import { rolesOf } from './force-new-cluster.ts';
import type { OpenedLog } from './open-log.ts';
import { openReplayState } from './replay-state.ts';
import type { Startup } from './startup.ts';

/** @returns the log from the new snapshot on, or `log` if this is not such a case */
export async function startFromStore(
  { options, paths }: Startup,
  log: OpenedLog,
  backend: Backend,
  snapshotter: Snapshotter,
): Promise<OpenedLog> {
  const { memberId, clusterId, contents, wal } = log;
  const store = readPosition((key) => backend.get('meta', key));
  const last = contents.entries.at(-1) ?? log.snapshot?.metadata;
  if (last === undefined || store.index <= last.index || store.term < last.term) return log;
  const inLog = [...rolesOf(log.snapshot?.metadata.confState, contents.entries)].flatMap(([id, standing]) =>
    standing === 'removed' ? [] : [id],
  );
  const inStore = storedMembers(backend).map(({ id }) => id);
  if (String(inLog) !== `${memberId}` || String(inStore) !== `${memberId}`) return log;

  // The WAL may also have lost the record of a snapshot, which has newer v2 data.
  const newest = snapshotter.loadNewest();
  const isNewer =
    newest !== undefined && newest.metadata.index > last.index && newest.metadata.index <= store.index;
  const base = isNewer ? newest : log.snapshot;
  if (base?.data.length === 0) return log;
  const state = await openReplayState({ clusterId, v2: base?.data }, backend, options.clock);
  try {
    for (const entry of isNewer ? [] : contents.entries)
      state.apply({ ...entry, wallMs: options.clock.wallMs() });
    await state.settle();
  } finally {
    state.kv.close();
  }

  const metadata = { ...store, confState: ConfState.create({ voters: [memberId] }) };
  const snapshot = { data: state.v2.save(), metadata };
  const { term, vote } = contents.hardState;
  const hardState = {
    term: Math.max(term, store.term),
    vote: store.term > term ? 0n : vote,
    commit: store.index,
  };
  snapshotter.save(snapshot);
  // In this order: a commit index past the log needs a snapshot to explain it.
  wal.appendSnapshot(metadata);
  wal.save(hardState, []);
  wal.sync();
  options.logger.warn(
    'the WAL has lost its last entries; starting from the store, which has applied them. v2 writes among them are lost. Check that the disk honors flushes',
    { 'wal-dir': paths.walDir, 'wal-last-index': last.index, 'store-index': store.index },
  );
  return {
    ...log,
    snapshot,
    contents: { ...contents, hardState, entries: [], confState: metadata.confState },
  };
}
