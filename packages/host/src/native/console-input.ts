// Plain reads of a Windows console return text in its code page, and Node.js's terminal streams cannot be read synchronously.
import { readSync } from 'node:fs';
import { StringDecoder } from 'node:string_decoder';
import { isatty } from 'node:tty';
import { loadAddon } from './addon.ts';

interface Koffi {
  load(path: string): { func(prototype: string): (...parameters: unknown[]) => number };
}

const STD_INPUT_HANDLE = -10;
const CTRL_Z = '\x1a';

let decoder: StringDecoder | undefined;
let unread = Buffer.alloc(0);

function readConsole(): string {
  const kernel = (loadAddon('koffi') as Koffi).load('kernel32.dll');
  const handle = kernel.func('intptr_t GetStdHandle(int)')(STD_INPUT_HANDLE);
  const read = kernel.func('int ReadConsoleW(intptr_t, void *, uint32_t, void *, void *)');
  const [units, count] = [Buffer.alloc(8192), Buffer.alloc(4)];
  if (read(handle, units, units.length / 2, count, null) === 0) throw new Error('ReadConsoleW failed');
  decoder ??= new StringDecoder('utf16le');
  const text = decoder.write(units.subarray(0, 2 * count.readUInt32LE()));
  return text.startsWith(CTRL_Z) ? '' : text;
}

/** `readSync` for standard input, which returns what is typed as UTF-8. @returns the number of bytes, or 0 at the end */
export function readStandardInput(into: Buffer): number {
  if (process.platform !== 'win32' || !isatty(0)) return readSync(0, into);
  if (unread.length === 0) unread = Buffer.from(readConsole());
  const count = unread.copy(into);
  unread = unread.subarray(count);
  return count;
}
