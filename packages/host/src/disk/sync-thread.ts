// Makes disk calls on a thread of its own. They could block the calling thread for ever, and an application may have filled the
// thread pool, where a write and its sync would also be two round trips. Requests are passed in shared memory.
import type { StatsFs } from 'node:fs';
import { Worker } from 'node:worker_threads';
import type { DiskWrite } from '@quorate/base';
import { WORKER_CODE_RANGE_MB } from '@quorate/base';
import { WATCHDOG_SOURCE, watchdogMemory } from '../threads/spin-watchdog.ts';
import { leaveDeletedDirectory } from '../threads/working-directory.ts';

/** The largest write. Its bytes are copied to shared memory. */
export const MAX_THREAD_WRITE_BYTES = 4 * 1024 * 1024;

/** Room for a call with two paths. */
const MAX_CALL_TEXT_BYTES = 64 * 1024;

/** Indexes into the shared words: the state of the write, the length of a pending call, and a counter that wakes the thread. */
const Word = { state: 0, callBytes: 1, requests: 2 } as const;
/** Indexes into the shared fields of a write. */
const Field = { descriptor: 0, length: 1, position: 2, sync: 3, writeMs: 4, syncMs: 5 } as const;
/** The caller blocks during an `awaited` write, and gets a message after a `detached` one. */
const State = { starting: 0, idle: 1, awaited: 2, detached: 3, failed: 4 } as const;
/** The usual message is a number, which is cheaper to send than an object. */
const Signal = { started: 0, written: 1 } as const;

type Message =
  number | { readonly isCall?: true; readonly failure?: WriteFailure; readonly result?: CallResult };

/** Inline, so that it survives an application's bundler. */
const THREAD_SOURCE = `
const { closeSync, fdatasyncSync, fsyncSync, ftruncateSync, openSync, renameSync, statfsSync, writeSync } = require('node:fs');
const { parentPort, workerData: { shared, fields, bytes, callText, watchdog } } = require('node:worker_threads');
const watchMainThread = (${WATCHDOG_SOURCE})(watchdog);
function syncDirectory(path) {
  const descriptor = openSync(path, 'r');
  try { fsyncSync(descriptor); } finally { closeSync(descriptor); }
}
function statfs(path) {
  const { type, bsize, blocks, bfree, bavail, files, ffree } = statfsSync(path);
  return { type, bsize, blocks, bfree, bavail, files, ffree };
}
const calls = { open: openSync, truncate: ftruncateSync, rename: renameSync, syncDirectory, statfs };
function serveCall(length) {
  try {
    const [name, ...parameters] = JSON.parse(Buffer.from(callText.buffer, 0, length).toString());
    return { isCall: true, result: calls[name](...parameters) };
  } catch ({ code, message, syscall }) {
    return { isCall: true, failure: { code, message, syscall } };
  }
}
function serveWrite() {
  const descriptor = fields[${Field.descriptor}], length = fields[${Field.length}], position = fields[${Field.position}];
  const began = process.uptime();
  let failure, written = 0;
  try {
    while (written < length)
      written += writeSync(descriptor, bytes, written, length - written, position < 0 ? null : position + written);
    fields[${Field.writeMs}] = 1000 * (process.uptime() - began);
    if (fields[${Field.sync}] === 1) fdatasyncSync(descriptor);
  } catch ({ code, message, syscall }) {
    failure = { code, message, syscall, written };
  }
  fields[${Field.syncMs}] = 1000 * (process.uptime() - began) - fields[${Field.writeMs}];
  const state = Atomics.exchange(shared, ${Word.state}, failure === undefined ? ${State.idle} : ${State.failed});
  if (state === ${State.awaited}) Atomics.notify(shared, ${Word.state});
  if (failure !== undefined) parentPort.postMessage({ failure });
  else if (state === ${State.detached}) parentPort.postMessage(${Signal.written});
}
Atomics.store(shared, ${Word.state}, ${State.idle});
parentPort.postMessage(${Signal.started});
for (;;) {
  const requests = Atomics.load(shared, ${Word.requests});
  const callBytes = Atomics.exchange(shared, ${Word.callBytes}, 0);
  if (callBytes > 0) parentPort.postMessage(serveCall(callBytes));
  const state = Atomics.load(shared, ${Word.state});
  if (state === ${State.awaited} || state === ${State.detached}) serveWrite();
  Atomics.wait(shared, ${Word.requests}, requests, watchMainThread());
}`;

/** A system error, with the number of bytes that were written before it. */
export type WriteFailure = NodeJS.ErrnoException & { readonly written?: number };

/** The other system calls that writes wait for: those of a new WAL segment, and the measurement of free space. */
export type FileCall =
  | readonly [name: 'open', path: string, flags: number, mode: number]
  | readonly [name: 'truncate', descriptor: number, size: number]
  | readonly [name: 'rename', from: string, to: string]
  | readonly [name: 'syncDirectory' | 'statfs', path: string];

/** The descriptor from `open`, or the result of `statfs`. */
type CallResult = number | StatsFs;
export type FileCallback = (error: Error | undefined, result?: CallResult) => void;

export class SyncThread {
  readonly #shared = new Int32Array(
    new SharedArrayBuffer(Object.keys(Word).length * Int32Array.BYTES_PER_ELEMENT),
  );
  readonly #fields = new Float64Array(
    new SharedArrayBuffer(Object.keys(Field).length * Float64Array.BYTES_PER_ELEMENT),
  );
  readonly #bytes = Buffer.from(new SharedArrayBuffer(MAX_THREAD_WRITE_BYTES));
  readonly #callText = Buffer.from(new SharedArrayBuffer(MAX_CALL_TEXT_BYTES));
  #checkedRequests = 0;
  readonly #onChange: () => void;
  /** Undefined if it could not start, or has failed. */
  #worker: Worker | undefined;
  #write: { readonly write: DiskWrite; readonly done: FileCallback } | undefined;
  #call: { readonly name: FileCall[0]; readonly done: FileCallback } | undefined;

  /**
   * Starts the thread without waiting for it. Where threads are not available, it never becomes ready.
   * @param onChange runs when the thread has started, failed or finished a request, before that request's callback
   */
  constructor(onChange: () => void = () => {}) {
    this.#onChange = onChange;
    // Deno's threads do not share file descriptors.
    if ('deno' in process.versions) return;
    leaveDeletedDirectory();
    try {
      this.#worker = new Worker(THREAD_SOURCE, {
        eval: true,
        workerData: {
          shared: this.#shared,
          fields: this.#fields,
          bytes: this.#bytes,
          callText: this.#callText,
          watchdog: watchdogMemory(),
        },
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
    // After the sockets have been read, so that their requests join the next batch. Node.js also empties a port before it polls
    // again, so a chain of quick syncs would starve them.
    this.#worker.on('message', (message: Message) => setImmediate(() => this.#receive(message)));
    this.#worker.on('error', (failure: Error) => {
      this.#worker = undefined;
      this.#receive({ failure });
      this.#receive({ isCall: true, failure });
    });
    this.#worker.unref();
  }

  get isStarting(): boolean {
    return this.#worker !== undefined && Atomics.load(this.#shared, Word.state) === State.starting;
  }

  get isRunning(): boolean {
    return this.#worker !== undefined && !this.isStarting;
  }

  /** Whether it takes a write. That may follow a `statfs`, so that the two need only one wakeup. */
  get isReady(): boolean {
    return this.isRunning && this.#write === undefined && (this.#call?.name ?? 'statfs') === 'statfs';
  }

  /** Whether it is writing to a log file, which may be on another disk than the data. */
  get isAppending(): boolean {
    return this.#write !== undefined && this.#write.write.position < 0;
  }

  /** Whether it takes a call. */
  get isIdle(): boolean {
    return this.isReady && this.#call === undefined;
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
    Atomics.store(shared, Word.state, waitMs > 0 ? State.awaited : State.detached);
    this.#wake();
    if (waitMs > 0) {
      Atomics.wait(shared, Word.state, State.awaited, waitMs);
      if (Atomics.compareExchange(shared, Word.state, State.awaited, State.detached) === State.idle) {
        this.#copyTimes(write);
        return true;
      }
    }
    this.#write = { write, done: late };
    this.#worker?.ref();
    return false;
  }

  /** Requires `isIdle`. It does not block, and `done` follows in a later turn. */
  call(call: FileCall, done: FileCallback): void {
    this.#call = { name: call[0], done };
    Atomics.store(this.#shared, Word.callBytes, this.#callText.write(JSON.stringify(call)));
    this.#wake();
    this.#worker?.ref();
  }

  /** Ends the thread if it has had no request since the previous call. @returns whether it has */
  endIfUnused(): boolean {
    const requests = Atomics.load(this.#shared, Word.requests);
    const isUnused = this.isIdle && requests === this.#checkedRequests;
    this.#checkedRequests = requests;
    if (!isUnused) return false;
    void this.#worker?.terminate();
    this.#worker = undefined;
    return true;
  }

  #wake(): void {
    Atomics.add(this.#shared, Word.requests, 1);
    Atomics.notify(this.#shared, Word.requests);
  }

  #copyTimes(write: DiskWrite): void {
    write.writeMs = this.#fields[Field.writeMs] as number;
    write.syncMs = this.#fields[Field.syncMs] as number;
  }

  #receive(message: Message): void {
    const { isCall, failure, result } = typeof message === 'number' ? {} : message;
    let done: FileCallback | undefined;
    if (isCall) {
      done = this.#call?.done;
      this.#call = undefined;
    } else if (message !== Signal.started && this.#write !== undefined) {
      this.#copyTimes(this.#write.write);
      done = this.#write.done;
      this.#write = undefined;
    }
    if (this.isIdle) this.#worker?.unref();
    this.#onChange();
    done?.(failure && Object.assign(new Error(failure.message), failure), result);
  }
}
