// `etcdutl recover`: makes a stopped survivor the only member of a new history. Every step checks whether it is already done,
// so a run after a crash continues the earlier one. See ../../member/history/DESIGN.md.

import { assert, emptyBytes, FatalError, joinPath, tunable } from '@quorate/base';
import { AlarmMember, ConfState, WalMetadata } from '@quorate/proto';
import { type Backend, bumpRevision, readMeta, Snapshotter } from '@quorate/storage';
import { defaultConfig } from '../../config/index.ts';
import type { LogPosition } from '../../contracts/peer-report.ts';
import { copyMember } from '../../datadir/copy-member.ts';
import { type DataPaths, dataPaths } from '../../datadir/data-dir.ts';
import { contentsOf } from '../../datadir/evidence/sibling-rules.ts';
import { expectNoLoss, takeInventory } from '../../datadir/inventory.ts';
import { readLog } from '../../datadir/read-log.ts';
import { readRecord, updateRecord } from '../../datadir/record.ts';
import type { UnfinishedRecovery } from '../../datadir/record-fields.ts';
import { factsOf } from '../../datadir/store-facts.ts';
import type { MemberHost } from '../../member/host.ts';
import { withV2Snapshot } from '../../peer/snapshot-files/rebuild-v2.ts';
import { storedMembers } from '../../state/membership/cluster.ts';
import { addedMembers } from '../../state/membership/roles.ts';
import { forceNewCluster } from '../bootstrap/force-new-cluster.ts';
import { openHistory } from '../bootstrap/open-history.ts';
import type { OpenedLog } from '../bootstrap/open-log.ts';
import { openBackend } from '../bootstrap/open-store.ts';
import { openReplayState } from '../bootstrap/replay-state.ts';
import { chooseSurvivor, needsRecovery, surveyMember } from './survey.ts';
import { completeRecovery, recordRecovery } from './survivor-position.ts';

/** Entries that are applied before the store may commit. */
let APPLY_BATCH_ENTRIES = 1000;
tunable({ APPLY_BATCH_ENTRIES }, (value) => (APPLY_BATCH_ENTRIES = value));

export interface RecoverOptions
  extends Pick<MemberHost, 'disk' | 'clock' | 'random' | 'logger' | 'openBackend' | 'walSegmentBytes'> {
  readonly dataDir: string;
  readonly walDir?: string;
  /** Added to the revision, which is then marked compacted. 0 leaves both as they are. */
  readonly bumpRevision: number;
}

export interface Recovery {
  /** A data directory with the member's files as they were. */
  readonly copy: string;
  readonly revision: number;
}

/**
 * The caller keeps other processes out of the data directory.
 * @returns undefined if the member is already a cluster of one; nothing was changed then
 * @throws FatalError, WalError, DiskError (rejects)
 */
export async function recoverMember(options: RecoverOptions): Promise<Recovery | undefined> {
  const { disk, clock, dataDir, walDir, walSegmentBytes } = options;
  const paths = dataPaths(dataDir, walDir);
  const survivor = chooseSurvivor([surveyMember(disk, dataDir, walDir)]);
  if (!needsRecovery(survivor)) return undefined;
  const earlier = readRecord(disk, paths).recovering;
  const record = earlier ?? { copy: unusedCopyName(options), from: survivor.history?.id ?? '' };
  const copy = joinPath(dataDir, record.copy);
  if (earlier === undefined) copyMember(disk, paths, copy);

  const snapshotter = new Snapshotter(disk, paths.snapDir);
  const segments = walSegmentBytes === undefined ? {} : { segmentBytes: walSegmentBytes };
  const read = readLog(disk, paths.walDir, snapshotter, { clock, ...segments });
  let result: Rewritten;
  try {
    const { nodeID: memberId, clusterID: clusterId } = WalMetadata.decode(read.contents.metadata);
    const log = { ...read, memberId, clusterId, founding: undefined, remotes: [] };
    // A failed commit also rejects whatever waits for it.
    const backend = await openBackend(options, defaultConfig(), paths, () => {});
    try {
      result = await rewrite({ options, paths, record, backend, snapshotter }, log);
    } catch (error) {
      backend.abandon();
      await backend.close().catch(() => {});
      throw error;
    }
    await backend.close();
  } finally {
    read.wal.close();
  }
  completeRecovery(disk, paths, result.contents);
  return { copy, revision: result.revision };
}

/** For the copy of a member's files in its data directory. */
export function unusedCopyName({ disk, dataDir }: Pick<RecoverOptions, 'disk' | 'dataDir'>): string {
  let number = 1;
  while (disk.stat(joinPath(dataDir, `before-recover-${number}`)) !== undefined) number++;
  return `before-recover-${number}`;
}

interface Work {
  readonly options: RecoverOptions;
  readonly paths: DataPaths;
  readonly record: UnfinishedRecovery;
  readonly backend: Backend;
  readonly snapshotter: Snapshotter;
}

interface Rewritten {
  readonly revision: number;
  /** The result of `contentsOf`. */
  readonly contents: string;
}

async function rewrite(
  { options, paths, record, backend, snapshotter }: Work,
  opened: OpenedLog,
): Promise<Rewritten> {
  const { disk, clock, logger } = options;
  const { memberId, clusterId, wal } = opened;
  const applied = readMeta(backend).consistentIndex;
  expectNoLoss(takeInventory(disk, paths, factsOf(backend), () => opened));
  const found = withV2Snapshot(opened, backend, applied, snapshotter);
  const state = await openReplayState({ clusterId, v2: found.snapshot?.data }, backend, clock);
  let log: OpenedLog;
  try {
    const { entries } = found.contents;
    const positionOf = (
      { index, term }: LogPosition = found.snapshot?.metadata ?? { index: 0, term: 0 },
    ) => ({ index, term });
    const last = positionOf(entries.at(-1));
    const history = openHistory({ host: options, paths }, found);
    updateRecord(disk, paths, { recovering: record });
    // The store lags behind the WAL, and a member that only the WAL has may be running too.
    const unapplied = entries.filter(({ index }) => index > applied);
    const members = [...storedMembers(backend), ...addedMembers(unapplied)];
    if ((history.current?.id ?? '') === record.from) history.recover(storedMembers(backend), last);
    const lastWrite = positionOf(entries.findLast(({ data }) => data.length > 0));
    recordRecovery(disk, paths, members, {
      historyId: history.current?.id ?? '',
      predecessor: record.from,
      last,
      lastWrite,
    });
    // Keep every entry, because one that is not known to be committed may still have been acknowledged.
    log = forceNewCluster({ logger, name: '', peerURLs: [] }, found, last.index, false, () => {});
    for (const [at, entry] of log.contents.entries.entries()) {
      state.apply({ ...entry, wallMs: clock.wallMs() });
      if (at % APPLY_BATCH_ENTRIES === 0) await state.drain();
    }
    await state.settle();
  } finally {
    state.kv.close();
  }
  assert(
    state
      .members()
      .map(({ id }) => id)
      .join() === `${memberId}`,
    'the survivor is the only member',
  );

  const revision = record.revision ?? state.revision + options.bumpRevision;
  if (state.revision < revision) {
    if (!Number.isSafeInteger(revision)) throw new FatalError('--bump-revision is too large');
    updateRecord(disk, paths, { recovering: { ...record, revision } });
    bumpRevision(backend, revision);
  }
  // Delete the alarms of the removed members, because nobody would disarm them.
  for (const { key } of backend.range('alarm', emptyBytes, undefined, 0)) {
    if (AlarmMember.decode(key).memberID !== memberId) backend.delete('alarm', key);
  }
  await backend.forceCommit();
  const contents = contentsOf(revision, state.v2, backend);

  // The bump is in no entry, so new members must get a snapshot instead of the log.
  const last = log.contents.entries.at(-1);
  if (last !== undefined) {
    const metadata = {
      index: last.index,
      term: last.term,
      confState: ConfState.create({ voters: [memberId] }),
    };
    snapshotter.save({ data: state.v2.save(), metadata });
    wal.saveSnapshot(metadata);
  }
  return { revision, contents };
}
