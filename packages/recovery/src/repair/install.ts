/** Puts a rebuilt state in the place of a member's damaged files. See "Interruptions" in DESIGN.md. */
import { linkSync, realpathSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { type Disk, makeDirectoryDurable, systemClock, systemRandom } from '@quorate/base';
import { renameDurably } from '@quorate/host';
import { ConfState, WalMetadata } from '@quorate/proto';
import {
  completeRecovery,
  copyMember,
  type DataPaths,
  openHistory,
  readRecord,
  recordRecovery,
  silentLogger,
  unusedCopyName,
  updateRecord,
} from '@quorate/server/internal';
import { Snapshotter, storeFilePath, Wal } from '@quorate/storage';
import { pastBadSectors } from './bad-sectors.ts';
import type { Damage, MemberRemains } from './member-remains.ts';
import type { Rebuilt } from './rebuild.ts';

export interface Installation {
  readonly disk: Disk;
  readonly paths: DataPaths;
  readonly damage: Damage;
  readonly remains: MemberRemains;
  readonly rebuilt: Rebuilt;
  /** The directory of the rebuilt store. It is on the same file system as the member's store. */
  readonly storeDirectory: string;
}

/** @returns the data directory that holds the damaged files @throws FatalError, DiskError */
export function install(installation: Installation): string {
  const { disk, paths, damage, remains, rebuilt, storeDirectory } = installation;
  const { dataDir, backendDir } = paths;
  const earlier = readRecord(disk, paths).recovering;
  const leavesCluster = rebuilt.members.length > 1;
  const keepsHistory = rebuilt.doubts.length === 0 && !leavesCluster;
  // Keep the WAL if possible, because a long one is the best base for the next repair. An interrupted run may have begun to
  // replace it.
  const keepsWal = keepsHistory && damage.log === undefined && earlier === undefined;
  const record = earlier ?? { copy: unusedCopyName({ disk, dataDir }), from: remains.history?.id ?? '' };
  const copy = join(dataDir, record.copy);
  if (earlier === undefined) {
    const isReplaced = (path: string): boolean =>
      path.endsWith('data.mdb') || (!keepsWal && path.endsWith('.wal'));
    copyMember(
      pastBadSectors(disk),
      paths,
      copy,
      (source, target) => isReplaced(source) && link(disk, source, target),
    );
    updateRecord(disk, paths, { recovering: record });
  }
  if (!keepsHistory) {
    const options = { disk, clock: systemClock, random: systemRandom, logger: silentLogger };
    const history = openHistory({ host: options, paths }, { ...remains, founding: undefined });
    if ((history.current?.id ?? '') === record.from)
      history.recover(rebuilt.members, leavesCluster ? lastVouchedFor(rebuilt) : undefined);
    if (leavesCluster) recordSurvivor(installation, history.current?.id ?? '', record.from);
  }
  // Create the store directory first. Otherwise a crash while there is no WAL would leave only the record, and the next
  // start would treat the member as reset.
  makeDirectoryDurable(disk, backendDir);
  if (keepsWal) extendLog(installation);
  else replaceLog(installation);
  // LMDB's reader table belongs to the old file, and is recreated.
  disk.removeTree(join(backendDir, 'lock.mdb'));
  renameDurably(disk, storeFilePath(storeDirectory), storeFilePath(backendDir));
  // Cancel any pending resync. An earlier start may have scheduled one from a member whose addition was refused.
  updateRecord(disk, paths, { resync: undefined, ...(!leavesCluster && { recovering: undefined }) });
  if (leavesCluster) completeRecovery(disk, paths, rebuilt.contents);
  return copy;
}

function endOfLog({ position, appended }: Rebuilt): Rebuilt['position'] {
  return { index: position.index - appended.length, term: position.term };
}

/**
 * The log position that the recovery claims. An incomplete result claims none, so that no other survivor discards its own data in
 * favor of it.
 */
function lastVouchedFor(rebuilt: Rebuilt): Rebuilt['position'] {
  return rebuilt.doubts.length === 0 ? endOfLog(rebuilt) : { index: 0, term: 0 };
}

/** Writes the recovery records for the first start, which must not replace members that hold more data. */
function recordSurvivor(
  { disk, paths, remains, rebuilt }: Installation,
  historyId: string,
  predecessor: string,
): void {
  const { wal, snapshot } = remains;
  const end = endOfLog(rebuilt);
  let lastWrite = end;
  for (const { index, term, data } of wal.entries(snapshot?.metadata?.index ?? 0, end.index))
    if (data.length > 0 && wal.lastIndex === end.index) lastWrite = { index, term };
  recordRecovery(disk, paths, rebuilt.members, {
    historyId,
    predecessor,
    last: lastVouchedFor(rebuilt),
    lastWrite,
  });
}

/** Hard-links a file instead of copying it, which needs no space and does not fail on a bad sector. Returns false if it cannot. */
function link(disk: Disk, source: string, target: string): boolean {
  makeDirectoryDurable(disk, dirname(target));
  try {
    linkSync(realpathSync(source), target);
  } catch {
    // The file is on another file system, or this one has no links.
    return false;
  }
  disk.syncDirectory(dirname(target));
  return true;
}

function extendLog({ disk, paths, rebuilt: { appended, position } }: Installation): void {
  const from = Wal.validSnapshotEntries(disk, paths.walDir).at(-1) ?? { index: 0, term: 0 };
  const { wal, contents } = Wal.openAndRead(disk, paths.walDir, from, { clock: systemClock });
  try {
    const term = Math.max(contents.hardState.term, position.term);
    wal.save({ ...contents.hardState, term, commit: position.index }, appended);
    wal.sync();
  } finally {
    wal.close();
  }
}

/** Replaces the log with one that begins with a snapshot, like the log of a follower that has received one. */
function replaceLog({
  disk,
  paths: { walDir, snapDir },
  remains,
  rebuilt: { position, v2 },
}: Installation): void {
  const { memberId, clusterId } = remains;
  for (const name of disk.list(walDir)) if (name.endsWith('.wal')) disk.remove(join(walDir, name));
  for (const name of disk.list(snapDir)) if (name.endsWith('.snap')) disk.remove(join(snapDir, name));
  const metadata = { ...position, confState: ConfState.create({ voters: [memberId] }) };
  new Snapshotter(disk, snapDir).save({ data: v2, metadata });
  const identity = WalMetadata.encode(WalMetadata.create({ nodeID: memberId, clusterID: clusterId }));
  const wal = Wal.create(disk, walDir, identity, { clock: systemClock });
  try {
    wal.saveSnapshot(metadata);
    wal.save(
      { term: Math.max(position.term, remains.wal.hardState.term), vote: memberId, commit: position.index },
      [],
    );
    wal.sync();
  } finally {
    wal.close();
  }
}
