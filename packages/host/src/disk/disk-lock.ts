// Exclusive ownership of a directory, through kernel locks that end with the process and leave no file behind.
//
// An `flock` on the directory excludes other Quorate processes, even while it is empty. Locks on the WAL segments in it
// exclude Go etcd, and other machines on a network file system.
import * as fs from 'node:fs';
import { basename } from 'node:path';
import { DiskError, type DiskLock, lockedError } from '@quorate/base';
import { tryFlock, trySegmentLock } from '../native/file-lock.ts';
import { lockWindowsDirectory } from './disk-lock-windows.ts';

/**
 * Every writer of a WAL must lock its last segment. The previous one stays locked too, to exclude a process that listed the
 * directory just before the new segment was created. Older ones are closed, or purging them would free no space.
 */
const LOCKED_SEGMENTS = 2;

/** Takes the directory. @throws DiskError ELOCKED, or a system error */
export function lockNodeDirectory(directory: string): DiskLock {
  if (process.platform === 'win32') return lockWindowsDirectory(directory);
  const descriptor = fs.openSync(directory, 'r');
  const segments: number[] = [];
  let isHeld = true;
  const addSegment = (path: string): void => {
    segments.push(lockSegment(directory, path));
    if (segments.length > LOCKED_SEGMENTS) fs.closeSync(segments.shift() as number);
  };
  const release = (): void => {
    if (!isHeld) return;
    isHeld = false;
    for (const open of [...segments, descriptor]) fs.closeSync(open);
  };
  try {
    // Go on if the directory cannot be locked, as on some network file systems. The segment locks must succeed, and suffice
    // there.
    if (tryFlock(descriptor) === 'busy') throw lockedError(directory, 'a Quorate member or tool');
    const names = fs.readdirSync(directory).filter((name) => name.endsWith('.wal'));
    for (const name of names.sort().slice(-LOCKED_SEGMENTS)) addSegment(`${directory}/${name}`);
  } catch (error) {
    release();
    throw error;
  }
  return { release, addSegment };
}

/** @returns the descriptor that holds the lock @throws DiskError */
function lockSegment(directory: string, path: string): number {
  const { descriptor, type } = openSegment(path);
  const result = trySegmentLock(descriptor, type);
  if (result === 'locked') return descriptor;
  fs.closeSync(descriptor);
  if (result === 'busy') throw lockedError(directory, `it holds a lock on ${basename(path)}`);
  throw new DiskError(result.code, 'lock', path, {
    detail: `${result.code}; keep the WAL on a file system that supports file locks`,
  });
}

/** A tool may inspect a read-only copy; a read lock still excludes every writer. */
function openSegment(path: string): { descriptor: number; type: 'read' | 'write' } {
  try {
    return { descriptor: fs.openSync(path, 'r+'), type: 'write' };
  } catch (cause) {
    const { code = 'EUNKNOWN', message } = cause as NodeJS.ErrnoException;
    if (code === 'EROFS' || code === 'EACCES') return { descriptor: fs.openSync(path, 'r'), type: 'read' };
    throw new DiskError(code, 'lock', path, { detail: message, cause });
  }
}
