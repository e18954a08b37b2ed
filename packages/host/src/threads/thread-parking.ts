// When a process exits, Node.js terminates its worker threads wherever they are. LMDB's addon aborts the process if that
// happens during one of its calls, so the threads are first parked: they block at a safe point until they are terminated.
import { parentPort, Worker, type WorkerOptions, workerData } from 'node:worker_threads';
import { hostProcess } from '../runtime/host-process.ts';
import { hidePreloads } from './preloads.ts';
import { shareSemaphoreSlots } from './semaphore-slots.ts';
import { isPauseRequest, pauseFor } from './thread-pause.ts';
import { deletedDirectoryFlags } from './working-directory.ts';

/** How long an exit waits for a thread that has not called `requireParking`. */
const MAX_WAIT_MS = 1000;

/** Indexes into the memory that a worker shares with its parent. */
const Field = { state: 0, isExiting: 1, isCommand: 2 } as const;
const State = { running: 0, mustPark: 1, safe: 2 } as const;

/** The memory that this worker shares with its parent. Undefined in the application's own threads. */
const own = (workerData as { quorateThread?: Int32Array } | null)?.quorateThread;
const workers = new Map<Worker, Int32Array>();
let isCommand = own?.[Field.isCommand] === 1;
let requiredWaitMs = Number.POSITIVE_INFINITY;

/** A worker that is parked at an exit. It must call `parkIfAsked` before it handles a message. */
export class ManagedWorker extends Worker {
  constructor(url: URL, options: Omit<WorkerOptions, 'workerData'> & { readonly workerData?: object }) {
    requireParking();
    shareSemaphoreSlots();
    const shared = new Int32Array(
      new SharedArrayBuffer(Object.keys(Field).length * Int32Array.BYTES_PER_ELEMENT),
    );
    shared[Field.isCommand] = Number(isCommand);
    // The flags of the process, such as loaders and profilers, are not meant for this thread.
    const execArgv = deletedDirectoryFlags();
    const restorePreloads = isCommand ? undefined : hidePreloads();
    try {
      // Forwarding a thread's output would make the standard output non-blocking, also for other programs on that pipe.
      super(url, {
        execArgv,
        stdout: isCommand,
        stderr: isCommand,
        ...options,
        workerData: { ...options.workerData, quorateThread: shared },
      });
    } finally {
      restorePreloads?.();
    }
    if (workers.set(this, shared).size === 1) hostProcess().on('exit', parkWorkers);
  }

  override emit(event: string | symbol, ...values: unknown[]): boolean {
    const [message] = values;
    if (event === 'error' || event === 'exit') forget(this);
    if (event !== 'message' || !isPauseRequest(message)) return super.emit(event, ...values);
    if (own === undefined) pauseFor(message);
    else parentPort?.postMessage(message);
    return true;
  }

  override terminate(): Promise<number> {
    forget(this);
    return super.terminate();
  }
}

function forget(worker: Worker): void {
  if (workers.delete(worker) && workers.size === 0) hostProcess().off('exit', parkWorkers);
}

/** Parks all workers. Call it only when the process is exiting, because parked workers never resume. */
export function parkWorkers(): void {
  const deadlineMs = performance.now() + MAX_WAIT_MS;
  for (const [worker, shared] of workers) {
    Atomics.store(shared, Field.isExiting, 1);
    worker.postMessage({});
  }
  for (const shared of workers.values()) {
    Atomics.wait(shared, Field.state, State.running, deadlineMs - performance.now());
    Atomics.wait(shared, Field.state, State.mustPark, requiredWaitMs);
  }
  workers.clear();
}

function becomeSafe(shared: Int32Array): void {
  parkWorkers();
  Atomics.store(shared, Field.state, State.safe);
  Atomics.notify(shared, Field.state);
}

/** If the parent is exiting, blocks until this thread is terminated. Long loops call it too, but never inside a write transaction. */
export function parkIfAsked(): void {
  if (own === undefined || Atomics.load(own, Field.isExiting) === 0) return;
  becomeSafe(own);
  Atomics.wait(own, Field.isExiting, 1);
}

/** From now on, an exit waits for this thread without a time limit. Node.js would wait for its native calls in any case. */
export function requireParking(): void {
  if (own === undefined) return;
  if (Atomics.exchange(own, Field.state, State.mustPark) === State.running)
    process.once('exit', () => becomeSafe(own));
  parkIfAsked();
}

/** Bounds the wait for parking, for an exit that terminates no threads and must not wait for a hung disk. */
export function limitParkingWait(): void {
  requiredWaitMs = MAX_WAIT_MS;
}

/** Records that this process is a command, and not shared with an application. */
export function markAsCommand(): void {
  isCommand = true;
}

/** `guest` is a managed worker in an application's process. */
export function threadOwner(): 'command' | 'application' | 'guest' {
  if (isCommand) return 'command';
  return own === undefined ? 'application' : 'guest';
}
