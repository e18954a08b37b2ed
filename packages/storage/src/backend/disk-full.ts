// What the store does about a disk that is full, or nearly so, and how much space a compaction may take.
import { constants } from 'node:os';
import { DiskError } from '@quorate/base';
import { nodeDisk } from '@quorate/host';
import {
  fullDiskBytes,
  maxFreePagesFactor,
  maxRemovalsPerCommit,
  minPinnedRemovalSpaceBytes,
  minRemovalSpaceBytes,
  minRemovalsPerCommit,
  pagesPerRemoval,
  removalFileShare,
  removalFreePagesShare,
  removalSpaceShare,
  removalsPerAppend,
} from './limits.ts';
import type { BackendSize } from './types.ts';

/** ERROR_HANDLE_DISK_FULL, ERROR_DISK_FULL and ERROR_DISK_QUOTA_EXCEEDED. LMDB passes on Win32's codes. */
const WINDOWS_DISK_FULL = [39, 112, 1295];

/** Infinity if the file system does not report it. */
export function freeDiskBytes(directory: string): number {
  try {
    const { freeBytes, totalBytes } = nodeDisk.space(directory);
    if (totalBytes > 0) return freeBytes;
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
  }
  return Number.POSITIVE_INFINITY;
}

/** Whether LMDB failed to write a transaction for lack of space. */
export function isDiskFull(error: unknown, directory: string): boolean {
  const { ENOSPC, EDQUOT, EIO } = constants.errno;
  const { code } = error as { code?: unknown };
  if (typeof code !== 'number') return false;
  if (process.platform === 'win32' && WINDOWS_DISK_FULL.includes(code)) return true;
  return code === ENOSPC || code === EDQUOT || (code === EIO && freeDiskBytes(directory) < fullDiskBytes);
}

interface FreeSpace {
  readonly diskBytes: number;
  /** The size of the free pages within the store's file. */
  readonly storeBytes: number;
}

/** The number of removals that may be uncommitted at one time. */
export function removalsThatFit(
  { diskBytes, storeBytes }: FreeSpace,
  pageBytes: number,
  longReaders: number,
): number {
  if (diskBytes < (longReaders > 0 ? minPinnedRemovalSpaceBytes : minRemovalSpaceBytes)) return 0;
  const reusableBytes = longReaders > 0 ? 0 : Math.min(storeBytes, maxFreePagesFactor * diskBytes);
  return Math.ceil((removalSpaceShare * (diskBytes + reusableBytes)) / (pagesPerRemoval * pageBytes));
}

/** The number of removals at which a commit is due. The pages that it copies enlarge the file, unless they fit into free ones. */
export function removalsPerCommit(
  { bytes, bytesInUse }: BackendSize,
  pageBytes: number,
  appends: number,
): number {
  const copiedBytes = removalFileShare * bytes + removalFreePagesShare * (bytes - bytesInUse);
  return Math.max(
    minRemovalsPerCommit,
    Math.min(maxRemovalsPerCommit, copiedBytes / (pagesPerRemoval * pageBytes)),
    removalsPerAppend * appends,
  );
}
