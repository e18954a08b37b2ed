// Writes the lost `.snap` file of a recovery again. Without it, a new member would be sent the log from before the recovery,
// which lacks the bump of the revision.
import type { Backend, Snapshotter, WalSnapshotRecord } from '@quorate/storage';
import type { OpenedLog } from './open-log.ts';
import { openReplayState } from './replay-state.ts';
import type { Startup } from './startup.ts';

/** @param record within the log, and applied by the store @returns the log from that snapshot on */
export async function rebuildSnapshot(
  { options: { clock, logger } }: Startup,
  log: OpenedLog,
  backend: Backend,
  snapshotter: Snapshotter,
  { index, term, confState }: WalSnapshotRecord,
): Promise<OpenedLog> {
  const { clusterId, contents, snapshot: base } = log;
  if (confState === undefined || base?.data.length === 0) return log;
  const covered = contents.entries.filter((entry) => entry.index <= index);
  const state = await openReplayState({ clusterId, v2: base?.data }, backend, clock);
  try {
    for (const entry of covered) state.apply({ ...entry, wallMs: clock.wallMs() });
    await state.settle();
  } finally {
    state.kv.close();
  }
  const snapshot = { data: state.v2.save(), metadata: { index, term, confState } };
  snapshotter.save(snapshot);
  logger.warn('rebuilt a missing snapshot file from the WAL', { 'snapshot-index': index });
  return {
    ...log,
    snapshot,
    contents: { ...contents, entries: contents.entries.slice(covered.length), confState },
  };
}
