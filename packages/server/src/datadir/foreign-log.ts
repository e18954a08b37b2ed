// Recognizes a WAL that belongs to another store, although it may have the same member and cluster IDs. It changes no file.
//
// A restore or a recovery leaves the store at a snapshot that it records in the WAL. For example, a restore without --wal-dir
// leaves a store at index 1 and its WAL in `member/wal`. The member's --wal-dir still holds entries 2 to 500 of the old cluster,
// and a start would apply them to the restored keys. A WAL that is unreadable or merely short proves nothing here.
import { type Disk, FatalError, hex64 } from '@quorate/base';
import { type Entry, EntryType, InternalRaftRequest, WalMetadata } from '@quorate/proto';
import {
  type StoredHistory,
  snapFileIndex,
  Wal,
  type WalContents,
  WalError,
  type WalSnapshotRecord,
} from '@quorate/storage';
import { UnusableData } from '../contracts/healing.ts';
import { rolesOf } from '../state/membership/roles.ts';
import { type DataPaths, dataPaths, hasSeparateWal } from './data-dir.ts';
import { readHistory, readRecord } from './record.ts';
import type { StoreFacts } from './store-facts.ts';

/** A WAL from its last committed snapshot record on. */
export interface LogEnd extends WalContents {
  readonly snapshots: readonly WalSnapshotRecord[];
  readonly last: WalSnapshotRecord;
}

export type KnownStore = Pick<StoreFacts, 'position' | 'removed'>;

/**
 * @param store undefined if it is damaged or not yet read; only the record then shows a restore
 * @throws FatalError, DiskError
 */
export function expectOwnLog(disk: Disk, paths: DataPaths, store: KnownStore | undefined): void {
  const stored = readHistory(disk, paths.memberDir);
  const { kind, id } = stored?.history ?? {};
  const restoredAt = restoredIndex(stored);
  const applied = store?.position.index ?? restoredAt ?? 0;
  const names = disk.stat(paths.snapDir) === undefined ? [] : disk.list(paths.snapDir);
  const snapIndex = Math.max(0, ...names.map(snapFileIndex));
  if (kind === 'restored' && id !== undefined && snapIndex === stored?.originIndex && snapIndex > 0)
    expectRestoreInLog(disk, paths, snapIndex, store?.position.index ?? snapIndex);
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
    // Go etcd 3.4 leaves no trace in the store until it writes a key. It may have begun this WAL in an empty --wal-dir.
    const leavesTrace = restoredAt === undefined ? writesKeys : isRequest;
    const hasRequests = committedEntries(log).some(leavesTrace);
    if (restoredAt === undefined && log.last.index === 0 && !hasRequests) return;
    if (hasGoneOn && (!isRecorded || log.last.index > applied || isOfOtherMember(log, stored)))
      throw foreign('a restore');
    // An earlier restore of the same members began its WAL with the same records. So does a copy of the unused WAL, but a member
    // that has run on it has left a trace.
    if (isInUnused && !hasRun(disk, paths, stored) && hasRequests)
      throw foreign(
        'a restore',
        `. If ${paths.walDir} began as a copy of ${unusedDir} and this member has run on it since, delete ${unusedDir} instead`,
      );
  } else if (isInUnused ? !isRecorded : keepsRemovedVoter(log, applied, store?.removed ?? [])) {
    throw foreign(kind === 'recovered' ? 'a recovery' : 'an offline command');
  }
}

/**
 * A restored member has run on another WAL, and now finds its old one. That happens if the volume of --wal-dir was mounted only
 * after the first start. @throws UnusableData
 */
function expectRestoreInLog(disk: Disk, paths: DataPaths, restoredAt: number, applied: number): void {
  const log = hasSeparateWal(paths) ? readEnd(disk, paths.walDir) : undefined;
  if (log?.snapshots[0]?.index !== 0 || log.last.index + log.entries.length < applied) return;
  if (log.snapshots.some(({ index, term }) => index === restoredAt && term === 1)) return;
  throw new UnusableData(
    'damaged log',
    `the WAL in ${paths.walDir} belongs to another store: it lacks the restore that wrote the store in ${paths.dataDir}. ` +
      'Put back the WAL on which this member last ran; if a volume was mounted there since, that WAL is beneath the mount point',
  );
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

/** `unusedWalDir`, if a restore has written that WAL with this store, and no member has run since. @throws DiskError */
export function unusedRestoredWal(
  disk: Disk,
  paths: DataPaths,
  store: KnownStore | undefined,
): string | undefined {
  const directory = unusedWalDir(disk, paths);
  if (directory === undefined) return undefined;
  const stored = readHistory(disk, paths.memberDir);
  if (hasRun(disk, paths, stored)) return undefined;
  const log = readEnd(disk, directory);
  const isUntouched = log?.hardState.term === 1 && log.last.term === 1 && log.entries.length === 0;
  const applied = store?.position.index ?? restoredIndex(stored);
  return isUntouched && log.last.index === applied && !isOfOtherMember(log, stored) ? directory : undefined;
}

/** The index of a restore after which no request has been applied. The history's ID is persisted before the first one is. */
function restoredIndex(stored: StoredHistory | undefined): number | undefined {
  return stored?.history.kind === 'restored' && stored.history.id === undefined
    ? stored.originIndex
    : undefined;
}

function hasRun(disk: Disk, paths: DataPaths, stored: StoredHistory | undefined): boolean {
  return stored?.history.id !== undefined || readRecord(disk, paths).hasRun === true;
}

/** Undefined if the WAL is missing or damaged. */
export function readEnd(disk: Disk, directory: string): LogEnd | undefined {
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

const committedEntries = ({ entries, hardState }: LogEnd): Entry[] =>
  entries.filter(({ index }) => index <= hardState.commit);

const isRequest = ({ type, data }: Entry): boolean => type === EntryType.EntryNormal && data.length > 0;

function writesKeys(entry: Entry): boolean {
  if (!isRequest(entry)) return false;
  try {
    const { header, put, deleteRange, txn } = InternalRaftRequest.decode(entry.data);
    return header !== undefined && (put ?? deleteRange ?? txn) !== undefined;
  } catch {
    // A v2 request has another encoding.
    return false;
  }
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
