// Keeps an application's child processes from inheriting a file that an addon opens without O_CLOEXEC.
import { fstatSync, readdirSync, statSync } from 'node:fs';
import { threadOwner } from '../threads/thread-parking.ts';
import { withApplicationPaused } from '../threads/thread-pause.ts';
import { cErrorCode, cFunction } from './c-library.ts';

const F_SETFD = 2;
const FD_CLOEXEC = 1;
/** How many descriptors are examined where the system does not list them. */
const UNLISTED_DESCRIPTORS = 4096;

function allDescriptors(): number[] {
  try {
    return readdirSync('/dev/fd').map(Number);
  } catch {
    return Array.from({ length: UNLISTED_DESCRIPTORS }, (_, descriptor) => descriptor);
  }
}

function refersTo(path: string): (descriptor: number) => boolean {
  const file = statSync(path, { bigint: true, throwIfNoEntry: false });
  if (file === undefined) return () => false;
  return (descriptor) => {
    try {
      const { dev, ino } = fstatSync(descriptor, { bigint: true });
      return dev === file.dev && ino === file.ino;
    } catch {
      return false; // It has been closed.
    }
  };
}

function loadFcntl(): ReturnType<typeof cFunction> | undefined {
  try {
    return cFunction('int fcntl(int, int, ...)');
  } catch {
    return undefined; // The file must still open where the addon cannot be loaded.
  }
}

/** Calls `open`, and marks the descriptors of `path`. If the process has the file open already, `open` must share that descriptor. */
export function openCloseOnExec<T>(path: string, open: () => T): T {
  const owner = threadOwner();
  // On Windows, child processes inherit only the handles that are marked as inheritable.
  if (owner === 'command' || process.platform === 'win32') return open();
  if (owner === 'guest' && allDescriptors().some(refersTo(path))) return open();
  const fcntl = loadFcntl();
  if (fcntl === undefined) return open();
  const openAndMark = (): T => {
    const opened = open();
    for (const descriptor of allDescriptors().filter(refersTo(path))) {
      const code = fcntl(descriptor, F_SETFD, 'int', FD_CLOEXEC) < 0 ? cErrorCode() : undefined;
      // With EBADF, another thread has closed the descriptor meanwhile.
      if (code !== undefined && code !== 'EBADF')
        process.emitWarning(`child processes will inherit ${path}: fcntl: ${code}`);
    }
    return opened;
  };
  return owner === 'guest' ? withApplicationPaused(openAndMark) : openAndMark();
}
