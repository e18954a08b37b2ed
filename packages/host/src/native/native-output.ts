// Collects what native libraries print to C's `stderr`, by giving that stream a large buffer and emptying it from JavaScript.
// Unlike a pipe in place of the descriptor, this preserves the final output of a crash, because Node.js and V8 flush the stream.
import { constants } from 'node:os';
import { cAddress, cCall, cFunction, isCLibraryLoaded } from './c-library.ts';

/** The size of the buffer for `stderr`. The C library writes out any output beyond it. Pages that stay unused take no memory. */
const BUFFER_BYTES = 1024 * 1024;
const FULLY_BUFFERED = 0;
const LINE_BUFFERED = 1;

function readMemory(address: unknown, lengthBytes: number): Buffer {
  const bytes = Buffer.alloc(lengthBytes);
  cFunction('void memcpy(void *, void *, size_t)')(bytes, address, lengthBytes);
  return bytes;
}

/**
 * A failed assertion prints its message and calls `abort`, which does not flush. No JavaScript can run then, so the signal's handler
 * is `quick_exit`, whose own handlers flush and abort again. That also ends pid 1, which ignores an unhandled SIGABRT.
 * @returns false unless the C library is glibc
 */
function flushOnAbort(): boolean {
  try {
    // They run in reverse order, with a null argument.
    for (const name of ['abort', 'fflush'])
      cCall('int __cxa_at_quick_exit(void *, void *)', cAddress(name), null);
    // Unlike `signal`, this restores the default action when the handler starts.
    cCall('intptr_t sysv_signal(int, void *)', constants.signals.SIGABRT, cAddress('quick_exit'));
    return true;
  } catch {
    return false;
  }
}

/**
 * For a command, before it starts threads. With musl, it only keeps unfinished lines from being written.
 * @returns a function that takes the text printed since its last call; undefined where nothing is collected
 */
export function collectNativeOutput(): (() => string) | undefined {
  if (process.platform !== 'linux' || !['x64', 'arm64'].includes(process.arch) || !isCLibraryLoaded())
    return undefined;
  const stream = readMemory(cAddress('stderr'), 8).readBigUInt64LE();
  const buffer = cFunction('void *malloc(size_t)')(BUFFER_BYTES);
  const mode = buffer && flushOnAbort() ? FULLY_BUFFERED : LINE_BUFFERED;
  const status = cFunction('int setvbuf(uintptr_t, void *, int, size_t)')(stream, buffer, mode, BUFFER_BYTES);
  if (status !== 0 || mode === LINE_BUFFERED) return undefined;
  const pendingBytes = (): number => cFunction('size_t __fpending(uintptr_t)')(stream);
  return () => {
    if (pendingBytes() === 0 || cFunction('int ftrylockfile(uintptr_t)')(stream) !== 0) return '';
    const text = readMemory(buffer, pendingBytes()).toString();
    cFunction('void __fpurge(uintptr_t)')(stream);
    cFunction('void funlockfile(uintptr_t)')(stream);
    return text;
  };
}
