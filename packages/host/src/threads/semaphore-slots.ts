// On macOS, LMDB's locks are System V semaphores, and a process can hold only ten at once (kern.sysv.semume). A further lock fails
// instead of waiting, so the threads of all members take turns here first.
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads';

const KEY = 'quorate.semaphoreSlots';
/** The other four are for readers, which hold a lock for an instant, and for the application. */
const SLOTS = 6;
/** A thread that was terminated never returns its slot, so a thread that sees no progress for this long takes an extra one. */
const MAX_WAIT_MS = 10_000;

/** The number of taken slots, which is shared with the threads that start later. Undefined on a system without the limit. */
export function shareSemaphoreSlots(): Int32Array | undefined {
  if (process.platform !== 'darwin') return undefined;
  if (getEnvironmentData(KEY) === undefined)
    setEnvironmentData(KEY, new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT)));
  return getEnvironmentData(KEY) as Int32Array;
}

/** Blocks until `action` may hold one semaphore, and runs it. Calls must not be nested. */
export function withSemaphoreSlot<T>(action: () => T): T {
  const taken = shareSemaphoreSlots();
  if (taken === undefined) return action();
  for (;;) {
    const count = Atomics.load(taken, 0);
    if (count >= SLOTS && Atomics.wait(taken, 0, count, MAX_WAIT_MS) !== 'timed-out') continue;
    if (Atomics.compareExchange(taken, 0, count, count + 1) === count) break;
  }
  try {
    return action();
  } finally {
    Atomics.sub(taken, 0, 1);
    Atomics.notify(taken, 0, 1);
  }
}
