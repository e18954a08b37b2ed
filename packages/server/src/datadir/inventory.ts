// What a member's files hold and what they lack. A start, a resync and the offline tools all get their verdict here, and it
// changes no file. docs/reference/STORAGE.md lists the verdicts, and the losses that no file can reveal.
import { type Disk, FatalError, hex64, joinPath } from '@quorate/base';
import { ConfChange, EntryType, WalMetadata } from '@quorate/proto';
import {
  findNewestSnapshot,
  readHistory,
  StoreDamageError,
  snapFileIndex,
  storeFilePath,
  Wal,
  type WalPosition,
  type WalSnapshotRecord,
} from '@quorate/storage';
import { UnusableData } from '../contracts/healing.ts';
import { rolesOf } from '../state/membership/roles.ts';
import type { DataPaths } from './data-dir.ts';
import { explainUnreadableLog, LOST_WAL_ADVICE, repairAdvice } from './loss-advice.ts';
import { type HeldLog, peekLog } from './read-log.ts';
import { sideFile, sidePath } from './side-files.ts';
import type { StoreFacts } from './store-facts.ts';

export interface Loss {
  /** What is wrong, for a report. */
  readonly detail: string;
  /** The refusal of a start, with advice. */
  readonly error: FatalError;
}

export interface Inventory {
  /** From the newest usable `.snap` file on. Undefined if the WAL is missing or unreadable. */
  readonly log?: HeldLog;
  /** The store lacks something that no replay of the log brings back. */
  readonly lostStore?: Loss | undefined;
  /** Of the WAL, or of the `.snap` file from which it continues. */
  readonly lostLog?: Loss | undefined;
  /** `lostLog` is only the end of a sole member's WAL, which its store has applied. A start continues from the store. */
  readonly continuesFromStore?: boolean;
  /** The `.snap` file of a recovery is gone, and a start can write it again from the log. */
  readonly rebuildableSnapshot?: WalSnapshotRecord | undefined;
}

/**
 * @param store what a scan has found. A missing or empty store is at index 0.
 * @param read for a caller that has the log already, or reads it more strictly than a start
 * @throws FatalError, DiskError if the disk fails, which proves no loss
 */
export function takeInventory(
  disk: Disk,
  paths: DataPaths,
  store: StoreFacts | StoreDamageError,
  read: () => HeldLog = () => peekLog(disk, paths),
): Inventory {
  const isDamaged = store instanceof StoreDamageError;
  const damage = isDamaged ? storeLoss(paths, store.detail) : undefined;
  const applied = isDamaged ? 0 : store.position.index;
  if (!Wal.exists(disk, paths.walDir))
    return { lostStore: damage, lostLog: isDamaged || applied > 0 ? missingWal(paths) : undefined };
  let log: HeldLog;
  try {
    log = read();
  } catch (cause) {
    const error = explainUnreadableLog(disk, paths, cause);
    const lostStore =
      damage ?? (applied === 0 ? storeLoss(paths, 'the file is missing or empty') : undefined);
    return { lostStore, lostLog: { detail: (cause as Error).message, error } };
  }

  const { restore, recovery } = offlineChanges(disk, paths, log);
  const lostStore = damage ?? storeBehind(paths, applied, log, recovery ?? restore);
  const lostLog = restore ? restoredSnapshotLoss(paths, restore) : snapshotAhead(disk, paths, log, applied);
  if (isDamaged || lostStore !== undefined || lostLog !== undefined) return { log, lostStore, lostLog };
  if (applied > endOf(log).index)
    return { log, lostLog: storeAhead(paths, log, applied), continuesFromStore: canContinue(log, store) };
  return { log, lostLog: foreignStore(paths, log, store), rebuildableSnapshot: recovery };
}

/** @throws FatalError */
export function expectNoLoss({ log, lostStore, lostLog }: Inventory): void {
  // Without a readable log, the advice for a store would not help.
  const loss = log === undefined ? lostLog : (lostStore ?? lostLog);
  if (loss !== undefined) throw loss.error;
}

/**
 * For a member that is about to found a cluster, which would pass for the lost one. A member that joins gets its data back.
 * @throws FatalError, DiskError
 */
export function expectNoEarlierMember(disk: Disk, paths: DataPaths): void {
  const history = readHistory(disk, paths.memberDir)?.history;
  const names = disk.stat(paths.snapDir) === undefined ? [] : disk.list(paths.snapDir);
  const [trace] = [
    // A founder writes its history before its first entries, and the ID after them.
    ...(history?.id !== undefined || history?.kind === 'restored' ? [sidePath(paths, 'history')] : []),
    ...(sideFile(disk, paths, 'terms').exists() ? [sidePath(paths, 'terms')] : []),
    ...names
      .filter((name) => /\.(snap|go-etcd-backup)$/.test(name))
      .map((name) => joinPath(paths.snapDir, name)),
  ];
  if (trace === undefined) return;
  throw new FatalError(
    `${trace} shows that this member had data, but the WAL in ${paths.walDir} is missing or empty. ${LOST_WAL_ADVICE}. ` +
      `To found an empty cluster instead, move ${paths.memberDir} away`,
  );
}

const memberIdOf = ({ contents }: HeldLog): bigint => WalMetadata.decode(contents.metadata).nodeID;

const endOf = ({ snapshot, contents }: HeldLog): WalPosition =>
  contents.entries.at(-1) ?? snapshot?.metadata ?? { index: 0, term: 0 };

function storeLoss(paths: DataPaths, detail: string): Loss {
  return {
    detail,
    error: new StoreDamageError(storeFilePath(paths.backendDir), detail, repairAdvice(paths)),
  };
}

function logLoss(detail: string, advice: string): Loss {
  return { detail, error: new UnusableData('damaged log', `${detail}. ${advice}`) };
}

/** A start would create a new WAL, and hide the real one if its disk is only unmounted. */
function missingWal({ backendDir, walDir }: DataPaths): Loss {
  return logLoss(
    `${storeFilePath(backendDir)} holds data, but there is no WAL in ${walDir}`,
    `${LOST_WAL_ADVICE}, or with --skip-hash-check on the store file`,
  );
}

/**
 * A restore and a recovery change the store without an entry. Each writes membership changes that no request has asked for, and
 * records a snapshot at the last of them. For example, the WAL of a restored cluster of three has three additions in term 1, and
 * a snapshot at index 3. Without that `.snap` file it reads like a founder's, although it never held the restored keys.
 * @returns those that a replay of this log would cross
 */
function offlineChanges(
  disk: Disk,
  { memberDir }: DataPaths,
  { snapshot, contents: { entries, laterSnapshots = [] } }: HeldLog,
): Record<'restore' | 'recovery', WalSnapshotRecord | undefined> {
  const marks = laterSnapshots.filter(({ index, term }) => {
    const entry = entries[index - (snapshot?.metadata.index ?? 0) - 1];
    if (entry?.type !== EntryType.EntryConfChange || entry.term !== term) return false;
    return ConfChange.decode(entry.data).ID === 0n;
  });
  // With a tiny --snapshot-count, a founder takes a snapshot there too.
  const isFounded = (): boolean => readHistory(disk, memberDir)?.history.kind === 'founded';
  return {
    restore: marks.find(({ term }) => term === 1 && !isFounded()),
    recovery: marks.findLast(({ term }) => term > 1),
  };
}

function storeBehind(
  paths: DataPaths,
  applied: number,
  { snapshot }: HeldLog,
  offline: WalPosition | undefined,
): Loss | undefined {
  const { index = 0 } = offline ?? snapshot?.metadata ?? {};
  if (applied >= index) return undefined;
  const state = applied === 0 ? 'the key-value store is missing or empty' : `it has applied index ${applied}`;
  const origin = offline === undefined ? 'the snapshot' : offline.term === 1 ? 'a restore' : 'a recovery';
  return storeLoss(paths, `${state}, but the WAL continues from ${origin} at index ${index}`);
}

function restoredSnapshotLoss(paths: DataPaths, { index }: WalPosition): Loss {
  return logLoss(
    `the WAL continues from a restore at index ${index}, but ${paths.snapDir} has no usable snapshot file with the restored v2 keys and users`,
    repairAdvice(paths),
  );
}

/** A crash can leave a leader's snapshot ahead of the log. A sole voter's snapshots are its own, and follow their entries. */
function snapshotAhead(disk: Disk, paths: DataPaths, log: HeldLog, applied: number): Loss | undefined {
  const reached = Math.max(applied, endOf(log).index);
  if (!disk.list(paths.snapDir).some((name) => snapFileIndex(name) > reached)) return undefined;
  const { index = 0, confState } = findNewestSnapshot(disk, paths.snapDir)?.metadata ?? {};
  if (index <= reached || String(confState?.voters) !== `${memberIdOf(log)}`) return undefined;
  return logLoss(
    `${paths.snapDir} has a snapshot at index ${index}, but the WAL and the store end at ${reached}: the log has lost entries`,
    repairAdvice(paths),
  );
}

function storeAhead(paths: DataPaths, log: HeldLog, applied: number): Loss {
  return logLoss(
    `the key-value store has applied index ${applied}, but the log ends at ${endOf(log).index}: the log has lost entries or belongs to another store`,
    `Check that ${paths.walDir} is this member's WAL. ${repairAdvice(paths)}, or with --skip-hash-check on the store file`,
  );
}

/** No other member can hold anything that the store lacks. */
function canContinue(log: HeldLog, { position, members }: StoreFacts): boolean {
  const [own, end] = [memberIdOf(log), endOf(log)];
  const roles = rolesOf(log.snapshot?.metadata.confState, log.contents.entries);
  const logged = [...roles].flatMap(([id, role]) => (role === 'removed' ? [] : [id]));
  return position.term >= end.term && String(logged) === `${own}` && String(members) === hex64(own);
}

function foreignStore({ walDir }: DataPaths, log: HeldLog, store: StoreFacts): Loss | undefined {
  const { position, members, removed } = store;
  const own = hex64(memberIdOf(log));
  if (members.length === 0 || [...members, ...removed].includes(own) || !wasAddedBy(log, position.index))
    return undefined;
  const detail = `the key-value store and the WAL are from different clusters: the store has no member ${own}`;
  return { detail, error: new FatalError(`${detail}. Check that ${walDir} is this member's WAL`) };
}

/** A joining member first receives the entries from before its addition. */
function wasAddedBy(log: HeldLog, index: number): boolean {
  const entries = log.contents.entries.filter((entry) => entry.index <= index);
  return rolesOf(log.snapshot?.metadata.confState, entries).has(memberIdOf(log));
}
