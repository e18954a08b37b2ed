// The directory of a store, and the copies that are made beside it.
import { existsSync, lstatSync, renameSync, rmSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { nodeDisk } from '@quorate/host';
import { defragmentSpareBytes, defragmentSpareShare } from './limits.ts';
import { dataFileName } from './lmdb-environment.ts';

export const COPY_SUFFIX = '.defrag';
export const OLD_SUFFIX = '.old';

/** The one file that holds the data of the store in `directory`. */
export function storeFilePath(directory: string): string {
  return join(directory, dataFileName);
}

/**
 * Cleans up after an interrupted defragmentation. The copy replaces the store in two renames, and only when it is
 * complete and flushed, so a copy without a store beside it is the store.
 */
export function clearDefragmentation(directory: string): void {
  const copy = directory + COPY_SUFFIX;
  if (!existsSync(directory) && existsSync(copy)) renameSync(copy, directory);
  rmSync(copy, { recursive: true, force: true });
  rmSync(directory + OLD_SUFFIX, { recursive: true, force: true });
}

/** Whether the operator has put the store directory itself elsewhere. Replacing the store renames that directory. */
export function storePlacement(directory: string): 'directory' | 'symbolic link' | 'mount point' {
  const own = lstatSync(directory, { throwIfNoEntry: false });
  if (own === undefined) return 'directory';
  if (own.isSymbolicLink()) return 'symbolic link';
  return own.dev === statSync(dirname(directory)).dev ? 'directory' : 'mount point';
}

/** The free disk space that a copy of the data needs. */
export function roomForCopy(
  bytesInUse: number,
  spareBytes = defragmentSpareBytes + Math.ceil(bytesInUse * defragmentSpareShare),
): number {
  return bytesInUse + spareBytes;
}

/** @throws Error when a copy of the data would leave less than `spareBytes` of the disk */
export function checkRoomForCopy(
  purpose: string,
  directory: string,
  bytesInUse: number,
  spareBytes?: number,
): void {
  const neededBytes = roomForCopy(bytesInUse, spareBytes);
  const { freeBytes } = nodeDisk.space(directory);
  if (freeBytes >= neededBytes) return;
  throw new Error(
    `not enough disk space to ${purpose}: ${neededBytes} bytes are needed, ${freeBytes} are free in ${dirname(directory)}`,
  );
}
