// Writes and syncs on a thread of its own while the caller waits, but only for a limited time. Either call could block the calling
// thread for ever, and one in the thread pool returns through the event loop, after everything else that is ready.
import { Worker } from 'node:worker_threads';
import type { DiskWrite } from '@quorate/base';
import { WORKER_CODE_RANGE_MB } from '@quorate/base';
import { leaveDeletedDirectory } from '../threads/working-directory.ts';

/** The largest write. Its bytes are copied to shared memory. */
export const MAX_THREAD_WRITE_BYTES = 4 * 1024 * 1024;

const STATE = 0;
/** Indexes into the shared fields of a request. */
const Field = { descriptor: 0, length: 1, position: 2, sync: 3, writeMs: 4 } as const;
const State = { starting: 0, idle: 1, requested: 2, overdue: 3, failed: 4, called: 5 } as const;

/** Inline, so that it survives an application's bundler. A failure, and the end of a call or an overdue sync, is sent as a message. */
const THREAD_SOURCE = `
const { closeSync, fdatasyncSync, fsyncSync, ftruncateSync, openSync, renameSync, writeSync } = require('node:fs');
const { parentPort, workerData: { shared, fields, bytes } } = require('node:worker_threads');
function syncDirectory(path) {
  const descriptor = openSync(path, 'r');
  try { fsyncSync(descriptor); } finally { closeSync(descriptor); }
}
const calls = { open: openSync, truncate: ftruncateSync, rename: renameSync, syncDirectory };
function serveCall() {
  try {
    const [name, ...parameters] = JSON.parse(Buffer.from(bytes.subarray(0, fields[${Field.length}])).toString());
    return { descriptor: calls[name](...parameters) };
  } catch ({ code, message, syscall }) {
    return { failure: { code, message, syscall } };
  } finally {
    Atomics.store(shared, ${STATE}, ${State.idle});
  }
}
Atomics.store(shared, ${STATE}, ${State.idle});
for (;;) {
  const state = Atomics.load(shared, ${STATE});
  if (state === ${State.called}) {
    parentPort.postMessage(serveCall());
    continue;
  }
  if (state !== ${State.requested} && state !== ${State.overdue}) {
    Atomics.wait(shared, ${STATE}, state);
    continue;
  }
  let failure, written = 0;
  try {
    const descriptor = fields[${Field.descriptor}], length = fields[${Field.length}], position = fields[${Field.position}];
    const began = process.uptime();
    while (written < length)
      written += writeSync(descriptor, bytes, written, length - written, position < 0 ? null : position + written);
    fields[${Field.writeMs}] = 1000 * (process.uptime() - began);
    if (fields[${Field.sync}] === 1) fdatasyncSync(descriptor);
  } catch ({ code, message, syscall }) {
    failure = { code, message, syscall, written };
  }
  const outcome = failure === undefined ? ${State.idle} : ${State.failed};
  const isInTime = Atomics.compareExchange(shared, ${STATE}, ${State.requested}, outcome) === ${State.requested};
  if (!isInTime) Atomics.store(shared, ${STATE}, outcome);
  Atomics.notify(shared, ${STATE});
  if (!isInTime || failure !== undefined) parentPort.postMessage({ failure });
}`;

/** A system error, with the number of bytes that were written before it. */
export type WriteFailure = NodeJS.ErrnoException & { readonly written?: number };

/** The other system calls that a new WAL segment needs. */
export type FileCall =
  | readonly [name: 'open', path: string, flags: number, mode: number]
  | readonly [name: 'truncate', descriptor: number, size: number]
  | readonly [name: 'rename', from: string, to: string]
  | readonly [name: 'syncDirectory', path: string];

/** `descriptor` is the result of `open`. */
export type FileCallback = (error: Error | undefined, descriptor?: number) => void;

export class SyncThread {
  readonly #shared = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
  readonly #fields = new Float64Array(
    new SharedArrayBuffer(Object.keys(Field).length * Float64Array.BYTES_PER_ELEMENT),
  );
  readonly #bytes = Buffer.from(new SharedArrayBuffer(MAX_THREAD_WRITE_BYTES));
  #worker: Worker | undefined;
  #late: FileCallback | undefined;
  #isBroken = false;

  /** Starts the thread without waiting for it. Where threads are not available, it never becomes ready. */
  constructor() {
    // Deno's threads do not share file descriptors.
    if ('deno' in process.versions) return;
    leaveDeletedDirectory();
    try {
      this.#worker = new Worker(THREAD_SOURCE, {
        eval: true,
        workerData: { shared: this.#shared, fields: this.#fields, bytes: this.#bytes },
        name: 'sync',
        execArgv: [],
        env: {},
        // The caller closes the files that this thread opens.
        trackUnmanagedFds: false,
        resourceLimits: { maxYoungGenerationSizeMb: 1, codeRangeSizeMb: WORKER_CODE_RANGE_MB },
      });
    } catch {
      return;
    }
    this.#worker.on('message', ({ failure, descriptor }: { failure?: WriteFailure; descriptor?: number }) =>
      this.#ended(failure && Object.assign(new Error(failure.message), failure), descriptor),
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

  /** Requires `isReady`. @returns true if the write succeeded within `waitMs`; otherwise `late` gets its outcome in a later turn */
  write(
    descriptor: number,
    write: DiskWrite,
    waitMs: number,
    late: (error: WriteFailure | undefined) => void,
  ): boolean {
    const shared = this.#shared;
    const fields = this.#fields;
    this.#bytes.set(write.bytes);
    fields[Field.descriptor] = descriptor;
    fields[Field.length] = write.bytes.length;
    fields[Field.position] = write.position;
    fields[Field.sync] = write.sync ? 1 : 0;
    Atomics.store(shared, STATE, State.requested);
    Atomics.notify(shared, STATE);
    Atomics.wait(shared, STATE, State.requested, waitMs);
    if (Atomics.compareExchange(shared, STATE, State.requested, State.overdue) === State.idle) {
      write.writeMs = fields[Field.writeMs] as number;
      return true;
    }
    this.#late = (error) => {
      write.writeMs = fields[Field.writeMs] as number;
      late(error);
    };
    this.#worker?.ref();
    return false;
  }

  /** Requires `isReady`. It does not block, and `done` follows in a later turn. */
  call(call: FileCall, done: FileCallback): void {
    this.#fields[Field.length] = this.#bytes.write(JSON.stringify(call));
    this.#late = done;
    this.#worker?.ref();
    Atomics.store(this.#shared, STATE, State.called);
    Atomics.notify(this.#shared, STATE);
  }

  #ended(error: Error | undefined, descriptor?: number): void {
    const late = this.#late;
    this.#late = undefined;
    this.#worker?.unref();
    late?.(error, descriptor);
  }
}
