/** Standard input: whole, by lines, by words, and passwords without echo. */
import { isatty } from 'node:tty';
import { passwordWarning, typedPassword } from '@quorate/base';
import { readStandardInput } from '@quorate/host';
import { MAX_STDIN_BYTES } from '../limits.ts';
import { badArgs } from './exit.ts';
import { stderr, stdout } from './output.ts';

const STDIN = 0;
const CHUNK_BYTES = 64 * 1024;
/** The UTF-16 newline for each byte order mark. Keys and values are in hexadecimal. */
const UTF16_NEWLINES: Readonly<Record<string, string>> = { fffe: '0a00', feff: '000a' };

/** Everything up to the end of input. Throws ExitError. */
export function readAllStdin(): Buffer {
  const chunks: Buffer[] = [];
  let total = 0;
  for (;;) {
    const chunk = Buffer.allocUnsafe(CHUNK_BYTES);
    const count = readBlocking(chunk);
    if (count === 0) return Buffer.concat(chunks);
    total += count;
    if (total > MAX_STDIN_BYTES) throw badArgs('standard input is too large for a value');
    chunks.push(chunk.subarray(0, count));
  }
}

/** One read that waits for data; 0 at the end of input. Throws ExitError. */
function readBlocking(chunk: Buffer): number {
  for (;;) {
    try {
      return readStandardInput(chunk);
    } catch (error) {
      const code = (error as NodeJS.ErrnoException).code;
      if (code === 'EOF') return 0;
      if (code !== 'EAGAIN') throw badArgs(`cannot read standard input: ${(error as Error).message}`);
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 5);
    }
  }
}

/** The next line without its newline. It reads byte by byte, so that the remaining input is left for the next reader. */
function readLine(): Buffer {
  const line: number[] = [];
  const byte = Buffer.alloc(1);
  while (readBlocking(byte) > 0 && byte[0] !== 0x0a) line.push(byte[0] as number);
  return Buffer.from(line);
}

/**
 * Like `readLine`, but handles UTF-16, in which the byte 0x0a may be half of another character. A UTF-16 line keeps its newline.
 */
function readLineOfText(): Buffer {
  const line: number[] = [];
  const byte = Buffer.alloc(1);
  let utf16Newline: string | undefined;
  while (readBlocking(byte) > 0 && (utf16Newline !== undefined || byte[0] !== 0x0a)) {
    if (line.push(byte[0] as number) % 2 === 1) continue;
    const unit = Buffer.from(line.slice(-2)).toString('hex');
    if (unit === utf16Newline) break;
    if (line.length === 2) utf16Newline = UTF16_NEWLINES[unit];
  }
  return Buffer.from(line);
}

/** Lines of an input stream, without their newline. */
export class LineReader {
  readonly #stream: NodeJS.ReadableStream;
  #buffer: Buffer = Buffer.alloc(0);
  #ended = false;
  #wake: (() => void) | undefined;

  constructor(stream: NodeJS.ReadableStream = process.stdin) {
    this.#stream = stream;
    stream.on('data', (chunk: Buffer) => {
      this.#buffer = Buffer.concat([this.#buffer, chunk]);
      this.#wake?.();
    });
    const end = (): void => {
      this.#ended = true;
      this.#wake?.();
    };
    stream.on('end', end);
    // A terminal that went away reads as the end of input.
    stream.on('error', end);
  }

  /** The next line; undefined at the end of input (an unfinished last line is not returned). */
  async next(): Promise<Buffer | undefined> {
    for (;;) {
      const newline = this.#buffer.indexOf(0x0a);
      if (newline !== -1) {
        const line = this.#buffer.subarray(0, newline);
        this.#buffer = this.#buffer.subarray(newline + 1);
        return line;
      }
      if (this.#ended) return undefined;
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
  }

  /** Takes what is left of an unfinished last line. */
  takeRest(): Buffer {
    const rest = this.#buffer;
    this.#buffer = Buffer.alloc(0);
    return rest;
  }

  /** Stops reading, so that the process may end. */
  close(): void {
    this.#stream.pause();
    this.#stream.removeAllListeners('data');
  }
}

/** The first word of the next line of input; empty if there is none. */
export function readWord(): string {
  return /^\s*(\S*)/.exec(readLine().toString('utf8'))?.[1] ?? '';
}

/** A new password on the next line. The spaces around it are dropped, as in etcd, because `echo` on Windows adds one. */
export function readNewPassword(): string {
  return warnIfOdd(typedPassword(readLineOfText()).trim());
}

/** Returns the password, after a warning if it is probably not the intended one. */
export function warnIfOdd(password: string): string {
  const warning = passwordWarning(typedPassword(password));
  if (warning !== undefined) stderr.write(`warning: ${warning}\n`);
  return password;
}

const CTRL_C = 3;
const CTRL_D = 4;
const BACKSPACE = 8;
const CTRL_U = 21;
const DELETE = 127;

/** Asks for a secret: without echo on a terminal, a plain line otherwise. Rejects when interrupted. */
export async function askSecret(prompt: string): Promise<string> {
  stdout.write(prompt);
  if (!isatty(STDIN)) {
    const line = readLine().toString('utf8');
    stdout.write('\n');
    return line.replace(/\r$/, '');
  }
  const input = process.stdin;
  input.setRawMode(true);
  try {
    return await readSecret(input);
  } finally {
    input.setRawMode(false);
    input.pause();
    stdout.write('\n');
  }
}

function readSecret(input: NodeJS.ReadStream): Promise<string> {
  return new Promise((resolve, reject) => {
    const typed: number[] = [];
    const finish = (then: () => void, unread: Buffer): void => {
      input.off('data', receive);
      input.off('end', ended);
      if (unread.length > 0) input.unshift(unread);
      then();
    };
    const ended = (): void => finish(() => reject(new Error('unexpected end of input')), Buffer.alloc(0));
    const receive = (chunk: Buffer): void => {
      for (let i = 0; i < chunk.length; i++) {
        const byte = chunk[i] as number;
        if (byte === 10 || byte === 13 || (byte === CTRL_D && typed.length > 0)) {
          const secret = Buffer.from(typed).toString('utf8');
          finish(() => resolve(secret), chunk.subarray(i + 1));
          return;
        }
        if (byte === CTRL_C || byte === CTRL_D) {
          finish(() => reject(new Error('interrupted')), Buffer.alloc(0));
          return;
        }
        if (byte === BACKSPACE || byte === DELETE) dropCharacter(typed);
        else if (byte === CTRL_U) typed.length = 0;
        else typed.push(byte);
      }
    };
    input.on('data', receive);
    input.on('end', ended);
    input.resume();
  });
}

/** Removes the last UTF-8 character. */
function dropCharacter(typed: number[]): void {
  let last = typed.pop();
  while (last !== undefined && (last & 0xc0) === 0x80) last = typed.pop();
}
