/** Finds where a snapshot file belongs in a damaged member's log. See "Placing a backup" in DESIGN.md. */
import { hex64 } from '@quorate/base';
import { addedMembers } from '@quorate/server/internal';
import {
  authRecordKey,
  bucketNames,
  decodeKeyValue,
  type EtcdSnapshot,
  encodeRevisionKey,
  foreignBuckets,
  isAuthRecordBucket,
  lineageKey,
  mainOf,
  parseLineage,
  readPosition,
  readV2Backup,
  restoredOrigin,
  settleRestoredStore,
} from '@quorate/storage';
import { encodeV2Store } from '../restore/v2-tree.ts';
import { loadStore } from '../store/load.ts';
import { type Base, foreign, unprovenHistory } from './bases.ts';
import type { Copy } from './copies.ts';
import { fitsLog, type MemberRemains, Refusal } from './member-remains.ts';
import { putsOf } from './rewind.ts';

/** Guesses for the --bump-revision of a restore. No file records it, but the history's origin hash confirms a correct guess. */
const USUAL_BUMPS = Array.from({ length: 13 }, (_, power) =>
  [1, 2, 5].map((digit) => digit * 10 ** power),
).flat();

export interface Backup {
  readonly file: EtcdSnapshot;
  /** Whether the file is the database that an import left in the member's own directory. */
  readonly isImported: boolean;
}

interface Place extends Pick<Base, 'name' | 'unproven' | 'load'> {
  readonly index: number;
  readonly v2: Uint8Array | undefined;
  /** The bump that a restore added to the file's revision. */
  readonly bump: number;
}

interface Contents {
  readonly file: EtcdSnapshot;
  readonly lineage: readonly string[];
  /** The number of records, counted in the same way as a restore does. */
  readonly records: number;
  readonly revision: number;
  readonly v2: Uint8Array | undefined;
}

/** @param bump the operator's --bump-revision @throws Refusal for a file of another cluster or history */
export function placeBackup(
  remains: MemberRemains,
  backup: Backup,
  bump: number,
): { base: Base; copy: Copy } {
  const { file, isImported } = backup;
  const contents = contentsOf(file);
  for (const { key, value } of remains.store.format === 1 ? [] : remains.store.revisions())
    if (mainOf(key) <= contents.revision && file.get('key', key)?.equals(value) === false)
      throw foreign('backup');
  const place = findPlace(remains, contents, isImported, bump);
  const unproven =
    place.unproven ??
    (file.hasHash || isImported
      ? undefined
      : 'The backup has no checksum, so any of its values may be damaged.');
  const revision = contents.revision + place.bump;
  const copy: Copy = {
    name: 'the backup',
    index: place.index,
    v2: place.v2,
    wholeUpTo: revision,
    // No compaction revision is needed: `wholeUpTo` is at least as high, and proves just as much.
    compacted: 0,
    unproven,
    read(visit) {
      for (const bucket of bucketNames)
        for (const [key, value] of file.entries(bucket))
          visit(bucket, isAuthRecordBucket(bucket) ? Buffer.from(authRecordKey(key)) : key, value);
      if (place.bump > 0) visit('key', Buffer.from(encodeRevisionKey(revision, 0, false)), Buffer.alloc(0));
    },
  };
  return { base: { ...place, kind: 'backup', unproven }, copy };
}

function contentsOf(file: EtcdSnapshot): Contents {
  let [records, revision] = [0, 0];
  for (const bucket of bucketNames) {
    if (foreignBuckets.includes(bucket)) continue;
    for (const [key] of file.entries(bucket)) {
      if (bucket === 'key') revision = mainOf(key);
      if (bucket !== 'meta' || !(key.equals(lineageKey) || String(key) === 'confState')) records++;
    }
  }
  const v2 = readV2Backup(file);
  const lineage = parseLineage(file.get('meta', lineageKey));
  return { file, lineage, records, revision, v2: typeof v2 === 'string' ? undefined : v2 };
}

function findPlace(remains: MemberRemains, contents: Contents, isImported: boolean, bump: number): Place {
  const { history, memberId, wal, restoredAt, offlineChangeAt } = remains;
  const { file, lineage } = contents;
  const [id] = lineage;
  const position = readPosition((key) => file.get('meta', key));
  const fits = fitsLog(wal, position);
  if (fits && (isImported || (id !== undefined && id === history?.id)))
    return inLog(contents, position.index);
  if (history?.id !== undefined && lineage.includes(history.id)) throw foreign('backup');

  const storedBump = bumpInStore(remains, contents);
  const isOfPredecessor = history?.kind === 'restored' && id === history.ancestors[0];
  if (isOfPredecessor) {
    const founders = foundersOf(remains);
    const guesses = [0, storedBump, bump, ...USUAL_BUMPS];
    const confirms = (guess: number, v2: Uint8Array): boolean =>
      restoredOrigin(lineage, contents, guess, v2) === history.origin;
    // Quorate 0.10 and earlier bumped only the revision.
    const unbumped = encodeV2Store(founders, contents.v2);
    const earlier = guesses.find((guess) => confirms(guess, unbumped));
    if (earlier !== undefined) return beforeLog(remains, contents, earlier, 0);
    const confirmed = guesses.find((guess) => confirms(guess, encodeV2Store(founders, contents.v2, guess)));
    if (confirmed !== undefined) return beforeLog(remains, contents, confirmed);
  }

  // A member that has lost its history file adopts a new history ID, so a different ID in the backup does not prove that it is
  // foreign.
  const isUnknown = history === undefined || history.kind === 'adopted';
  const isEarlier = history?.kind === 'recovered' && (id === undefined || history.ancestors.includes(id));
  const mayBeInLog =
    fits &&
    file.get('members', Buffer.from(hex64(memberId))) !== undefined &&
    (id === undefined ||
      isUnknown ||
      (isEarlier && !(position.index >= offlineChangeAt && offlineChangeAt > restoredAt)));
  const isPurged = wal.termAt(1) === undefined;
  const mayBeSource = isOfPredecessor ? isPurged : (isUnknown || isEarlier) && (restoredAt > 0 || isPurged);
  const unproven = unprovenHistory('backup');
  if (mayBeInLog && (!mayBeSource || followsLog(remains, file, position.index)))
    return { ...inLog(contents, position.index), unproven };
  if (mayBeSource) return { ...beforeLog(remains, contents, storedBump), unproven };
  if (!isOfPredecessor) throw foreign('backup');
  throw new Refusal(
    `${foreign('backup').message}. If the member was restored from this very file, pass the --bump-revision of that restore`,
  );
}

/** Places the backup within this log, at `index`. */
function inLog({ file, v2 }: Contents, index: number): Place {
  return {
    name: `the backup at index ${index}`,
    index,
    v2,
    bump: 0,
    async load({ storeDirectory, observer }) {
      await loadStore(file, storeDirectory, observer);
      return v2;
    },
  };
}

/** Places the backup before this log, as the file from which the member was restored. */
function beforeLog(
  remains: MemberRemains,
  { file, revision, v2: saved }: Contents,
  bump: number,
  v2Bump = bump,
): Place {
  const members = foundersOf(remains);
  const v2 = encodeV2Store(members, saved, v2Bump);
  const position = { index: Math.max(1, remains.restoredAt), term: 1 };
  return {
    name: 'the backup, as the file from which the member was restored',
    index: position.index,
    v2,
    bump,
    async load({ storeDirectory, observer }) {
      const restart = { position, without: foreignBuckets };
      await loadStore(file, storeDirectory, observer, { restart }, (builder) =>
        settleRestoredStore(builder, members, revision, bump),
      );
      return v2;
    },
  };
}

/** The members at the time of the restore. If the first entries have been purged, the current members are the best guess. */
function foundersOf({ wal, restoredAt, members }: MemberRemains): MemberRemains['members'] {
  const founders = addedMembers(wal.confChanges.filter(({ index }) => index <= restoredAt));
  return founders.length > 0 && founders.length === restoredAt ? founders : members;
}

/** Finds a restore's bump from the empty record that it leaves. @returns 0 if the store has none after the file's revision */
function bumpInStore({ store }: MemberRemains, { revision }: Contents): number {
  let first = Number.POSITIVE_INFINITY;
  for (const { key, value } of store.revisions())
    if (value.length === 0 && mainOf(key) > revision) first = Math.min(first, mainOf(key));
  return Number.isFinite(first) ? first - revision : 0;
}

/** Whether the file appears to be the result of the log up to `index`: it contains a value from the last entry that has a put. */
function followsLog(
  { wal, restoredAt, lastIndex }: MemberRemains,
  file: EtcdSnapshot,
  index: number,
): boolean {
  if (index > lastIndex) return false;
  let puts: { key: Buffer; value: Buffer }[] = [];
  for (const entry of wal.entries(restoredAt, index)) {
    const found = putsOf(entry).map(({ key, value }) => ({
      key: Buffer.from(key),
      value: Buffer.from(value),
    }));
    if (found.length > 0) puts = found;
  }
  // If these entries have no put, treat the file as the source of the restore, if there was one. That is safe, because a replay
  // from the restore then repeats no revision and skips nothing.
  if (puts.length === 0) return restoredAt === 0;
  for (const [, record] of file.entries('key')) {
    const { key, value } = decodeKeyValue(record);
    if (puts.some((put) => put.key.equals(key) && put.value.equals(value))) return true;
  }
  return false;
}
