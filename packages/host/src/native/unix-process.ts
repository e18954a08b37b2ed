// What init systems, containers and monitors expect of a command's process. Only the commands use this, not the libraries.
import { closeSync, writeFileSync } from 'node:fs';
import { constants } from 'node:os';
import { isatty } from 'node:tty';
import { singleFile } from '../runtime/single-file.ts';
import { limitParkingWait, markAsCommand } from '../threads/thread-parking.ts';
import { cAddress, cCall, cErrorCode, cFunction, isCLibraryLoaded } from './c-library.ts';

/** Makes `ps`, `pgrep` and `pidof` show the command's name instead of `node`. This overwrites /proc/self/cmdline. */
export function nameProcess(name: string): void {
  markAsCommand();
  // On Windows the title is that of the console window.
  if (process.platform === 'win32') return;
  process.title = [name, ...process.argv.slice(2)].join(' ');
  if (process.platform !== 'linux') return;
  try {
    // Set the short name again, because setting the title has changed it to the title's first 15 bytes.
    writeFileSync('/proc/self/comm', name);
  } catch {
    // Without a writable /proc, the command line still starts with the name.
  }
}

/**
 * Lets a command outlive its terminal under nohup. Node.js resets the ignored SIGHUP that nohup passes on. nohup also redirects
 * all output away from the terminal, so that is taken as the sign to survive a hangup.
 */
export function ignoreHangupUnderNohup(): void {
  if (!isatty(1) && !isatty(2)) process.on('SIGHUP', () => {});
}

const TERMINATING_SIGNALS = ['SIGHUP', 'SIGINT', 'SIGQUIT', 'SIGTERM'] as const;

/**
 * The kernel drops the signals that pid 1 does not handle. This makes those without a listener end the process, with
 * the signal's number as the exit code. The handler is C's `_exit`, because a listener would not run while a command
 * blocks on standard input or on a child process.
 */
export function exitOnSignalsAsPid1(): void {
  if (process.pid !== 1) return;
  const install = (event: string | symbol): void => {
    const signal = TERMINATING_SIGNALS.find((name) => name === event);
    if (signal === undefined || process.listenerCount(signal) > 0) return;
    cCall('intptr_t signal(int, void *)', constants.signals[signal], cAddress('_exit'));
  };
  TERMINATING_SIGNALS.forEach(install);
  // Install the handler again when the last listener is removed, because Node.js then restores the default action.
  process.on('removeListener', install);
}

/**
 * Like `process.exit`, but skips C's exit handlers after a failure. The handler of `koffi` syncs standard output, which never
 * returns on a hung disk, so a member would keep its ports. The handlers are also skipped during a DNS lookup, because libuv's
 * handler would wait for it.
 */
export function exitProcess(code: number): never {
  const isResolving = process.getActiveResourcesInfo?.().includes('GetAddrInfoReqWrap');
  if (process.platform !== 'win32' && (isResolving || (code !== 0 && isCLibraryLoaded()))) {
    try {
      const exitNow = cFunction('void _exit(int)');
      limitParkingWait();
      process.once('exit', () => exitNow(code));
    } catch {
      // Without the addon, the exit is only slower.
    }
  }
  process.exit(code);
}

/**
 * Runs this command again in the same process, with more Node.js flags. Like a crash, this skips all cleanup. Only the
 * standard streams stay open. Not on Windows. @throws Error, and otherwise never returns
 */
export function restartProcess(nodeFlags: readonly string[]): never {
  // Replace each standard stream with a duplicate, to clear the close-on-exec flag that Node.js has set.
  for (const stream of [0, 1, 2]) {
    const copy = cCall('int dup(int)', stream);
    cCall('int dup2(int, int)', copy, stream);
    closeSync(copy);
  }
  const isSingleFile = singleFile() !== undefined;
  // Pass the flags in NODE_OPTIONS, because a single-file executable hands all of its arguments to the program and none to
  // Node.js.
  if (isSingleFile)
    process.env['NODE_OPTIONS'] = [process.env['NODE_OPTIONS'], ...nodeFlags].join(' ').trim();
  const nodeArgs = isSingleFile ? [] : [...process.execArgv, ...nodeFlags, ...process.argv.slice(1, 2)];
  const args = [process.execPath, ...nodeArgs, ...process.argv.slice(2), null];
  cFunction('int execv(const char *, const char **)')(process.execPath, args);
  throw new Error(`execv ${process.execPath}: ${cErrorCode()}`);
}

/** @returns whether the call returned 1, which for the allocator's functions means that it had an effect */
function callGlibc(prototype: string, ...parameters: number[]): boolean {
  // Do nothing unless the addon is already loaded. Loading it now could block on a hung disk, or fail after an upgrade has
  // replaced it.
  if (process.platform !== 'linux' || !isCLibraryLoaded()) return false;
  try {
    return cFunction(prototype)(...parameters) === 1;
  } catch {
    // musl lacks these functions, and returns memory by itself.
    return false;
  }
}

/** Returns the C allocator's free memory to the system. Does nothing unless the C library is glibc. */
export function releaseFreeMemory(): void {
  callGlibc('int malloc_trim(size_t)', 0);
}

const M_TRIM_THRESHOLD = -1;
const M_MMAP_THRESHOLD = -3;

export interface AllocatorThresholds {
  /** The free memory that may stay at the end of each thread's arena, where `releaseFreeMemory` does not reach. */
  readonly trimBytes: number;
  /** An allocation of this size gets a mapping of its own. */
  readonly mmapBytes: number;
}

/** Sets glibc's thresholds, which it would otherwise only ever raise. Does nothing with another C library. */
export function setAllocatorThresholds({ trimBytes, mmapBytes }: AllocatorThresholds): void {
  // Setting either threshold disables the automatic adjustment of both. Set the mmap threshold first, because only it can be
  // refused.
  if (callGlibc('int mallopt(int, int)', M_MMAP_THRESHOLD, mmapBytes))
    callGlibc('int mallopt(int, int)', M_TRIM_THRESHOLD, trimBytes);
}

const AF_UNIX = 1;
const SOCK_DGRAM = 2;
const MAX_SOCKET_PATH_BYTES = 108;

/** Sends one datagram to a Unix socket on Linux. A leading `@` names an abstract socket. @throws Error */
export function sendUnixDatagram(path: string, text: string): void {
  const name = Buffer.from(path.replace(/^@/, '\0'));
  if (name.length > MAX_SOCKET_PATH_BYTES) throw new Error(`send to ${path}: ENAMETOOLONG`);
  const address = Buffer.concat([new Uint8Array(Uint16Array.of(AF_UNIX).buffer), name]);
  const message = Buffer.from(text);
  const socket = cCall('int socket(int, int, int)', AF_UNIX, SOCK_DGRAM, 0);
  try {
    const sendTo = cFunction('long sendto(int, void *, size_t, int, void *, unsigned int)');
    if (sendTo(socket, message, message.length, 0, address, address.length) < 0)
      throw new Error(`send to ${path}: ${cErrorCode()}`);
  } finally {
    closeSync(socket);
  }
}
