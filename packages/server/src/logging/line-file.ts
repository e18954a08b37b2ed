// Appends lines to a file in order, without letting a blocked file system stop the member. Lines that arrive during a write wait in
// memory, and are written together.
import { close, closeSync, fstat, ftruncate, writeFileSync } from 'node:fs';
import {
  hasSyncThread,
  MAX_THREAD_WRITE_BYTES,
  type WriteFailure,
  writeInPool,
  writeWithin,
} from '@quorate/host';

/** The caller blocks for at most this long until its line is written, so that a crash right after logging does not lose the line. */
const WRITE_WAIT_MS = 100;
const MAX_WAITING_BYTES = 16 * 1024 * 1024;

export interface LineOptions {
  /** The caller awaits the result and checks `isBacklogged`. The write then never blocks, and is not dropped by a backlog. */
  readonly inBackground?: boolean;
}

export interface Rotation {
  readonly maxBytes: number;
  /** The size of the file when it was opened. */
  readonly sizeBytes: number;
  /** Resolves with the descriptor of an empty file, or with undefined to keep using the old one. Never rejects. */
  rotate(descriptor: number): Promise<number | undefined>;
}

interface Line {
  readonly bytes: Buffer;
  readonly inBackground: boolean;
  readonly done: (error: Error | undefined) => void;
}

/** The files with a write in flight, whose waiting lines are written when the process exits. */
const busyFiles = new Set<LineFile>();

function endBusyFiles(): void {
  for (const file of busyFiles) file.end();
}

export class LineFile {
  readonly #rotation: Rotation | undefined;
  #descriptor: number;
  #sizeBytes: number;
  readonly #waiting: Line[] = [];
  #waitingBytes = 0;
  #draining: Promise<void> | undefined;
  #isEnding = false;
  #isClosed = false;

  constructor(descriptor: number, rotation?: Rotation) {
    this.#descriptor = descriptor;
    this.#rotation = rotation;
    this.#sizeBytes = rotation?.sizeBytes ?? 0;
  }

  /** Whether so much is waiting that only background lines are accepted. */
  get isBacklogged(): boolean {
    return this.#waitingBytes > MAX_WAITING_BYTES;
  }

  /**
   * @returns undefined if the line has been written, or else a promise that rejects if the line is lost
   * @throws if the line is lost immediately
   */
  write(bytes: Buffer, { inBackground = false }: LineOptions = {}): Promise<void> | undefined {
    if (this.#isClosed) throw new Error('the file is closed');
    const isNext = this.#draining === undefined && this.#fits(bytes.length) && !inBackground;
    // A process that is not running a member does not need a thread for its log.
    if (this.#isEnding || (isNext && !hasSyncThread())) {
      writeFileSync(this.#descriptor, bytes);
      this.#sizeBytes += bytes.length;
      return undefined;
    }
    if (isNext) return this.#writeBounded(bytes);
    if (!inBackground && this.isBacklogged) throw new Error('writes to the file are blocked');
    return new Promise((resolve, reject) => {
      this.#waiting.push({
        bytes,
        inBackground,
        done: (error) => (error === undefined ? resolve() : reject(error)),
      });
      this.#waitingBytes += bytes.length;
      this.#draining ??= this.#drain(undefined);
    });
  }

  /** The process is about to exit: the waiting lines, and all later ones, are written on this thread. */
  end(): void {
    this.#isEnding = true;
    for (const { bytes, done } of this.#waiting.splice(0)) {
      try {
        writeFileSync(this.#descriptor, bytes);
        done(undefined);
      } catch (error) {
        done(error as Error);
      }
    }
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.end();
    if (this.#draining === undefined) closeSync(this.#descriptor);
  }

  /** Resolves when no line waits any more. */
  async settled(): Promise<void> {
    await this.#draining;
  }

  #fits(bytes: number): boolean {
    return this.#rotation === undefined || this.#sizeBytes + bytes <= this.#rotation.maxBytes;
  }

  #writeBounded(bytes: Buffer): Promise<void> | undefined {
    let isDone = false;
    const outcome = new Promise<WriteFailure | undefined>((late) => {
      isDone = writeWithin(this.#descriptor, { bytes, position: -1, sync: false }, WRITE_WAIT_MS, late);
    });
    if (isDone) {
      this.#sizeBytes += bytes.length;
      return undefined;
    }
    this.#draining = this.#drain(outcome.then((failure) => this.#ended(bytes, failure)));
    return outcome.then((failure) => failure && Promise.reject(failure));
  }

  async #drain(inFlight: Promise<void> | undefined): Promise<void> {
    if (busyFiles.add(this).size === 1) process.on('exit', endBusyFiles);
    await inFlight;
    for (let first = this.#waiting[0]; first !== undefined; first = this.#waiting[0]) {
      if (this.#sizeBytes > 0 && !this.#fits(first.bytes.length)) await this.#rotate();
      const lines = this.#takeLines();
      const bytes = Buffer.concat(lines.map((line) => line.bytes));
      const write = { bytes, position: -1, sync: false };
      // Write background lines on the sync thread. Requests wait for these lines, so they must not depend on a thread pool that
      // an application may have filled.
      const isAwaited = first.inBackground && hasSyncThread();
      const failure = await new Promise<WriteFailure | undefined>((done) =>
        isAwaited
          ? writeWithin(this.#descriptor, write, 0, done)
          : writeInPool(this.#descriptor, write, done),
      );
      await this.#ended(bytes, failure);
      this.#waitingBytes -= bytes.length;
      for (const { done } of lines) done(failure);
    }
    this.#draining = undefined;
    busyFiles.delete(this);
    if (busyFiles.size === 0) process.off('exit', endBusyFiles);
    if (this.#isClosed) close(this.#descriptor, () => {});
  }

  /** Takes as many lines as fit in both the file and one write, but at least one. */
  #takeLines(): Line[] {
    let totalBytes = 0;
    const count = this.#waiting.findIndex(({ bytes }) => {
      totalBytes += bytes.length;
      return totalBytes > MAX_THREAD_WRITE_BYTES || !this.#fits(totalBytes);
    });
    return this.#waiting.splice(0, count < 0 ? this.#waiting.length : Math.max(1, count));
  }

  async #rotate(): Promise<void> {
    const fresh = await this.#rotation?.rotate(this.#descriptor);
    if (fresh === undefined) return;
    close(this.#descriptor, () => {});
    this.#descriptor = fresh;
    this.#sizeBytes = 0;
  }

  async #ended(bytes: Buffer, failure: WriteFailure | undefined): Promise<void> {
    if (failure === undefined) this.#sizeBytes += bytes.length;
    const written = failure?.written ?? 0;
    // Truncate a partly written line, as on a full disk, so that the next line does not continue it. Only a rotated file is
    // truncated, because any other may have more writers.
    if (written === 0 || this.#rotation === undefined) return;
    await new Promise((done) =>
      fstat(this.#descriptor, (error, stats) =>
        error !== null || stats.size < written
          ? done(error)
          : ftruncate(this.#descriptor, stats.size - written, done),
      ),
    );
  }
}
