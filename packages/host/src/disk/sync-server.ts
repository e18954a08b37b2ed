// The sync thread's side of sync-protocol.ts.
import type * as fs from 'node:fs';
import {
  type CallResult,
  type Failure,
  Field,
  type FileCall,
  isWriting,
  type Message,
  Signal,
  State,
  type SyncMemory,
  Word,
} from './sync-protocol.ts';

export type Files = Pick<
  typeof fs,
  `${'close' | 'fdatasync' | 'fstat' | 'fsync' | 'ftruncate' | 'open' | 'read' | 'readdir' | 'rename' | 'stat' | 'statfs' | 'write'}Sync`
>;

export class SyncServer {
  readonly #memory: SyncMemory;
  readonly #files: Files;
  readonly #post: (message: Message) => void;

  constructor(memory: SyncMemory, files: Files, post: (message: Message) => void) {
    this.#memory = memory;
    this.#files = files;
    this.#post = post;
  }

  start(): void {
    const previous = Atomics.exchange(this.#memory.words, Word.state, State.idle);
    assert(previous === State.starting, 'no write precedes the start of the sync thread');
    this.#post(Signal.started);
  }

  /** Serves the pending requests, and waits for the next. @param beforeWait returns the longest time to wait */
  serve(beforeWait: () => number): void {
    const { words } = this.#memory;
    // The counter is read first, so a request that the checks below miss has changed it, and the wait returns at once.
    const requests = Atomics.load(words, Word.requests);
    const callBytes = Atomics.exchange(words, Word.callBytes, 0);
    if (callBytes > 0) this.#post(this.#serveCall(callBytes));
    if (isWriting(Atomics.load(words, Word.state))) this.#serveWrite();
    Atomics.wait(words, Word.requests, requests, beforeWait());
  }

  /** Success is reported only after the sync. If the power fails before that, no entry of the write has counted as durable. */
  #serveWrite(): void {
    const { words, fields, bytes } = this.#memory;
    const files = this.#files;
    const descriptor = fields[Field.descriptor] as number;
    const length = fields[Field.length] as number;
    const position = fields[Field.position] as number;
    const began = process.uptime();
    let failure: Failure | undefined;
    let written = 0;
    let writeMs = 0;
    try {
      while (written < length)
        written += files.writeSync(
          descriptor,
          bytes,
          written,
          length - written,
          position < 0 ? null : position + written,
        );
      writeMs = 1000 * (process.uptime() - began);
      if (fields[Field.sync] === 1) files.fdatasyncSync(descriptor);
    } catch (error) {
      failure = { ...failureOf(error), written };
    }
    fields[Field.writeMs] = writeMs;
    fields[Field.syncMs] = 1000 * (process.uptime() - began) - writeMs;
    const previous = Atomics.exchange(words, Word.state, failure === undefined ? State.idle : State.failed);
    assert(isWriting(previous), 'only the sync thread ends a write');
    if (previous === State.awaited) Atomics.notify(words, Word.state);
    if (failure !== undefined) this.#post({ failure });
    else if (previous === State.detached) this.#post(Signal.written);
  }

  #serveCall(length: number): Message {
    try {
      const call: FileCall = JSON.parse(Buffer.from(this.#memory.callText.buffer, 0, length).toString());
      return { isCall: true, result: makeCall(this.#files, call) };
    } catch (error) {
      return { isCall: true, failure: failureOf(error) };
    }
  }
}

function makeCall(files: Files, call: FileCall): CallResult | undefined {
  switch (call[0]) {
    case 'open':
      return files.openSync(call[1], call[2], call[3]);
    case 'truncate':
      files.ftruncateSync(call[1], call[2]);
      return;
    case 'rename':
      files.renameSync(call[1], call[2]);
      return;
    case 'syncDirectory': {
      const descriptor = files.openSync(call[1], 'r');
      try {
        files.fsyncSync(descriptor);
      } finally {
        files.closeSync(descriptor);
      }
      return;
    }
    case 'size':
      return files.statSync(call[1]).size;
    case 'list':
      return files.readdirSync(call[1]);
    case 'sample': {
      const descriptor = files.openSync(call[1], 'r');
      try {
        const bytes = new Uint8Array(call[3]);
        files.readSync(descriptor, bytes, 0, bytes.length, call[2]);
        return { bytes, inode: files.fstatSync(descriptor, { bigint: true }).ino };
      } finally {
        files.closeSync(descriptor);
      }
    }
    case 'statfs':
      return { ...files.statfsSync(call[1]) };
  }
}

function failureOf(error: unknown): Failure {
  const { code, message, syscall } = error as NodeJS.ErrnoException;
  return { code, message, syscall };
}

/** A local assert, because the thread loads no other package, so that it starts quickly. A failure fails the pending requests. */
function assert(condition: boolean, message: string): void {
  if (!condition) throw new Error(message);
}
