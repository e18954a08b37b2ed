// Reads and changes `member/record`, which holds all that a member remembers beside its WAL and its store. ../lifecycle/DESIGN.md
// has the rules. Whoever changes it holds the data directory's lock, so all writers are in this thread.
import {
  type Disk,
  type DiskCallback,
  DiskError,
  type DiskFile,
  type DiskOpenMode,
  isBadSector,
  joinPath,
  parentPath,
  readWholeFile,
} from '@quorate/base';
import { syncDirectoryAsync } from '@quorate/host';
import {
  decodeRecord,
  encodeRecord,
  hasRecord,
  isGone,
  isMigrated,
  recordPath,
  type StoredHistory,
  writeRecordFile,
} from '@quorate/storage';
import { UnusableData } from '../contracts/healing.ts';
import { REPLACE_ADVICE, shellWord } from '../state/membership/replacement.ts';
import type { DataPaths } from './data-dir.ts';
import { deleteEarlierFiles, readEarlierFiles } from './earlier-files.ts';
import type { MemberRecord } from './record-fields.ts';

export type Place = Pick<DataPaths, 'memberDir'>;

/** The fields that an operator may clear. */
export const CLEARABLE = ['refusal', 'forced', 'home', 'catchUp'] as const;

const command = ({ memberDir }: Place): string =>
  `etcdutl record --data-dir ${shellWord(parentPath(memberDir))}`;

/** For a message: the step that clears a field. */
export function clearAdvice(place: Place, field: (typeof CLEARABLE)[number]): string {
  return `run "${command(place)} --clear ${field}"`;
}

/** The record may have held a refusal, so the member does not start without a decision. */
export class DamagedRecord extends UnusableData {
  constructor(place: Place, path: string) {
    super(
      'damaged log',
      `${path} is damaged, so this member cannot tell whether it is safe to start. ${REPLACE_ADVICE}; ` +
        `otherwise run "${command(place)} --reset", which keeps its WAL and its store, but forgets any refusal to start and any unfinished "etcdutl recover"`,
    );
  }
}

/**
 * Changes no file. Without a record, it returns what the files of earlier releases hold, which is nothing for a new member or one
 * of Go etcd.
 * @throws DamagedRecord, FatalError for a newer format, DiskError
 */
export function readRecord(disk: Disk, place: Place): MemberRecord {
  const path = recordPath(place.memberDir);
  let record: MemberRecord | undefined;
  try {
    if (!hasRecord(disk, place.memberDir))
      return readEarlierFiles(disk, place.memberDir, {
        liftRefusal: clearAdvice(place, 'refusal'),
        damage: (file) => new DamagedRecord(place, file),
      });
    record = decodeRecord(path, readWholeFile(disk, path));
  } catch (error) {
    if (!isBadSector(error)) throw error;
  }
  if (record === undefined) throw new DamagedRecord(place, path);
  return record;
}

/** For a caller that starts no member on this record. Undefined if it is damaged. @throws FatalError, DiskError */
export function readRecordIfIntact(disk: Disk, place: Place): MemberRecord | undefined {
  try {
    return readRecord(disk, place);
  } catch (error) {
    if (error instanceof DamagedRecord) return undefined;
    throw error;
  }
}

/** @throws as `readRecord` */
export function readHistory(disk: Disk, memberDir: string): StoredHistory | undefined {
  return readRecord(disk, { memberDir }).history;
}

/** Creates the record, from the files of earlier releases if there are any. A full disk postpones that. @throws as `readRecord` */
export function migrateRecord(disk: Disk, place: Place): void {
  if (!isMigrated(disk, place.memberDir)) updateRecord(disk, place, {});
}

/**
 * Empties a record whose WAL is gone, even a damaged one.
 * @returns the names of the fields that it had, for the log
 * @throws FatalError for a newer format, DiskError
 */
export function discardRecord(disk: Disk, place: Place): string[] {
  const record = readRecordIfIntact(disk, place);
  const names = Object.entries(record ?? { unreadable: true }).flatMap(([name, value]) =>
    value === undefined ? [] : [name],
  );
  if (names.length > 0) writeRecordFile(disk, place.memberDir, {});
  return names;
}

interface BackgroundWrite {
  changes: MemberRecord;
  /** `overtaken`: a synchronous write has replaced the record since this one read it. */
  state: 'waiting' | 'writing' | 'renaming' | 'overtaken';
  /** Never rejects. */
  ended: Promise<unknown>;
}

/** The unfinished background writes of each record, oldest first. Only the oldest one runs. */
const queues = new WeakMap<object, Map<string, BackgroundWrite[]>>();

const queuesOf = (disk: Disk): Map<string, BackgroundWrite[]> =>
  queues.getOrInsertComputed(disk.identity ?? disk, () => new Map());

/** The directories in which the files of an earlier release are still in force, because the disk was full. */
const postponed = new WeakMap<object, Set<string>>();

const postponedOn = (disk: Disk): Set<string> =>
  postponed.getOrInsertComputed(disk.identity ?? disk, () => new Set());

const backgroundPath = (memberDir: string): string => `${recordPath(memberDir)}.background.tmp`;

/**
 * Atomic, and durable when it returns.
 *
 * It cannot wait for a background write, so it overtakes it. For example, another thread is about to rename a record with new
 * `terms` when the member sets `catchUp`. If that rename came last, it would delete `catchUp`. So its source is removed first:
 * the rename has then either happened, or fails. The background write starts again from the new record in both cases.
 * @throws as `readRecord`
 */
export function updateRecord(disk: Disk, place: Place, changes: MemberRecord): void {
  const { memberDir } = place;
  const queue = queuesOf(disk).get(memberDir) ?? [];
  const [running] = queue;
  try {
    if (running?.state === 'renaming') disk.remove(backgroundPath(memberDir));
  } catch (error) {
    if (!isGone(error)) throw error;
  }
  if (running !== undefined) running.state = 'overtaken';
  const record = { ...readRecord(disk, place), ...changes };
  try {
    writeRecordFile(disk, memberDir, record);
  } catch (error) {
    if (!isDiskFull(error) || !updateOnFullDisk(disk, memberDir, record, changes)) throw error;
  }
  if (hasRecord(disk, memberDir)) postponedOn(disk).delete(memberDir);
  else postponedOn(disk).add(memberDir);
  // The later change of a field wins.
  for (const write of queue)
    write.changes = Object.fromEntries(Object.entries(write.changes).filter(([name]) => !(name in changes)));
}

const isDiskFull = (error: unknown): boolean =>
  error instanceof DiskError && (error.code === 'ENOSPC' || error.code === 'EDQUOT');

/** A member must start, and an operator must be able to clear a field, without a free block. @returns whether the changes are durable */
function updateOnFullDisk(
  disk: Disk,
  memberDir: string,
  record: MemberRecord,
  changes: MemberRecord,
): boolean {
  const isStored = (): boolean =>
    Buffer.compare(readWholeFile(disk, recordPath(memberDir)), encodeRecord(record)) === 0;
  if (!hasRecord(disk, memberDir)) {
    if (!deleteEarlierFiles(disk, memberDir, changes)) return false;
  } else if (!isStored()) {
    // This guard only words an earlier release's refusal. Each step of the write takes its block and frees another, and the last
    // one restores it.
    disk.removeTree(joinPath(memberDir, 'refill.json'));
    writeRecordFile(disk, memberDir, record);
  }
  disk.syncDirectory(memberDir);
  return true;
}

/**
 * For a running member, which a frozen disk must not block. Changes take effect in the order of the calls.
 * @throws DiskError (rejects), also if the record has been deleted or damaged since the start
 */
export function updateRecordInBackground(
  disk: Disk,
  { memberDir }: Place,
  changes: MemberRecord,
): Promise<void> {
  if (postponedOn(disk).has(memberDir)) return Promise.try(() => updateRecord(disk, { memberDir }, changes));
  const all = queuesOf(disk);
  const queue = all.getOrInsert(memberDir, []);
  const write: BackgroundWrite = { changes, state: 'waiting', ended: recordSettled(disk, { memberDir }) };
  const written = write.ended
    .then(() => replaceInBackground(disk, memberDir, write))
    .finally(() => {
      queue.shift();
      if (queue.length === 0) all.delete(memberDir);
    });
  write.ended = written.catch(() => {});
  queue.push(write);
  return written;
}

/** Waits for the background writes so far, which must not land in the next member's directory. */
export function recordSettled(disk: Disk, { memberDir }: Place): Promise<unknown> {
  return queuesOf(disk).get(memberDir)?.at(-1)?.ended ?? Promise.resolve();
}

async function replaceInBackground(disk: Disk, memberDir: string, write: BackgroundWrite): Promise<void> {
  const [path, temporary] = [recordPath(memberDir), backgroundPath(memberDir)];
  const isOvertaken = (): boolean => write.state === 'overtaken';
  do {
    write.state = 'writing';
    // A missing file is an error here. It may be on a volume that is detached for a moment, and then it is not empty.
    const record = await withFile(disk, path, 'read', (file) => {
      const stored = new Uint8Array(file.size());
      file.read(stored, 0, stored.length, 0);
      return decodeRecord(path, stored);
    });
    if (record === undefined) throw new DiskError('EIO', 'read', path, { detail: 'the file is damaged' });
    const bytes = encodeRecord({ ...record, ...write.changes });
    await withFile(disk, temporary, 'replace', async (file) => {
      await completion((done) => file.writeAsync(bytes, 0, bytes.length, 0, done));
      await completion((done) => file.dataSyncAsync(done));
    });
    if (isOvertaken()) continue;
    write.state = 'renaming';
    await completion((done) => disk.renameAsync(temporary, path, done)).catch((error: unknown) => {
      if (!isOvertaken()) throw error;
    });
  } while (isOvertaken());
  write.state = 'writing';
  await syncDirectoryAsync(disk, memberDir);
}

async function withFile<T>(
  disk: Disk,
  path: string,
  mode: DiskOpenMode,
  use: (file: DiskFile) => T | Promise<T>,
): Promise<T> {
  const file = await new Promise<DiskFile>((resolve, reject) =>
    disk.openAsync(path, mode, (error, opened) => (opened === undefined ? reject(error) : resolve(opened))),
  );
  try {
    return await use(file);
  } finally {
    file.close();
  }
}

function completion(start: (done: DiskCallback) => void): Promise<void> {
  return new Promise((resolve, reject) =>
    start((error) => (error === undefined ? resolve() : reject(error))),
  );
}
