// A Windows console reads plain writes in its code page. Node.js's terminal streams convert UTF-8 for it, and write at once.
import { writeSync } from 'node:fs';
import type { Writable } from 'node:stream';

const consoles = new Map<number, Writable | undefined>();

function consoleOf(descriptor: number): Writable | undefined {
  if (!consoles.has(descriptor)) {
    const { isatty, WriteStream } = process.getBuiltinModule('node:tty');
    // If the console has closed, the output is dropped.
    consoles.set(
      descriptor,
      isatty(descriptor) ? new WriteStream(descriptor).on('error', () => {}) : undefined,
    );
  }
  return consoles.get(descriptor);
}

/** `writeSync` for standard output or standard error. @returns the number of bytes written */
export function writeStandardStream(descriptor: number, bytes: Uint8Array): number {
  const terminal = process.platform === 'win32' ? consoleOf(descriptor) : undefined;
  if (terminal === undefined) return writeSync(descriptor, bytes);
  terminal.write(bytes);
  return bytes.length;
}
