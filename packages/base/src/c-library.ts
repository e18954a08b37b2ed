// Functions of the C library that Node.js does not expose. They are called through `koffi`, which is loaded on first use
// so that programs that call none (the client) need no native addon.
import { getSystemErrorName } from 'node:util';
import { loadAddon } from './addon.ts';

type CFunction = (...parameters: unknown[]) => number;

interface Library {
  func(prototype: string): CFunction;
  symbol(name: string, type: string): unknown;
}

interface Koffi {
  load(path: string | null): Library;
  errno(): number;
}

let koffi: Koffi | undefined;
let library: Library | undefined;
const functions = new Map<string, CFunction>();

function cLibrary(): Library {
  koffi ??= loadAddon('koffi') as Koffi;
  library ??= koffi.load(null);
  return library;
}

export function isCLibraryLoaded(): boolean {
  return library !== undefined;
}

/** The function with this C prototype, such as `int close(int)`. */
export function cFunction(prototype: string): CFunction {
  const found = functions.get(prototype) ?? cLibrary().func(prototype);
  functions.set(prototype, found);
  return found;
}

/** The address of a function, to pass as `void *`. */
export function cAddress(name: string): unknown {
  return cLibrary().symbol(name, 'void *');
}

/** The name of `errno` after a call has failed, such as `EAGAIN`. */
export function cErrorCode(): string {
  return getSystemErrorName(-(koffi as Koffi).errno());
}
