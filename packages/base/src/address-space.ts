// Keeps threads and addons from reserving address space that they never use. Under a limit (`ulimit -v`, LimitAS) the
// store's memory map needs it, and V8 aborts the process if a new thread's reservation fails.

/** `codeRangeSizeMb` of a worker thread, in place of V8's 512. */
export const WORKER_CODE_RANGE_MB = 32;

const ARENA_VARIABLE = 'MIMALLOC_ARENA_RESERVE';

/**
 * Loads an addon of `@node-rs`. Its allocator, mimalloc, would reserve 1 GiB once a second thread calls it, and reads its
 * settings only while it is loaded. A worker thread cannot change them.
 */
export function withSmallArenas<T>(load: () => T): T {
  if (process.env[ARENA_VARIABLE] !== undefined) return load();
  process.env[ARENA_VARIABLE] = '32MiB';
  try {
    return load();
  } finally {
    delete process.env[ARENA_VARIABLE];
  }
}
