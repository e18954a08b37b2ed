// Asks the kernel about its page cache. Everything here is a hint, and does nothing where it is not available.
import { cErrorCode, cFunction } from './c-library.ts';

const RWF_NOWAIT = 8;
const POSIX_FADV_WILLNEED = 3;

let isSupported = process.platform === 'linux';
/** A `struct iovec` that receives the one byte that `isInPageCache` reads and discards. */
let vector: BigUint64Array | undefined;

/** Whether a read at this position would not wait for the disk. Undefined if the system cannot tell. */
export function isInPageCache(file: number, position: number): boolean | undefined {
  if (!isSupported) return undefined;
  try {
    vector ??= BigUint64Array.of(BigInt(cFunction('uintptr_t malloc(size_t)')(1)), 1n);
    if (vector[0] === 0n) return undefined;
    const read = cFunction('long preadv2(int, const void *, int, long, int)');
    if (read(file, vector, 1, position, RWF_NOWAIT) >= 0) return true;
    return cErrorCode() === 'EAGAIN' ? false : undefined;
  } catch {
    isSupported = false;
    return undefined;
  }
}

/** Asks the kernel to read these bytes in the background. */
export function startReading(file: number, position: number, length: number): void {
  if (!isSupported) return;
  try {
    const advise = cFunction('int posix_fadvise(int, long, long, int)');
    // If readahead fails, disable `isInPageCache` too, because its probe would only delay the read that follows.
    isSupported = advise(file, position, length, POSIX_FADV_WILLNEED) === 0;
  } catch {
    isSupported = false;
  }
}

/** How often any thread of this process has waited for the disk in a memory access. */
export function majorPageFaults(): number {
  try {
    return process.resourceUsage().majorPageFault;
  } catch {
    // A sandbox may deny getrusage(2).
    return 0;
  }
}
