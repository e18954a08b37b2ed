// What a member's files hold and what they lack. A start, a resync and the offline tools all get their verdict here, and it
// changes no file. verdict.ts decides. docs/reference/STORAGE.md lists the losses that no file can reveal.

import { assert, type Disk, FatalError, hex64, joinPath } from '@quorate/base';
import { ConfChange, EntryType, WalMetadata } from '@quorate/proto';
import {
  findNewestSnapshot,
  recordPath,
  StoreDamageError,
  snapFileIndex,
  storeFilePath,
  v2SourceOf,
  Wal,
  type WalPosition,
  type WalSnapshotRecord,
} from '@quorate/storage';
import { UnusableData } from '../contracts/healing.ts';
import { rolesOf } from '../state/membership/roles.ts';
import { type DataPaths, describeMemberFiles, hasData } from './data-dir.ts';
import { expectNoRestoredLog, expectOwnLog, unusedWalDir } from './foreign-log.ts';
import { explainUnreadableLog, LOST_WAL_ADVICE, repairAdvice } from './loss-advice.ts';
import { type HeldLog, peekLog } from './read-log.ts';
import { readHistory, readRecord } from './record.ts';
import type { StoreFacts } from './store-facts.ts';
import { judgeDirectory, type LogFacts, type LogFault, requiredIndex } from './verdict.ts';

export interface Loss {
  /** What is wrong, for a report. */
  readonly detail: string;
  /** The refusal of a start, with advice. */
  readonly error: FatalError;
}

export type OfflineChanges = Readonly<Record<'restore' | 'recovery', WalSnapshotRecord | undefined>>;

export interface Inventory {
  /** From the newest usable `.snap` file on. Undefined if the WAL is missing or unreadable. */
  readonly log?: HeldLog;
  /** The store lacks something that no replay of the log brings back. */
  readonly lostStore?: Loss | undefined;
  /** The loss of the WAL, or of the `.snap` file from which it continues. */
  readonly lostLog?: Loss | undefined;
  /** `lostLog` is only the end of a sole member's WAL, which its store has applied. A start continues from the store. */
  readonly continuesFromStore?: boolean;
  /** The offline changes whose `.snap` files are gone, and which a start can rebuild from the log. */
  readonly rebuildable?: OfflineChanges | undefined;
}

/**
 * @param store what a scan has found. A missing or empty store is at index 0.
 * @param read for a caller that has the log already, or reads it more strictly than a start
 * @throws FatalError if the WAL is another store's; FatalError, DiskError if the disk fails. Neither proves a loss.
 */
export function takeInventory(
  disk: Disk,
  paths: DataPaths,
  store: StoreFacts | StoreDamageError,
  read: () => HeldLog = () => peekLog(disk, paths),
): Inventory {
  const isDamaged = store instanceof StoreDamageError;
  const damage = isDamaged ? storeLoss(paths, store.detail) : undefined;
  const position = isDamaged ? 'damaged' : store.position;
  if (!Wal.exists(disk, paths.walDir)) {
    const verdict = judgeDirectory({ store: position, log: 'missing' });
    return { lostStore: verdict.store && damage, lostLog: verdict.log && missingWal(disk, paths) };
  }
  expectOwnLog(disk, paths, isDamaged ? undefined : store);
  let log: HeldLog;
  try {
    log = read();
  } catch (cause) {
    const error = explainUnreadableLog(disk, paths, cause);
    const verdict = judgeDirectory({ store: position, log: 'unreadable' });
    return {
      lostStore: verdict.store && (damage ?? storeLoss(paths, 'the file is missing or empty')),
      lostLog: verdict.log && { detail: (cause as Error).message, error },
    };
  }

  const { restore, recovery } = offlineChanges(disk, paths, log);
  const facts: LogFacts = {
    snapshotIndex: log.snapshot?.metadata.index ?? 0,
    end: endOf(log),
    restoreIndex: restore?.index ?? 0,
    hadRestoredV2: restore !== undefined && hadRestoredV2(disk, paths, log),
    recoveryIndex: recovery?.index ?? 0,
    ownSnapshotIndex: ownSnapshotAhead(disk, paths, log),
    isAlone: !isDamaged && isAlone(log, store),
    isStoreForeign: !isDamaged && isForeign(log, store),
  };
  const verdict = judgeDirectory({ store: position, log: facts });
  if (verdict.log === 'behind store') expectNoRestoredLog(disk, paths, log.contents);
  assert(isDamaged === (verdict.store === 'damaged'), 'a damaged store is a loss');
  const applied = isDamaged ? 0 : store.position.index;
  return {
    log,
    lostStore: verdict.store && (damage ?? storeBehind(paths, applied, facts)),
    lostLog: verdict.log && describeLogFault(verdict.log, paths, applied, facts, memberIdOf(log)),
    continuesFromStore: verdict.remedy === 'continue from store',
    rebuildable: verdict.remedy === 'rebuild snapshot' ? { restore, recovery } : undefined,
  };
}

/** @throws FatalError */
export function expectNoLoss({ log, lostStore, lostLog }: Inventory): void {
  // Without a readable log, the advice for a store would not help.
  const loss = log === undefined ? lostLog : (lostStore ?? lostLog);
  if (loss !== undefined) throw loss.error;
}

/**
 * Refuses to found a cluster if the files show that this member had data, because the new cluster would pass for the lost one. A
 * joining member needs no such check: it gets its data back. A deliberate reset leaves the record behind, so it counts only
 * beside an emptied WAL or store.
 * @throws FatalError, DiskError
 */
export function expectNoEarlierMember(disk: Disk, paths: DataPaths): void {
  if (!hasData(disk, paths)) return;
  const { history: stored, hasRun } = readRecord(disk, paths);
  const history = stored?.history;
  const names = disk.stat(paths.snapDir) === undefined ? [] : disk.list(paths.snapDir);
  const [trace] = [
    // A founder writes its history before its first entries, and the ID after them.
    ...(history?.id !== undefined || history?.kind === 'restored' || hasRun
      ? [recordPath(paths.memberDir)]
      : []),
    ...names
      .filter((name) => /\.(snap|go-etcd-backup)$/.test(name))
      .map((name) => joinPath(paths.snapDir, name)),
  ];
  if (trace === undefined) return;
  throw new FatalError(
    `${trace} shows that this member had data, but the WAL in ${paths.walDir} is missing or empty. ${LOST_WAL_ADVICE}; ` +
      `to found an empty cluster instead, move ${describeMemberFiles(paths)} away`,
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
function missingWal(disk: Disk, paths: DataPaths): Loss {
  const { backendDir, walDir } = paths;
  const unusedDir = unusedWalDir(disk, paths);
  const move =
    unusedDir && `If a restore ran without --wal-dir, move the .wal files in ${unusedDir} to ${walDir}. `;
  return logLoss(
    `${storeFilePath(backendDir)} holds data, but there is no WAL in ${walDir}`,
    `${move ?? ''}${LOST_WAL_ADVICE}, or with --skip-hash-check on the store file`,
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
): OfflineChanges {
  const marks = laterSnapshots.filter(({ index, term }) => {
    const entry = entries[index - (snapshot?.metadata.index ?? 0) - 1];
    if (entry?.type !== EntryType.EntryConfChange || entry.term !== term) return false;
    return ConfChange.decode(entry.data).ID === 0n;
  });
  // A snapshot in term 1 proves no restore if the history is a founder's: a tiny --snapshot-count causes one there too.
  const isFounded = (): boolean => readHistory(disk, memberDir)?.history.kind === 'founded';
  return {
    restore: marks.find(({ term }) => term === 1 && !isFounded()),
    recovery: marks.findLast(({ term }) => term > 1),
  };
}

function storeBehind(paths: DataPaths, applied: number, facts: LogFacts): Loss {
  const state = applied === 0 ? 'the key-value store is missing or empty' : `it has applied index ${applied}`;
  const origin =
    facts.recoveryIndex > 0 ? 'a recovery' : facts.restoreIndex > 0 ? 'a restore' : 'the snapshot';
  return storeLoss(paths, `${state}, but the WAL continues from ${origin} at index ${requiredIndex(facts)}`);
}

function describeLogFault(
  fault: LogFault,
  paths: DataPaths,
  applied: number,
  facts: LogFacts,
  memberId: bigint,
): Loss {
  assert(fault !== 'missing' && fault !== 'unreadable', 'the log was read');
  switch (fault) {
    case 'lacks restored v2 data':
      return logLoss(
        `the WAL continues from a restore at index ${facts.restoreIndex}, but ${paths.snapDir} has no usable snapshot file with the restored v2 keys and users`,
        repairAdvice(paths),
      );
    case 'behind snapshot':
      return logLoss(
        `${paths.snapDir} has a snapshot at index ${facts.ownSnapshotIndex}, but the WAL and the store end at ${Math.max(applied, facts.end.index)}: the log has lost entries`,
        repairAdvice(paths),
      );
    case 'behind store':
      return logLoss(
        `the key-value store has applied index ${applied}, but the log ends at ${facts.end.index}: the log has lost entries or belongs to another store`,
        `${repairAdvice(paths)}, or with --skip-hash-check on the store file; but first check that ${paths.walDir} is this member's WAL`,
      );
    case 'foreign': {
      const detail = `the key-value store and the WAL are from different clusters: the store has no member ${hex64(memberId)}`;
      return { detail, error: new FatalError(`${detail}. Check that ${paths.walDir} is this member's WAL`) };
    }
  }
}

/**
 * If the WAL does not record the answer, an unusable `.snap` file counts as lost v2 data: unlike a deletion, it was not
 * deliberate.
 */
function hadRestoredV2(disk: Disk, { snapDir }: DataPaths, { contents }: HeldLog): boolean {
  const source = contents.entries[0] && v2SourceOf(contents.entries[0]);
  if (source !== undefined) return source === 'data';
  return (
    disk.stat(snapDir) !== undefined && disk.list(snapDir).some((name) => /\.snap(\.broken)?$/.test(name))
  );
}

function ownSnapshotAhead(disk: Disk, { snapDir }: DataPaths, log: HeldLog): number {
  const end = endOf(log).index;
  if (disk.stat(snapDir) === undefined || !disk.list(snapDir).some((name) => snapFileIndex(name) > end))
    return 0;
  const { index = 0, confState } = findNewestSnapshot(disk, snapDir)?.metadata ?? {};
  return index > end && String(confState?.voters) === `${memberIdOf(log)}` ? index : 0;
}

function isAlone(log: HeldLog, { members }: StoreFacts): boolean {
  const own = memberIdOf(log);
  if (String(members) !== hex64(own)) return false;
  const roles = rolesOf(log.snapshot?.metadata.confState, log.contents.entries);
  return String([...roles].flatMap(([id, role]) => (role === 'removed' ? [] : [id]))) === `${own}`;
}

function isForeign(log: HeldLog, { position, members, removed }: StoreFacts): boolean {
  const isListed = [...members, ...removed].includes(hex64(memberIdOf(log)));
  return members.length > 0 && !isListed && wasAddedBy(log, position.index);
}

/** A joining member first receives the entries from before its addition. */
function wasAddedBy(log: HeldLog, index: number): boolean {
  const entries = log.contents.entries.filter((entry) => entry.index <= index);
  return rolesOf(log.snapshot?.metadata.confState, entries).has(memberIdOf(log));
}
