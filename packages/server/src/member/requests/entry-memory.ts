// Memory for the payloads of entries, which stay in the Raft log for thousands of requests. In Node.js's shared buffer
// pool, they would keep the neighbouring responses and watch events from being freed for just as long.

const SLAB_BYTES = 64 * 1024;
/** A larger payload gets a buffer of its own, so that little of a slab stays unused. */
const MAX_SHARED_BYTES = SLAB_BYTES / 4;

let slab = Buffer.alloc(0);
let usedBytes = 0;

/** Uninitialized memory that is never handed out again. */
export function allocateEntry(bytes: number): Buffer {
  if (bytes > MAX_SHARED_BYTES) return Buffer.allocUnsafeSlow(bytes);
  if (usedBytes + bytes > slab.length) {
    slab = Buffer.allocUnsafeSlow(SLAB_BYTES);
    usedBytes = 0;
  }
  usedBytes += bytes;
  return slab.subarray(usedBytes - bytes, usedBytes);
}
