// Makes disk calls on a dedicated thread. On the calling thread they could block forever. The thread pool may have been filled by
// an application, and would need two round trips for a write and its sync. Requests are passed in shared memory.
import { Worker } from 'node:worker_threads';
import { assert, type DiskWrite, WORKER_CODE_RANGE_MB } from '@quorate/base';
import { watchdogMemory } from '../threads/spin-watchdog.ts';
import { leaveDeletedDirectory } from '../threads/working-directory.ts';
import {
  type CallResult,
  type Failure,
  Field,
  type FileCall,
  isProbe,
  isWriting,
  type Message,
  Signal,
  State,
  type SyncMemory,
  Word,
  type WriteFailure,
} from './sync-protocol.ts';
import type { SyncThreadData } from './sync-thread-main.ts';
import { SYNC_THREAD_SOURCE } from './sync-thread-source.ts';

export type { FileCall, WriteFailure };

/** The largest write. Its bytes are copied to shared memory. */
export const MAX_THREAD_WRITE_BYTES = 4 * 1024 * 1024;

/** Room for a call with two paths. */
const MAX_CALL_TEXT_BYTES = 64 * 1024;

export type FileCallback = (error: Error | undefined, result?: CallResult) => void;

export interface ThreadEvents {
  received(message: Message): void;
  /** The thread has crashed. Messages that it sent earlier may still follow. */
  failed(failure: Failure): void;
}

type Thread = Pick<Worker, 'ref' | 'unref' | 'terminate'>;

function newMemory(): SyncMemory {
  return {
    words: new Int32Array(new SharedArrayBuffer(Object.keys(Word).length * Int32Array.BYTES_PER_ELEMENT)),
    fields: new Float64Array(
      new SharedArrayBuffer(Object.keys(Field).length * Float64Array.BYTES_PER_ELEMENT),
    ),
    bytes: new Uint8Array(new SharedArrayBuffer(MAX_THREAD_WRITE_BYTES)),
    callText: new Uint8Array(new SharedArrayBuffer(MAX_CALL_TEXT_BYTES)),
  };
}

/** @returns undefined where threads are not available */
function startWorker(memory: SyncMemory, events: ThreadEvents): Thread | undefined {
  // Deno's threads do not share file descriptors.
  if ('deno' in process.versions) return undefined;
  leaveDeletedDirectory();
  let worker: Worker;
  try {
    worker = new Worker(SYNC_THREAD_SOURCE, {
      eval: true,
      workerData: { memory, watchdog: watchdogMemory() } satisfies SyncThreadData,
      name: 'sync',
      execArgv: [],
      env: {},
      // Forwarding its output would make the standard output non-blocking, also for other programs on that pipe.
      stdout: true,
      stderr: true,
      // The caller closes the files that this thread opens.
      trackUnmanagedFds: false,
      resourceLimits: { maxYoungGenerationSizeMb: 1, codeRangeSizeMb: WORKER_CODE_RANGE_MB },
    });
  } catch {
    return undefined;
  }
  // Handle the message after the sockets have been read, so that their requests join the next batch. Node.js also drains a
  // message port before it polls again, so a chain of fast syncs would starve the sockets.
  worker.on('message', (message: Message) => setImmediate(() => events.received(message)));
  worker.on('error', events.failed);
  return worker;
}

/** The caller's side of sync-protocol.ts. */
export class SyncThread {
  readonly #words: Int32Array;
  readonly #fields: Float64Array;
  readonly #bytes: Uint8Array;
  readonly #callText: Buffer;
  #checkedRequests = 0;
  readonly #waiters: (() => void)[] = [];
  readonly #onChange: () => void;
  /** Undefined if it could not start, or has failed. */
  #worker: Thread | undefined;
  #write: { readonly write: DiskWrite; readonly done: FileCallback } | undefined;
  #call: { readonly name: FileCall[0]; readonly done: FileCallback } | undefined;

  /**
   * Starts the thread without waiting for it. Where threads are not available, it never becomes ready.
   * @param onChange runs when the thread has started, failed or finished a request, before that request's callback
   */
  constructor(
    onChange: () => void = () => {},
    memory: SyncMemory = newMemory(),
    start: typeof startWorker = startWorker,
  ) {
    this.#onChange = onChange;
    this.#words = memory.words;
    this.#fields = memory.fields;
    this.#bytes = memory.bytes;
    this.#callText = Buffer.from(memory.callText.buffer);
    this.#worker = start(memory, {
      received: (message) => this.#receive(message),
      failed: (failure) => {
        this.#worker = undefined;
        this.#receive({ failure });
        this.#receive({ isCall: true, failure });
      },
    });
    this.#worker?.unref();
  }

  get isStarting(): boolean {
    return this.#worker !== undefined && Atomics.load(this.#words, Word.state) === State.starting;
  }

  get isRunning(): boolean {
    return this.#worker !== undefined && !this.isStarting;
  }

  /** Whether the thread can accept a write. A write may be queued after a probe, so that the two need only one wakeup. */
  get isReady(): boolean {
    return (
      this.isRunning && this.#write === undefined && (this.#call === undefined || isProbe(this.#call.name))
    );
  }

  /** Whether it is writing to a log file, which may be on another disk than the data. */
  get isAppending(): boolean {
    return this.#write !== undefined && this.#write.write.position < 0;
  }

  /** Whether the thread can accept a call. */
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
    assert(this.#write === undefined, 'the sync thread has one write at a time');
    const words = this.#words;
    const fields = this.#fields;
    this.#bytes.set(write.bytes);
    fields[Field.descriptor] = descriptor;
    fields[Field.length] = write.bytes.length;
    fields[Field.position] = write.position;
    fields[Field.sync] = write.sync ? 1 : 0;
    const previous = Atomics.exchange(words, Word.state, waitMs > 0 ? State.awaited : State.detached);
    assert(previous === State.idle || previous === State.failed, 'a write begins on an idle sync thread');
    this.#wake();
    if (waitMs > 0) {
      Atomics.wait(words, Word.state, State.awaited, waitMs);
      // The write may end just after the timeout. Either this sees `idle`, or the thread sends a message.
      if (Atomics.compareExchange(words, Word.state, State.awaited, State.detached) === State.idle) {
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
    assert(this.#call === undefined && this.#write === undefined, 'a call begins on an idle sync thread');
    this.#call = { name: call[0], done };
    const unread = Atomics.exchange(this.#words, Word.callBytes, this.#callText.write(JSON.stringify(call)));
    assert(unread === 0, 'the sync thread has taken the previous call');
    this.#wake();
    this.#worker?.ref();
  }

  /** Whether the thread has had no request since the previous `checkUnused`. */
  checkUnused(): boolean {
    const requests = Atomics.load(this.#words, Word.requests);
    const isUnused = this.isIdle && requests === this.#checkedRequests;
    this.#checkedRequests = requests;
    return isUnused;
  }

  /** Lets the pending requests finish, and resolves when the thread has exited. It must be given no further ones. */
  async end(): Promise<void> {
    // Wait until the thread has started, because terminating it while it requires an ES module has aborted Node.js.
    if (this.isStarting) this.#worker?.ref();
    while (this.isStarting || this.#write !== undefined || this.#call !== undefined) await this.#changed();
    const worker = this.#worker;
    this.#worker = undefined;
    await worker?.terminate();
  }

  /** Resolves when the thread is running, or has failed. */
  async started(): Promise<void> {
    while (this.isStarting) await this.#changed();
  }

  #changed(): Promise<void> {
    return new Promise((resolve) => this.#waiters.push(resolve));
  }

  #wake(): void {
    Atomics.add(this.#words, Word.requests, 1);
    Atomics.notify(this.#words, Word.requests);
  }

  #copyTimes(write: DiskWrite): void {
    write.writeMs = this.#fields[Field.writeMs] as number;
    write.syncMs = this.#fields[Field.syncMs] as number;
  }

  #receive(message: Message): void {
    const { isCall, failure, result } = typeof message === 'number' ? {} : message;
    if (this.#worker !== undefined && message !== Signal.started) {
      assert((isCall ? this.#call : this.#write) !== undefined, 'a message ends a pending request');
      assert(isCall || !isWriting(Atomics.load(this.#words, Word.state)), 'a write ends before its message');
    }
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
    while (this.#waiters.length > 0) this.#waiters.pop()?.();
    this.#onChange();
    done?.(failure && Object.assign(new Error(failure.message), failure), result);
  }
}
