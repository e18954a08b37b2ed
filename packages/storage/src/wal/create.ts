// Creates a WAL. The first segment is written under a temporary name and renamed, so that a log exists whole or not at
// all. The directory is never replaced: it may be a mount point or a symbolic link, and may hold other files.
import { type Disk, type DiskFile, type DiskLock, joinPath, makeDirectoryDurable } from '@quorate/base';
import { WalError } from './errors.ts';
import { SEGMENT_BYTES } from './limits.ts';
import { listSegments, parseSegmentName, type SegmentName, segmentFileName } from './names.ts';
import { segmentPath } from './read.ts';
import { RecordWriter } from './record-writer.ts';
import { reserveHead } from './segment-allocator.ts';
import type { WalOptions, WalPosition } from './types.ts';

/** Where a log starts: every new one records a snapshot there. */
export const BEGINNING: WalPosition = { index: 0, term: 0 };

/** A newly created log: its only segment, and the writer that still holds the written records. */
export interface CreatedLog {
  readonly file: DiskFile;
  readonly segment: SegmentName;
  readonly writer: RecordWriter;
  readonly lock: DiskLock;
}

/** @throws DiskError, WalError EXISTS */
export function createLog(
  disk: Disk,
  directory: string,
  metadata: Uint8Array,
  options: WalOptions,
): CreatedLog {
  refuseExistingLog(disk, directory);
  makeDirectoryDurable(disk, directory);
  const segment = parseSegmentName(segmentFileName(0, 0)) as SegmentName;
  const lock = disk.lockDirectory(directory);
  let file: DiskFile | undefined;
  try {
    // Another process may have created one before the lock was taken.
    refuseExistingLog(disk, directory);
    file = disk.open(joinPath(directory, '0.tmp'), 'replace');
    lock.addSegment(file.path);
    reserveHead(file, options.segmentBytes ?? SEGMENT_BYTES);
    const writer = new RecordWriter(0);
    writer.crcRecord();
    writer.metadata(metadata);
    writer.snapshot(BEGINNING);
    file.write(writer.buffer, 0, writer.length, 0);
    if (options.unsafeNoSync !== true) file.dataSync();
    disk.rename(file.path, segmentPath(directory, segment));
    disk.syncDirectory(directory);
    return { file, segment, writer, lock };
  } catch (error) {
    lock.release();
    file?.close();
    throw error;
  }
}

function refuseExistingLog(disk: Disk, directory: string): void {
  if (listSegments(disk, directory).length > 0) {
    throw new WalError('EXISTS', 'a log already exists', { file: directory });
  }
}
