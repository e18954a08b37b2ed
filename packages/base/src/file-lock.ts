// The advisory locks of the kernel, which Node.js does not expose. They are called in the C library through `koffi`,
// which is loaded on first use so that programs that never lock (the client) need no native addon.
import { createRequire } from 'node:module';
import { constants } from 'node:os';
import { getSystemErrorName } from 'node:util';

type SystemCall = (...parameters: unknown[]) => number;

interface Koffi {
  load(path: null): { func(prototype: string): SystemCall };
  errno(): number;
}

interface CLibrary {
  readonly flock: SystemCall;
  readonly fcntl: SystemCall;
  readonly errno: () => number;
}

/** `busy`: somebody else holds the lock. Any other failure is the name of its error number. */
export type LockResult = 'locked' | 'busy' | { readonly code: string };

const LOCK_EX = 2;
const LOCK_NB = 4;
const F_OFD_SETLK = 37;
const LOCK_TYPES = { read: 0, write: 1 } as const;
/** Size of Linux's `struct flock`. Its first field is the lock type; zeros in the others mean the whole file. */
const FLOCK_BYTES = 32;

let loaded: CLibrary | undefined;

function cLibrary(): CLibrary {
  if (loaded === undefined) {
    const koffi = createRequire(import.meta.url)('koffi') as Koffi;
    const library = koffi.load(null);
    loaded = {
      flock: library.func('int flock(int, int)'),
      fcntl: library.func('int fcntl(int, int, ...)'),
      errno: () => koffi.errno(),
    };
  }
  return loaded;
}

function resultOf(status: number): LockResult {
  if (status === 0) return 'locked';
  const errno = cLibrary().errno();
  const { EAGAIN, EACCES } = constants.errno;
  return errno === EAGAIN || errno === EACCES ? 'busy' : { code: getSystemErrorName(-errno) };
}

/** Tries an exclusive `flock`, which lasts until the descriptor is closed. It works on directories too. */
export function tryFlock(descriptor: number): LockResult {
  return resultOf(cLibrary().flock(descriptor, LOCK_EX | LOCK_NB));
}

/** Tries the lock that Go etcd takes on a WAL segment: an open file description lock on Linux, `flock` elsewhere. */
export function trySegmentLock(descriptor: number, type: 'read' | 'write'): LockResult {
  if (process.platform !== 'linux') return tryFlock(descriptor);
  const request = new Int16Array(FLOCK_BYTES / 2);
  request[0] = LOCK_TYPES[type];
  const result = resultOf(cLibrary().fcntl(descriptor, F_OFD_SETLK, 'void *', request));
  // Where the kernel lacks these locks, Go etcd uses flock as well.
  return typeof result === 'object' && result.code === 'EINVAL' ? tryFlock(descriptor) : result;
}
