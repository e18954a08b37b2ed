// Copies a stopped member's files into a new data directory.

import { type Disk, FatalError, joinPath, makeDirectoryDurable, parentPath, tunable } from '@quorate/base';
import { renameDurably, writeFileDurably } from '@quorate/host';
import { RECORD_FILES } from '@quorate/storage';
import { type DataPaths, dataPaths } from './data-dir.ts';

let COPY_CHUNK_BYTES = 2 ** 20;
tunable({ COPY_CHUNK_BYTES }, (value) => (COPY_CHUNK_BYTES = value));
/** Locks, reserved space, unfinished stores, and the WAL's preallocated segments. */
const SKIPPED = /^reserve$|^\.lock|^lock\.mdb$|^lost\+found$|\.tmp$|\.building$/;

/**
 * The copy gets its name when it is complete. It holds the WAL even if the member keeps that elsewhere.
 * @param link may make a hard link in place of a file's copy, and returns whether it has
 * @throws FatalError, DiskError
 */
export function copyMember(
  disk: Disk,
  from: DataPaths,
  directory: string,
  link?: (source: string, target: string) => boolean,
): void {
  const to = dataPaths(`${directory}.part`, undefined);
  disk.removeTree(to.dataDir);
  const files = [
    ...filesIn(disk, from.snapDir, to.snapDir),
    ...filesIn(disk, from.walDir, to.walDir),
    ...RECORD_FILES.flatMap((name) =>
      filesIn(disk, joinPath(from.memberDir, name), joinPath(to.memberDir, name)),
    ),
  ].filter(({ source, target }) => link?.(source, target) !== true);
  const neededBytes = files.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
  const { freeBytes } = disk.space(parentPath(directory));
  if (neededBytes > freeBytes) {
    disk.removeTree(to.dataDir);
    throw new FatalError(`a copy in ${directory} needs ${neededBytes} bytes, but ${freeBytes} are free`);
  }
  for (const { source, target } of files) {
    makeDirectoryDurable(disk, parentPath(target));
    writeFileDurably(disk, target, chunksOf(disk, source));
  }
  renameDurably(disk, to.dataDir, directory);
}

function filesIn(
  disk: Disk,
  source: string,
  target: string,
): { source: string; target: string; sizeBytes: number }[] {
  const found = disk.stat(source);
  if (found === undefined) return [];
  if (!found.isDirectory) return [{ source, target, sizeBytes: found.size }];
  const names = disk.list(source).filter((name) => !SKIPPED.test(name));
  return names.flatMap((name) => filesIn(disk, joinPath(source, name), joinPath(target, name)));
}

function* chunksOf(disk: Disk, path: string): Generator<Uint8Array> {
  const file = disk.open(path, 'read');
  try {
    const size = file.size();
    const chunk = Buffer.allocUnsafe(Math.min(size, COPY_CHUNK_BYTES));
    for (let position = 0; position < size; position += chunk.length) {
      yield chunk.subarray(0, file.read(chunk, 0, chunk.length, position));
    }
  } finally {
    file.close();
  }
}
