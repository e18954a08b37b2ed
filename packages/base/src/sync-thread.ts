// Runs fdatasync on a thread of its own while the caller waits, but only for a limited time. A sync on the calling thread could
// block it for ever, and one in the thread pool returns through the event loop, after everything else that is ready.
import { Worker } from 'node:worker_threads';
import { WORKER_CODE_RANGE_MB } from './address-space.ts';

/** Indexes into the shared array. */
const STATE = 0;
const DESCRIPTOR = 1;
const State = { starting: 0, idle: 1, requested: 2, overdue: 3, failed: 4 } as const;

/** Inline, so that it survives an application's bundler. A failure, or the end of an overdue sync, is sent as a message. */
const THREAD_SOURCE = `
const { fdatasyncSync } = require('node:fs');
const { parentPort, workerData: shared } = require('node:worker_threads');
Atomics.store(shared, ${STATE}, ${State.idle});
for (;;) {
  const state = Atomics.load(shared, ${STATE});
  if (state !== ${State.requested} && state !== ${State.overdue}) {
    Atomics.wait(shared, ${STATE}, state);
    continue;
  }
  let failure;
  try {
    fdatasyncSync(Atomics.load(shared, ${DESCRIPTOR}));
  } catch ({ code, message }) {
    failure = { code, message };
  }
  const outcome = failure === undefined ? ${State.idle} : ${State.failed};
  const isInTime = Atomics.compareExchange(shared, ${STATE}, ${State.requested}, outcome) === ${State.requested};
  if (!isInTime) Atomics.store(shared, ${STATE}, outcome);
  Atomics.notify(shared, ${STATE});
  if (!isInTime || failure !== undefined) parentPort.postMessage(failure);
}`;

export class SyncThread {
  readonly #shared = new Int32Array(new SharedArrayBuffer(2 * Int32Array.BYTES_PER_ELEMENT));
  #worker: Worker | undefined;
  #late: ((error: Error | undefined) => void) | undefined;
  #isBroken = false;

  /** Starts the thread without waiting for it. Where threads are not available, it never becomes ready. */
  constructor() {
    // Deno's threads do not share file descriptors.
    if ('deno' in process.versions) return;
    try {
      this.#worker = new Worker(THREAD_SOURCE, {
        eval: true,
        workerData: this.#shared,
        name: 'sync',
        execArgv: [],
        env: {},
        resourceLimits: { maxYoungGenerationSizeMb: 1, codeRangeSizeMb: WORKER_CODE_RANGE_MB },
      });
    } catch {
      return;
    }
    this.#worker.on('message', (failure: { code: string; message: string } | undefined) =>
      this.#ended(failure && Object.assign(new Error(failure.message), { code: failure.code })),
    );
    this.#worker.on('error', (error) => {
      this.#isBroken = true;
      this.#ended(error);
    });
    this.#worker.unref();
  }

  get isReady(): boolean {
    return (
      !this.#isBroken && this.#late === undefined && Atomics.load(this.#shared, STATE) !== State.starting
    );
  }

  /** Requires `isReady`. @returns true if the sync succeeded within `waitMs`; otherwise `late` gets its outcome in a later turn */
  sync(descriptor: number, waitMs: number, late: (error: Error | undefined) => void): boolean {
    const shared = this.#shared;
    Atomics.store(shared, DESCRIPTOR, descriptor);
    Atomics.store(shared, STATE, State.requested);
    Atomics.notify(shared, STATE);
    Atomics.wait(shared, STATE, State.requested, waitMs);
    if (Atomics.compareExchange(shared, STATE, State.requested, State.overdue) === State.idle) return true;
    this.#late = late;
    this.#worker?.ref();
    return false;
  }

  #ended(error: Error | undefined): void {
    const late = this.#late;
    this.#late = undefined;
    this.#worker?.unref();
    late?.(error);
  }
}
