// Turns the result of statfs(2) into the space that this process may use.
import { readlinkSync, type StatsFs, statfs, statSync } from 'node:fs';
import { basename } from 'node:path';
import { promisify } from 'node:util';
import type { DiskSpace } from '@quorate/base';
import { cCall } from '../native/c-library.ts';
import { type ReadKernelFile, readKernelFile } from '../system/kernel-files.ts';

const EXT4 = 0xef53;
const XFS = 0x58465342;
const TMPFS = 0x01021994;
/** These file systems count blocks in units of `f_bsize`, and report real inode counts. Others may report made-up values. */
const PLAIN_TYPES = [EXT4, XFS, TMPFS];
const CAP_SYS_RESOURCE = 1n << 24n;
/** The length, in 64-bit words, of a buffer that is larger than `struct statvfs`. The struct's second word is `f_frsize`. */
const STATVFS_WORDS = 32;
const MAX_CACHED_PATHS = 64;

interface Traits {
  readonly blockBytes: number;
  /** How much of `f_bfree` this process cannot use. Infinity if only `f_bavail` counts. */
  readonly withheldBlocks: number;
}

const cache = new Map<string, Traits>();

export function usableSpace(path: string, stats: StatsFs): DiskSpace {
  const { type, bsize, bavail, bfree, blocks, files, ffree } = stats;
  const key = `${type} ${bsize} ${path}`;
  if (cache.size > MAX_CACHED_PATHS) cache.clear();
  const traits = cache.get(key) ?? traitsOf(path, stats);
  cache.set(key, traits);
  return {
    freeBytes: Math.max(bavail, bfree - traits.withheldBlocks) * traits.blockBytes,
    totalBytes: blocks * traits.blockBytes,
    ...(files > 0 && PLAIN_TYPES.includes(type) && { freeInodes: ffree }),
  };
}

function traitsOf(path: string, { type, bsize }: StatsFs): Traits {
  const plain = { blockBytes: bsize, withheldBlocks: Number.POSITIVE_INFINITY };
  if (process.platform !== 'linux') return plain;
  try {
    if (type === EXT4)
      return { ...plain, withheldBlocks: ext4WithheldBlocks(deviceName(path), readKernelFile) };
    return PLAIN_TYPES.includes(type) ? plain : { ...plain, blockBytes: fragmentBytes(path) || bsize };
  } catch {
    // There is no /sys, or the addon is missing.
    return plain;
  }
}

/** The unit of the block counts, which Node.js does not report. With FUSE, `f_bsize` may be any transfer size. 0 if unknown. */
function fragmentBytes(path: string): number {
  const result = new BigUint64Array(STATVFS_WORDS);
  cCall('int statvfs(const char *, void *)', path, result);
  return Number(result[1]);
}

function deviceName(path: string): string {
  const { dev } = statSync(path);
  const [major, minor] = [(dev >>> 8) & 0xfff, (dev & 0xff) | ((dev >>> 12) & 0xfff00)];
  return basename(readlinkSync(`/sys/dev/block/${major}:${minor}`));
}

/**
 * The number of free ext4 blocks that this process cannot use, or Infinity if it should go by `f_bavail`. That figure leaves out
 * the reserved blocks, 5 % by default, even for the user for whom they are reserved.
 */
export function ext4WithheldBlocks(device: string, read: ReadKernelFile): number {
  const status = read('/proc/self/status');
  const options = read(`/proc/fs/ext4/${device}/options`).split('\n');
  const field = (name: string): string[] =>
    new RegExp(`^${name}:(.*)`, 'm').exec(status)?.[1]?.match(/\w+/g) ?? [];
  const isPrivileged =
    options.includes(`resuid=${field('Uid')[3]}`) ||
    [field('Gid')[3], ...field('Groups')].some((id) => id !== '0' && options.includes(`resgid=${id}`)) ||
    (BigInt(`0x${field('CapEff')[0] ?? 0}`) & CAP_SYS_RESOURCE) !== 0n;
  // The root of a user namespace is an ordinary user to the file system.
  const isInHostNamespace = /^\s*0\s+0\s+4294967295/.test(read('/proc/self/uid_map'));
  const forMetadata = read(`/sys/fs/ext4/${device}/reserved_clusters`);
  return isPrivileged && isInHostNamespace && forMetadata !== ''
    ? Number(forMetadata)
    : Number.POSITIVE_INFINITY;
}

/**
 * Reports unlimited space if a sandbox or the file system refuses statfs(2), so that work goes ahead until a write fails.
 * @throws any other error of that call
 */
export function unreportedSpace(error: unknown): DiskSpace {
  if (!['EPERM', 'ENOSYS'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error;
  return { freeBytes: Number.POSITIVE_INFINITY, totalBytes: 0, freeInodes: Number.POSITIVE_INFINITY };
}

/** The usable space, without blocking the thread. */
export function measureSpace(path: string): Promise<DiskSpace> {
  return promisify(statfs)(path).then((found) => usableSpace(path, found), unreportedSpace);
}
