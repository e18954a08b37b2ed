// The directory of a store, and the copies that are made beside it.
import { existsSync, lstatSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { moveDirectory, nodeDisk, rmSync } from '@quorate/host';
import { defragmentSpareBytes, defragmentSpareShare } from './limits.ts';
import { dataFileName } from './lmdb-environment.ts';

const COPY_SUFFIX = '.defrag';
const OLD_SUFFIX = '.old';

/** The one file that holds the data of the store in `directory`. */
export function storeFilePath(directory: string): string {
  return join(directory, dataFileName);
}

/** Where a copy of the store is built, which must be on the store's file system. */
export function copyDirectory(directory: string, suffix = COPY_SUFFIX): string {
  return storePlacement(directory) === 'directory' ? directory + suffix : join(directory, suffix);
}

/**
 * Cleans up after an interrupted defragmentation. Up to 0.7, the complete copy replaced the store's directory in two renames,
 * so a copy without a store beside it is the store.
 */
export function clearDefragmentation(directory: string): void {
  const copy = directory + COPY_SUFFIX;
  if (!existsSync(directory) && existsSync(copy)) moveDirectory(nodeDisk, copy, directory);
  for (const path of new Set([copy, copyDirectory(directory), directory + OLD_SUFFIX]))
    rmSync(path, { recursive: true, force: true });
}

/** Whether the operator has put the store directory itself elsewhere. Installing a snapshot renames that directory. */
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
