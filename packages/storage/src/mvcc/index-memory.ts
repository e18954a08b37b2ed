// Allocates the long-lived, off-heap memory of the key index.

/**
 * Returns zeroed memory. It is a SharedArrayBuffer, although nothing shares it, because V8 counts ArrayBuffers as
 * external memory pressure and would start a useless garbage collection every few megabytes.
 */
export function allocateIndexMemory(bytes: number): SharedArrayBuffer {
  return new SharedArrayBuffer(bytes);
}
