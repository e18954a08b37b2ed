/**
 * Output, written synchronously: commands are short, and process.stdout costs start-up time. If the reader closes the pipe, the
 * process exits as it would on SIGPIPE.
 */
import { writeStandardStream } from '@quorate/host';
import { ExitCode, ExitError } from './exit.ts';

const STDOUT = 1;
const STDERR = 2;
/** Exit code of a command whose reader closed the pipe (128 + SIGPIPE). */
const BROKEN_PIPE_CODE = 141;

const BATCH_BYTES = 64 * 1024;
/** UTF-8 takes at most this many bytes for a UTF-16 code unit. */
const MAX_UNIT_BYTES = 3;

/** Where commands write; replaceable in tests. */
export interface Output {
  write(data: string | Uint8Array): void;
}

class FileOutput implements Output {
  readonly #fd: number;
  #batch: Buffer | undefined;
  #batchBytes = 0;
  #isBatching = false;

  constructor(fd: number) {
    this.#fd = fd;
  }

  /** Joins what `print` writes into few system calls. All of it has been written when this returns or throws. */
  batch(print: () => void): void {
    this.#batch ??= Buffer.allocUnsafeSlow(BATCH_BYTES);
    this.#isBatching = true;
    try {
      print();
    } finally {
      this.#isBatching = false;
      this.#flush();
    }
  }

  write(data: string | Uint8Array): void {
    const isText = typeof data === 'string';
    const most = isText ? MAX_UNIT_BYTES * data.length : data.length;
    if (this.#batchBytes + most > BATCH_BYTES) this.#flush();
    const batch = this.#isBatching && most <= BATCH_BYTES ? this.#batch : undefined;
    if (batch === undefined) this.#writeNow(isText ? Buffer.from(data, 'utf8') : data);
    else if (isText) this.#batchBytes += batch.write(data, this.#batchBytes);
    else {
      batch.set(data, this.#batchBytes);
      this.#batchBytes += most;
    }
  }

  #flush(): void {
    const bytes = this.#batch?.subarray(0, this.#batchBytes);
    this.#batchBytes = 0;
    if (bytes !== undefined) this.#writeNow(bytes);
  }

  #writeNow(bytes: Uint8Array): void {
    let offset = 0;
    while (offset < bytes.length) {
      try {
        offset += writeStandardStream(this.#fd, bytes.subarray(offset));
      } catch (error) {
        const code = (error as NodeJS.ErrnoException).code;
        if (code === 'EPIPE') process.exit(BROKEN_PIPE_CODE);
        // The terminal has closed. Drop the output and let the command finish.
        if (code === 'EIO') return;
        if (code !== 'EAGAIN') {
          if (this.#fd === STDERR) return;
          throw new ExitError(ExitCode.Io, `cannot write output: ${(error as Error).message}`);
        }
        // The pipe is full, and another process has made it non-blocking. Wait briefly and retry.
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1);
      }
    }
  }
}

export const stdout: FileOutput = new FileOutput(STDOUT);
export const stderr: Output = new FileOutput(STDERR);

/** Escapes the control characters in text from members or their clients, which must not control the terminal. */
export function printable(text: string): string {
  return text.replace(/\p{C}/gu, (character) => `\\u{${character.codePointAt(0)?.toString(16)}}`);
}
