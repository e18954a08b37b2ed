// Reading a log: all of its contents after a position, its snapshot records, a check of the whole, and repair.
import { assert, type Disk, DiskError, type DiskFile, joinPath, parentPath } from '@quorate/base';
import { type ConfState, type Entry, EntryType, type HardState } from '@quorate/proto';
import { WalError } from './errors.ts';
import { READ_CHUNK_BYTES, SPARE_ROOM_SEGMENTS } from './limits.ts';
import { listSegments, type SegmentName, segmentsFrom } from './names.ts';
import { decodeEntry, decodeHardState, decodeSnapshotRecord } from './record-decode.ts';
import { RecordReader } from './record-reader.ts';
import { RecordType } from './record-type.ts';
import type { WalContents, WalPosition, WalSnapshotRecord, WalWarn } from './types.ts';

export const NO_HARD_STATE: HardState = { term: 0, vote: 0n, commit: 0 };

/** The reader's state at the end of the log, from which the writer continues. */
export interface WalEnd {
  readonly crc: number;
  /** The offset after the last record in the last segment. */
  readonly offset: number;
  /** Index of the last entry or snapshot recorded. */
  readonly lastIndex: number;
}

function malformed(reader: RecordReader, what: string): WalError {
  return new WalError('CORRUPT', `a ${what} record cannot be decoded`, {
    file: reader.path,
    offset: reader.endOffset,
  });
}

/** Keeps the metadata record and checks that all of them agree. */
class MetadataCheck {
  value: Uint8Array | undefined;
  see(reader: RecordReader): void {
    const seen = reader.bytes.subarray(reader.dataStart, reader.dataEnd);
    if (this.value === undefined) this.value = Uint8Array.from(seen);
    else if (Buffer.compare(this.value, seen) !== 0) {
      throw new WalError('METADATA_CONFLICT', 'segments were written by different members or clusters', {
        file: reader.path,
        offset: reader.endOffset,
      });
    }
  }
}

/**
 * A record's CRC covers only its data, so a corrupt type field can turn a hard state into an entry or the reverse. The
 * values that result are impossible, which is how the corruption is detected.
 */
export function isPossible({ type, term }: Entry): boolean {
  return type <= EntryType.EntryConfChangeV2 && term > 0;
}

/** The same check for a hard state, against the previous one. @throws WalError CORRUPT */
function checkSuccession(reader: RecordReader, before: HardState, state: HardState): void {
  const hasVotedTwice = state.term === before.term && before.vote !== 0n && state.vote !== before.vote;
  if (state.term >= before.term && !hasVotedTwice) return;
  throw new WalError(
    'CORRUPT',
    `a hard state of term ${state.term} with vote ${state.vote} follows one of term ${before.term} with vote ${before.vote}`,
    { file: reader.path, offset: reader.endOffset },
  );
}

/** Whether a snapshot record is of the position; a zero position matches the record `create` writes. */
function matchesPosition(reader: RecordReader, snapshot: WalSnapshotRecord, from: WalPosition): boolean {
  if (snapshot.index !== from.index) return false;
  if (snapshot.term !== from.term) {
    throw new WalError(
      'SNAPSHOT_MISMATCH',
      `the snapshot at index ${from.index} has term ${snapshot.term} in the log, but term ${from.term} was requested`,
      { file: reader.path, offset: reader.endOffset },
    );
  }
  return true;
}

function notFound(directory: string, from: WalPosition): WalError {
  return new WalError(
    'SNAPSHOT_NOT_FOUND',
    `no record of the snapshot at index ${from.index}, term ${from.term}`,
    { file: directory },
  );
}

export interface WalReadOptions {
  /** Reads up to a torn last record, which a start would truncate, instead of failing. */
  readonly ignoresTornTail?: boolean;
}

/**
 * Reads everything after `from`. An entry with a repeated index replaces the earlier entry and all that followed it,
 * because a new leader truncated the log there.
 * @throws WalError, DiskError
 */
export function readContents(
  disk: Disk,
  directory: string,
  segments: readonly SegmentName[],
  from: WalPosition,
  { ignoresTornTail = false }: WalReadOptions = {},
): { contents: WalContents; end: WalEnd } {
  const reader = new RecordReader(disk, directory, segments);
  const metadata = new MetadataCheck();
  const entries: Entry[] = [];
  const later: WalSnapshotRecord[] = [];
  let hardState = NO_HARD_STATE;
  let confState: ConfState | undefined;
  let found = false;
  let lastIndex = 0;
  // The term of the log's entry at `from`. A snapshot at that index may have another term.
  let termAtFrom = from.index === 0 ? from.term : undefined;
  try {
    while (reader.next()) {
      switch (reader.type) {
        case RecordType.entry: {
          const entry = decodeEntry(reader.bytes, reader.dataStart, reader.dataEnd);
          if (entry === undefined || !isPossible(entry)) throw malformed(reader, 'log entry');
          lastIndex = entry.index;
          // The log continued below that snapshot's index, so the snapshot was never installed.
          while (later.length > 0 && (later.at(-1) as WalSnapshotRecord).index >= entry.index) later.pop();
          if (entry.index <= from.index) {
            entries.length = 0; // truncated below `from`, which also discards the entries after it
            termAtFrom = entry.index === from.index ? entry.term : undefined;
            break;
          }
          const at = entry.index - from.index - 1;
          if (at > entries.length) {
            throw new WalError(
              'SLICE_OUT_OF_RANGE',
              `entry ${entry.index} follows entry ${from.index + entries.length}: those between are missing`,
              { file: reader.path, offset: reader.endOffset },
            );
          }
          if (at === entries.length) entries.push(entry);
          else {
            entries.length = at;
            entries.push(entry);
          }
          break;
        }
        case RecordType.state: {
          const state = decodeHardState(reader.bytes, reader.dataStart, reader.dataEnd);
          if (state === undefined) throw malformed(reader, 'hard state');
          checkSuccession(reader, hardState, state);
          hardState = state;
          break;
        }
        case RecordType.metadata:
          metadata.see(reader);
          break;
        case RecordType.snapshot: {
          const snapshot = decodeSnapshotRecord(reader.bytes, reader.dataStart, reader.dataEnd);
          if (snapshot === undefined) throw malformed(reader, 'snapshot');
          if (matchesPosition(reader, snapshot, from)) {
            found = true;
            confState = snapshot.confState;
            // A leader's snapshot replaced an uncommitted entry, so the entries after that one were uncommitted too.
            if (termAtFrom !== undefined && termAtFrom !== snapshot.term) entries.length = 0;
            termAtFrom = snapshot.term;
          }
          if (snapshot.index > from.index) later.push(snapshot);
          if (snapshot.index > lastIndex) lastIndex = snapshot.index;
          break;
        }
      }
    }
  } catch (error) {
    if (!(ignoresTornTail && error instanceof WalError && error.code === 'TORN_TAIL')) throw error;
  } finally {
    reader.close();
  }
  if (!found) throw notFound(directory, from);
  if (metadata.value === undefined) throw noMetadata(directory);
  checkAgainstSnapshots(directory, entries, from, later, hardState);
  if (hardState.commit > from.index + entries.length) {
    throw new WalError(
      'CORRUPT',
      `entries up to ${hardState.commit} are committed, but the last one is ${from.index + entries.length}`,
      { file: reader.path, offset: reader.endOffset },
    );
  }
  const laterSnapshots = later.filter(({ index }) => index <= hardState.commit);
  return {
    contents: { metadata: metadata.value, hardState, entries, confState, laterSnapshots },
    end: { crc: reader.crc, offset: reader.endOffset, lastIndex },
  };
}

/**
 * A leader's snapshot supersedes uncommitted entries but leaves them in the WAL. A read from an earlier position must
 * not return them as history. @throws WalError SLICE_OUT_OF_RANGE
 */
function checkAgainstSnapshots(
  directory: string,
  entries: readonly Entry[],
  from: WalPosition,
  later: readonly WalSnapshotRecord[],
  { commit }: HardState,
): void {
  for (const { index, term } of later) {
    if (index > commit || entries[index - from.index - 1]?.term === term) continue;
    throw new WalError(
      'SLICE_OUT_OF_RANGE',
      `the entries up to ${index} conflict with the snapshot at that index; open the log from that snapshot`,
      { file: directory },
    );
  }
}

/**
 * The snapshots recorded in the log that lie at or before the last committed index, oldest first: those that may be loaded. A
 * torn tail is tolerated. @throws WalError, DiskError
 */
export function readValidSnapshots(disk: Disk, directory: string): WalSnapshotRecord[] {
  const reader = new RecordReader(disk, directory, allSegments(disk, directory));
  const snapshots: WalSnapshotRecord[] = [];
  let commit = 0;
  readToTear(reader, () => {
    if (reader.type === RecordType.snapshot) {
      const snapshot = decodeSnapshotRecord(reader.bytes, reader.dataStart, reader.dataEnd);
      if (snapshot === undefined) throw malformed(reader, 'snapshot');
      snapshots.push(snapshot);
    } else if (reader.type === RecordType.state) {
      const state = decodeHardState(reader.bytes, reader.dataStart, reader.dataEnd);
      if (state === undefined) throw malformed(reader, 'hard state');
      commit = state.commit;
    }
  });
  return snapshots.filter((snapshot) => snapshot.index <= commit);
}

/**
 * Reads through the log from a snapshot on and checks it, without keeping anything. A torn tail is tolerated.
 * @throws WalError, DiskError
 */
export function verifyLog(disk: Disk, directory: string, from: WalPosition): void {
  const reader = new RecordReader(disk, directory, segmentsFrom(disk, directory, from.index));
  const metadata = new MetadataCheck();
  let found = false;
  readToTear(reader, () => {
    if (reader.type === RecordType.metadata) metadata.see(reader);
    else if (reader.type === RecordType.snapshot) {
      const snapshot = decodeSnapshotRecord(reader.bytes, reader.dataStart, reader.dataEnd);
      if (snapshot === undefined) throw malformed(reader, 'snapshot');
      if (matchesPosition(reader, snapshot, from)) found = true;
    }
  });
  if (!found) throw notFound(directory, from);
}

/**
 * Truncates a torn record at the end of the last segment, and keeps a copy as `<segment>.broken`.
 * @returns whether there was one. @throws WalError if the last segment is otherwise corrupt, DiskError
 */
export function repairTornTail(disk: Disk, directory: string, warn: WalWarn): boolean {
  const segments = allSegments(disk, directory);
  const reader = new RecordReader(disk, directory, segments.slice(-1));
  const torn = readToTear(reader, () => {});
  if (torn === undefined) return false;
  // A segment's header is synced before the segment gets its name, so a torn write cannot have damaged it.
  assert(reader.endOffset > 0, 'a repair keeps the header of the segment');
  const path = reader.path;
  const brokenPath = keepCopy(disk, path, reader.fileSize, warn);
  const file = disk.open(path, 'update');
  try {
    file.truncate(reader.endOffset);
    file.dataSync();
  } finally {
    file.close();
  }
  disk.syncDirectory(directory);
  warn('repaired a WAL segment: truncated a torn final record', {
    path,
    offset: reader.endOffset,
    'broken-path': brokenPath,
    reason: torn.message,
  });
  return true;
}

/** @returns the path of the copy, which does not exist if the disk had no room */
function keepCopy(disk: Disk, path: string, sizeBytes: number, warn: WalWarn): string {
  const brokenPath = `${path}.broken`;
  try {
    checkRoom(disk, parentPath(path), sizeBytes);
    copyFile(disk, path, brokenPath);
  } catch (error) {
    // A full disk or quota must not prevent startup, and the copy must not fill it.
    if (!(error instanceof DiskError)) throw error;
    disk.removeTree(brokenPath);
    warn('could not keep a copy of the WAL segment being repaired', { path, error: error.message });
  }
  return brokenPath;
}

/**
 * Opens the last segment for appending at `offset`, the end of its last record.
 *
 * The rest of the file is zeroed. Otherwise the remains of a torn write whose first sector was lost could be read as
 * records once new ones precede them.
 *
 * The existing records are rewritten and synced, because they may exist only in the page cache. The previous process
 * may have been killed before its fsync, or its fsync may have failed; the kernel then marks the pages clean, and
 * another fsync would not write them.
 *
 * @param warn if given, a segment is copied to `<segment>.broken` before anything in it is zeroed
 */
export function openTail(disk: Disk, path: string, offset: number, warn?: WalWarn): DiskFile {
  let brokenPath: string | undefined;
  const file = disk.open(path, 'update');
  try {
    const size = file.size();
    // Everything after the offset is zeroed, so it must come from reading this file.
    assert(offset > 0 && offset <= size, 'the last record ends inside the last segment');
    const chunk = Buffer.allocUnsafe(Math.min(READ_CHUNK_BYTES, size));
    const blank = Buffer.alloc(chunk.length);
    for (let at = 0; at < size;) {
      const isHeld = at < offset;
      const length = file.read(chunk, 0, Math.min(chunk.length, (isHeld ? offset : size) - at), at);
      if (length === 0) break;
      if (isHeld) file.write(chunk, 0, length, at);
      else if (chunk.compare(blank, 0, length, 0, length) !== 0) {
        if (warn !== undefined && brokenPath === undefined) {
          brokenPath = keepCopy(disk, path, size, warn);
          disk.syncDirectory(parentPath(path));
          warn('repaired a WAL segment: erased the data after a zeroed record', {
            path,
            offset,
            'broken-path': brokenPath,
          });
        }
        file.write(blank, 0, length, at);
      }
      at += length;
    }
    file.dataSync();
    return file;
  } catch (error) {
    file.close();
    throw error;
  }
}

/**
 * Checks for space before writing an optional file of a segment's size. The store and the WAL take priority.
 * @throws DiskError ENOSPC
 */
export function checkRoom(disk: Disk, directory: string, segmentBytes: number): void {
  const { freeBytes } = disk.space(directory);
  if (freeBytes >= SPARE_ROOM_SEGMENTS * segmentBytes) return;
  throw new DiskError('ENOSPC', 'prepare', directory, { detail: `only ${freeBytes} bytes are free` });
}

function allSegments(disk: Disk, directory: string): SegmentName[] {
  const segments = listSegments(disk, directory);
  if (segments.length === 0) throw new WalError('NOT_FOUND', 'no segments found', { file: directory });
  return segments;
}

function noMetadata(directory: string): WalError {
  return new WalError('CORRUPT', 'no metadata record', { file: directory });
}

/** Reads all records; a torn tail ends the log and is returned. */
function readToTear(reader: RecordReader, visit: () => void): WalError | undefined {
  try {
    while (reader.next()) visit();
    return undefined;
  } catch (error) {
    if (error instanceof WalError && error.code === 'TORN_TAIL') return error;
    throw error;
  } finally {
    reader.close();
  }
}

function copyFile(disk: Disk, from: string, to: string): void {
  const source = disk.open(from, 'read');
  try {
    const target = disk.open(to, 'replace');
    try {
      const chunk = Buffer.allocUnsafe(Math.max(1, Math.min(READ_CHUNK_BYTES, source.size())));
      for (let at = 0; ;) {
        const length = source.read(chunk, 0, chunk.length, at);
        if (length === 0) break;
        target.write(chunk, 0, length, at);
        at += length;
      }
      target.dataSync();
    } finally {
      target.close();
    }
  } finally {
    source.close();
  }
}

export function segmentPath(directory: string, segment: SegmentName): string {
  return joinPath(directory, segment.name);
}
