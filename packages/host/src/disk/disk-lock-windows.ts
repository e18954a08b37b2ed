// Windows cannot lock a directory. Instead, a file in it is held open without sharing, at most until the process exits.
import * as fs from 'node:fs';
import { type DiskLock, lockedError } from '@quorate/base';
import { rmSync } from './busy-retry.ts';
import { lockPidFile } from './disk-lock-pid-file.ts';

/** libuv's flag for share mode 0. Node.js passes it on but does not export it. */
const UV_FS_O_EXLOCK = 0x1000_0000;

/** @returns the descriptor, or undefined if the file is open elsewhere */
function openExclusively(path: string): number | undefined {
  try {
    return fs.openSync(path, fs.constants.O_RDWR | fs.constants.O_CREAT | UV_FS_O_EXLOCK, 0o600);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EBUSY') return undefined;
    throw error;
  }
}

/** @throws DiskError ELOCKED, or a system error */
export function lockWindowsDirectory(directory: string): DiskLock {
  const path = `${directory}/.lock-exclusive`;
  const descriptor = openExclusively(path);
  if (descriptor === undefined) throw lockedError(directory, 'a Quorate member or tool');
  let releasePidFile: (() => void) | undefined;
  let isHeld = true;
  const release = (): void => {
    if (!isHeld) return;
    isHeld = false;
    releasePidFile?.();
    fs.closeSync(descriptor);
    try {
      rmSync(path);
    } catch {
      // The next owner has already opened it.
    }
  };
  try {
    // Some shared folders ignore share modes. In that case, the PID file provides the lock.
    const second = openExclusively(path);
    if (second !== undefined) {
      fs.closeSync(second);
      releasePidFile = lockPidFile(directory);
    }
  } catch (error) {
    release();
    throw error;
  }
  // The one file covers every segment.
  return { release, addSegment() {} };
}
