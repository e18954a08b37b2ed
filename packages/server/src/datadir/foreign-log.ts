// Recognizes a WAL that belongs to another store, although it may have the same member and cluster IDs. It changes no file.
//
// A restore or a recovery leaves the store at a snapshot that it records in the WAL. For example, a restore without --wal-dir
// leaves a store at index 1 and its WAL in `member/wal`. The member's --wal-dir still holds entries 2 to 500 of the old cluster,
// and a start would apply them to the restored keys. A WAL that is unreadable or merely short proves nothing here.
import { type Disk, FatalError, hex64 } from '@quorate/base';
import { EntryType, WalMetadata } from '@quorate/proto';
import {
  readHistory,
  type StoredHistory,
  snapFileIndex,
  Wal,
  type WalContents,
  WalError,
  type WalSnapshotRecord,
} from '@quorate/storage';
import { rolesOf } from '../state/membership/roles.ts';
import { type DataPaths, dataPaths, hasSeparateWal } from './data-dir.ts';
import type { StoreFacts } from './store-facts.ts';

/** A WAL from its last committed snapshot record on. */
interface LogEnd extends WalContents {
  readonly snapshots: readonly WalSnapshotRecord[];
  readonly last: WalSnapshotRecord;
}

/**
 * @param store undefined if it is damaged or not yet read; only the history file then shows a restore
 * @throws FatalError, DiskError
 */
export function expectOwnLog(
  disk: Disk,
  paths: DataPaths,
  store: Pick<StoreFacts, 'position' | 'removed'> | undefined,
): void {
  const stored = readHistory(disk, paths.memberDir);
  const { kind, id } = stored?.history ?? {};
  // The ID is persisted before the first request is applied.
  const restoredAt = kind === 'restored' && id === undefined ? stored?.originIndex : undefined;
  const applied = store?.position.index ?? restoredAt ?? 0;
  const names = disk.stat(paths.snapDir) === undefined ? [] : disk.list(paths.snapDir);
  const snapIndex = Math.max(0, ...names.map(snapFileIndex));
  if (applied === 0 || snapIndex > applied || (applied !== snapIndex && applied !== restoredAt)) return;

  const unusedDir = unusedWalDir(disk, paths);
  const unused = unusedDir === undefined ? undefined : readEnd(disk, unusedDir);
  const isInUnused = unused?.last.index === applied && unused.entries.length === 0;
  if (!isInUnused && applied !== restoredAt && kind !== 'recovered') return;
  const log = readEnd(disk, paths.walDir);
  if (log === undefined) return;

  const foreign = (origin: string, advice = ''): FatalError =>
    new FatalError(
      `the WAL in ${paths.walDir} belongs to another store: ${origin} wrote the store in ${paths.dataDir} with ${isInUnused ? `the WAL in ${unusedDir}` : 'a different WAL'}. ` +
        (isInUnused
          ? `Move the .wal files in ${paths.walDir} away, move those in ${unusedDir} to ${paths.walDir}, and start this member again${advice}`
          : 'Set --wal-dir to the directory in which that command wrote the WAL; if it is gone, move both directories away and restore a backup with --wal-dir'),
    );
  const isRecorded = log.snapshots.some(
    ({ index, confState }) =>
      index === applied &&
      (!isInUnused || String(confState?.voters) === String(unused.last.confState?.voters)),
  );
  const hasGoneOn = log.last.index + log.entries.length > applied;
  if (applied === restoredAt || (isInUnused && id === undefined && unused.last.term === 1)) {
    if (hasGoneOn && (!isRecorded || log.last.index > applied || isOfOtherMember(log, stored)))
      throw foreign('a restore');
    // An earlier restore of the same members began its WAL with the same records. So does a copy of the unused WAL, whose member
    // may have crashed between committing its first request and applying it.
    if (isInUnused && hasCommittedRequest(log))
      throw foreign(
        'a restore',
        `. If ${paths.walDir} began as a copy of ${unusedDir} and this member has run on it since, delete ${unusedDir} instead`,
      );
  } else if (isInUnused ? !isRecorded : keepsRemovedVoter(log, applied, store?.removed ?? [])) {
    throw foreign(kind === 'recovered' ? 'a recovery' : 'an offline command');
  }
}

/**
 * The reverse mistake: a restore wrote this WAL, and the member was started on its old data directory.
 * Only a restore records a vote in term 1. @throws FatalError, DiskError
 */
export function expectNoRestoredLog(disk: Disk, paths: DataPaths, { hardState }: WalContents): void {
  if (hardState.term !== 1 || hardState.vote === 0n) return;
  if (readHistory(disk, paths.memberDir)?.history.kind !== 'founded') return;
  throw new FatalError(
    `the WAL in ${paths.walDir} belongs to another store: a restore wrote it, but the store in ${paths.dataDir} was never restored. ` +
      'Set --data-dir to the directory that the restore wrote; to keep the old data instead, put its own WAL back',
  );
}

/** `member/wal`, if it holds a WAL although --wal-dir names another directory. @throws DiskError */
export function unusedWalDir(disk: Disk, paths: DataPaths): string | undefined {
  const { walDir } = dataPaths(paths.dataDir, undefined);
  return hasSeparateWal(paths) && Wal.exists(disk, walDir) ? walDir : undefined;
}

/** Undefined if the WAL is missing or damaged. */
function readEnd(disk: Disk, directory: string): LogEnd | undefined {
  try {
    const snapshots = Wal.exists(disk, directory) ? Wal.validSnapshotEntries(disk, directory) : [];
    const last = snapshots.at(-1);
    return last && { ...Wal.read(disk, directory, last, { ignoresTornTail: true }), snapshots, last };
  } catch (error) {
    if (error instanceof WalError) return undefined;
    throw error;
  }
}

function isOfOtherMember({ metadata }: LogEnd, stored: StoredHistory | undefined): boolean {
  const { nodeID, clusterID } = WalMetadata.decode(metadata);
  return stored !== undefined && (stored.memberId !== nodeID || stored.clusterId !== clusterID);
}

function hasCommittedRequest({ entries, hardState }: LogEnd): boolean {
  return entries.some(
    ({ index, type, data }) => index <= hardState.commit && type === EntryType.EntryNormal && data.length > 0,
  );
}

/** The store has applied a removal that the log, which has committed as far, does not have. */
function keepsRemovedVoter(log: LogEnd, applied: number, removed: readonly string[]): boolean {
  if (log.hardState.commit < applied) return false;
  const roles = rolesOf(
    log.last.confState,
    log.entries.filter(({ index }) => index <= applied),
  );
  return [...roles].some(([id, role]) => role === 'voter' && removed.includes(hex64(id)));
}
