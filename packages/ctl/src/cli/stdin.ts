/** Standard input: whole, by lines, by words, and passwords without echo. */
import { isatty } from 'node:tty';
import { encodingOf, passwordWarning, typedPassword } from '@quorate/base';
import { readStandardInput } from '@quorate/host';
import { MAX_STDIN_BYTES } from '../limits.ts';
import { badArgs } from './exit.ts';
import { stderr, stdout } from './output.ts';

const STDIN = 0;
const CHUNK_BYTES = 64 * 1024;
/** In hexadecimal. */
const UTF16_NEWLINES: Readonly<Record<string, string>> = { 'utf-16le': '0a00', 'utf-16be': '000a' };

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
    if (Buffer.from(line.slice(-2)).toString('hex') === utf16Newline) break;
    if (line.length === 2) utf16Newline = UTF16_NEWLINES[encodingOf(line)];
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

/** Asks for a secret: without echo on a terminal, a plain line otherwise. Rejects when interrupted. */
export async function askSecret(prompt: string): Promise<string> {
  const terminal = isatty(STDIN) ? process.stdin.setRawMode(true) : undefined;
  try {
    stdout.write(prompt);
    return terminal ? await editLine(terminal) : readLine().toString('utf8').replace(/\r$/, '');
  } finally {
    terminal?.setRawMode(false);
    stdout.write('\n');
  }
}

/** Node.js's line editor, without an output. It gets the keys only up to Enter, because it would drop those that are typed ahead. */
async function editLine(terminal: NodeJS.ReadStream): Promise<string> {
  const { createInterface } = await import('node:readline/promises');
  const keys = new (await import('node:stream')).PassThrough();
  const editor = createInterface({ input: keys, terminal: true }).on('SIGTSTP', () => {});
  const forward = (chunk: Buffer): void => {
    const end = chunk.findIndex((byte) => byte === 0x0a || byte === 0x0d) + 1;
    if (end === 0) return void keys.write(chunk);
    terminal.pause().unshift(chunk.subarray(end));
    // The end of its input submits the line even after Escape, when the editor ignores Enter.
    keys.end(chunk.subarray(0, end));
  };
  const hangUp = (): void => editor.close();
  terminal.on('data', forward).on('end', hangUp).resume();
  try {
    for await (const line of editor) return line;
    throw new Error('interrupted');
  } finally {
    terminal.off('data', forward).off('end', hangUp).pause();
    editor.close();
  }
}
