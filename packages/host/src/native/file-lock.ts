// The advisory locks of the kernel, which Node.js does not expose.
import { cErrorCode, cFunction } from './c-library.ts';

/** `busy`: somebody else holds the lock. Any other failure is the name of its error number. */
export type LockResult = 'locked' | 'busy' | { readonly code: string };

const LOCK_EX = 2;
const LOCK_NB = 4;
const F_OFD_SETLK = 37;
const LOCK_TYPES = { read: 0, write: 1 } as const;
/** Size of Linux's `struct flock`. Its first field is the lock type; zeros in the others mean the whole file. */
const FLOCK_BYTES = 32;

function resultOf(status: number): LockResult {
  if (status === 0) return 'locked';
  const code = cErrorCode();
  return code === 'EAGAIN' || code === 'EACCES' ? 'busy' : { code };
}

/** Tries an exclusive `flock`, which lasts until the descriptor is closed. It works on directories too. */
export function tryFlock(descriptor: number): LockResult {
  return resultOf(cFunction('int flock(int, int)')(descriptor, LOCK_EX | LOCK_NB));
}

/** Tries the lock that Go etcd takes on a WAL segment: an open file description lock on Linux, `flock` elsewhere. */
export function trySegmentLock(descriptor: number, type: 'read' | 'write'): LockResult {
  if (process.platform !== 'linux') return tryFlock(descriptor);
  const request = new Int16Array(FLOCK_BYTES / 2);
  request[0] = LOCK_TYPES[type];
  const result = resultOf(cFunction('int fcntl(int, int, ...)')(descriptor, F_OFD_SETLK, 'void *', request));
  // Where the kernel lacks these locks, Go etcd uses flock as well.
  return typeof result === 'object' && result.code === 'EINVAL' ? tryFlock(descriptor) : result;
}
