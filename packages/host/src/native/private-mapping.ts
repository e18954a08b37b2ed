// A store into a shared file mapping is a write to the file system, and blocks while that is frozen.
import { closeSync, openSync, realpathSync } from 'node:fs';
import { readKernelFile } from '../system/kernel-files.ts';
import { cFunction } from './c-library.ts';

const PROT_READ_WRITE = 0x3;
const MAP_PRIVATE_FIXED = 0x12;

/**
 * Atomically replaces this process's shared mapping of a file by a copy-on-write one. Its threads go on sharing the memory, but
 * other processes no longer see their changes, and its POSIX locks on the file end. Does nothing without Linux's /proc.
 */
export function makeMappingPrivate(path: string): void {
  const suffix = ` ${realpathSync(path)}`;
  for (const line of readKernelFile('/proc/self/maps').split('\n')) {
    const range = line.endsWith(suffix) ? /^(\w+)-(\w+) rw-s 0+ /.exec(line) : null;
    if (range === null) continue;
    const [start, end] = [BigInt(`0x${range[1]}`), BigInt(`0x${range[2]}`)];
    const mmap = cFunction('intptr_t mmap(uintptr_t, size_t, int, int, int, long)');
    const descriptor = openSync(path, 'r');
    mmap(start, end - start, PROT_READ_WRITE, MAP_PRIVATE_FIXED, descriptor, 0);
    closeSync(descriptor);
  }
}
