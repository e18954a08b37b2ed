// Writes the lost `.snap` file of a restore or a recovery again. Without it, a new member would be sent the log from before that
// change, which lacks the restored keys or the bump of the revision.
import type { Entry, Snapshot } from '@quorate/raft';
import { type Backend, type Snapshotter, v2SourceOf, type WalSnapshotRecord } from '@quorate/storage';
import type { OfflineChanges } from '../../datadir/inventory.ts';
import { restoredSnapshot } from '../../datadir/restored-snapshot.ts';
import type { OpenedLog } from './open-log.ts';
import { openReplayState } from './replay-state.ts';
import type { Startup } from './startup.ts';

/** The changes are within the log, and the store has applied them. @returns the log from the last snapshot on */
export async function rebuildSnapshots(
  startup: Startup,
  opened: OpenedLog,
  backend: Backend,
  snapshotter: Snapshotter,
  { restore, recovery }: OfflineChanges,
): Promise<OpenedLog> {
  const { logger } = startup.host;
  let log = opened;
  const continueFrom = (snapshot: Snapshot): void => {
    const { index, confState } = snapshot.metadata;
    snapshotter.save(snapshot);
    logger.warn('rebuilt a missing snapshot file from the WAL', { 'snapshot-index': index });
    const entries = log.contents.entries.filter((entry) => entry.index > index);
    log = { ...log, snapshot, contents: { ...log.contents, entries, confState } };
  };
  if (restore !== undefined && log.snapshot === undefined) {
    const entries = log.contents.entries.slice(0, restore.index);
    if (v2SourceOf(entries[0] as Entry) === undefined)
      logger.warn(
        'the snapshot file of a restore was deleted; if the backup had v2 keys or users, they are missing until you restore it again',
      );
    continueFrom(restoredSnapshot(entries));
  }
  const recovered = recovery && (await recoveredSnapshot(startup, log, backend, recovery));
  if (recovered !== undefined) continueFrom(recovered);
  return log;
}

async function recoveredSnapshot(
  { host: { clock } }: Startup,
  { clusterId, contents, snapshot: base }: OpenedLog,
  backend: Backend,
  { index, term, confState }: WalSnapshotRecord,
): Promise<Snapshot | undefined> {
  if (confState === undefined || base?.data.length === 0) return undefined;
  const covered = contents.entries.filter((entry) => entry.index <= index);
  const state = await openReplayState({ clusterId, v2: base?.data }, backend, clock);
  try {
    for (const entry of covered) state.apply({ ...entry, wallMs: clock.wallMs() });
    await state.settle();
  } finally {
    state.kv.close();
  }
  return { data: state.v2.save(), metadata: { index, term, confState } };
}
