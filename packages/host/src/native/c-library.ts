// Functions of the C library that Node.js does not expose. They are called through `koffi`, which is loaded on first use
// so that programs that call none (the client) need no native addon.
import { constants, fstatSync, readdirSync, statSync } from 'node:fs';
import { getSystemErrorName } from 'node:util';
import { FatalError } from '@quorate/base';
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

const STANDARD_ERROR = 2;
const O_CLOEXEC = process.platform === 'linux' ? 0x80000 : 0x1000000;
const F_GETFL = 3;
/** An unusual combination of flags, by which each thread recognizes the /dev/null descriptor that the exit handlers use. */
const DEV_NULL_FLAGS = constants.O_WRONLY | constants.O_APPEND | constants.O_NONBLOCK | constants.O_SYNC;

let koffi: Koffi | undefined;
let library: Library | undefined;
const functions = new Map<string, CFunction>();

function cLibrary(): Library {
  koffi ??= loadAddon('koffi') as Koffi;
  if (library === undefined) {
    library = koffi.load(null);
    disarmExitHandler();
  }
  return library;
}

/**
 * The exit handler of `koffi` syncs standard error and deadlocks if that fails, as on a failed disk or after it was closed.
 * The process would keep its ports and locks for ever. C runs exit handlers in reverse order, so the ones registered here
 * replace standard error by /dev/null just before, when all JavaScript has ended. They can take only one argument each.
 */
function disarmExitHandler(): void {
  const devNull =
    findDevNull() ?? cFunction('int open(const char *, int)')('/dev/null', DEV_NULL_FLAGS | O_CLOEXEC);
  if (devNull < 0) return;
  const atExit = cFunction('int __cxa_atexit(void *, intptr_t, void *)');
  const register = (name: string, descriptor: number): void => {
    if (atExit(cAddress(name), descriptor, null) !== 0) throw new Error('no memory for an exit handler');
  };
  // Register three calls of `dup`, because each takes the lowest free descriptor, and standard input and output may be closed
  // too.
  for (let stream = 0; stream <= STANDARD_ERROR; stream++) register('dup', devNull);
  register('close', STANDARD_ERROR);
}

/** Finds the descriptor that another thread opened. It stays open until the process exits, so one per worker thread would leak. */
function findDevNull(): number | undefined {
  try {
    const { rdev } = statSync('/dev/null');
    return readdirSync('/dev/fd')
      .map(Number)
      .find((descriptor) => {
        const flags = cFunction('int fcntl(int, int)')(descriptor, F_GETFL);
        return (
          flags >= 0 && (flags & DEV_NULL_FLAGS) === DEV_NULL_FLAGS && fstatSync(descriptor).rdev === rdev
        );
      });
  } catch {
    return undefined;
  }
}

/** Loads the addon before its first use. @throws FatalError */
export function loadCLibrary(): void {
  cLibrary();
}

export function isCLibraryLoaded(): boolean {
  return library !== undefined;
}

function bind(prototype: string): CFunction {
  try {
    return cLibrary().func(prototype);
  } catch (cause) {
    // `koffi` generates code for a variadic function, which a flag of Node.js can forbid.
    if (!(cause instanceof EvalError)) throw cause;
    throw new FatalError(`cannot call the C library: ${cause.message}`, { cause });
  }
}

/** The function with this C prototype, such as `int close(int)`. */
export function cFunction(prototype: string): CFunction {
  const found = functions.get(prototype) ?? bind(prototype);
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

/** Calls a function that returns a negative number if it fails. @throws Error that names the function and `errno` */
export function cCall(prototype: string, ...parameters: unknown[]): number {
  const result = cFunction(prototype)(...parameters);
  if (result < 0) throw new Error(`${/\w+(?=\()/.exec(prototype)}: ${cErrorCode()}`);
  return result;
}
