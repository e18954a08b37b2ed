// When a process exits, Node.js terminates its worker threads wherever they are. LMDB's addon aborts the process if that
// happens during one of its calls, so the threads that use it are first parked between two turns of their event loops.
import type { Worker } from 'node:worker_threads';

/** The longest delay of an exit, which a thread on a hung disk causes. */
const MAX_WAIT_MS = 1000;

interface ParkRequest {
  /** The thread sets it to 1. */
  readonly parked: Int32Array;
}

const workers = new Set<Worker>();

function parkWorkers(): void {
  const deadlineMs = performance.now() + MAX_WAIT_MS;
  const flags = [...workers].map((worker) => {
    const parked = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
    worker.postMessage({ parked } satisfies ParkRequest);
    return parked;
  });
  for (const parked of flags) Atomics.wait(parked, 0, 0, deadlineMs - performance.now());
}

/** The worker must pass every message to `parkIfAsked` first. */
export function parkAtExit(worker: Worker): void {
  if (workers.add(worker).size === 1) process.on('exit', parkWorkers);
  worker.once('exit', () => {
    workers.delete(worker);
    if (workers.size === 0) process.off('exit', parkWorkers);
  });
}

/** If the parent is exiting, parks this thread's own workers, and then blocks until the thread is terminated. */
export function parkIfAsked(message: unknown): void {
  const { parked } = message as Partial<ParkRequest>;
  if (parked === undefined) return;
  parkWorkers();
  Atomics.store(parked, 0, 1);
  Atomics.notify(parked, 0);
  Atomics.wait(parked, 0, 1);
}
