// Makes file mappings private. Writing to a shared mapping writes to the file system, and blocks while that is frozen.
import { closeSync, openSync } from 'node:fs';
import { FatalError } from '@quorate/base';
import { realPath } from '../disk/real-path.ts';
import { readKernelFile } from '../system/kernel-files.ts';
import { cErrorCode, cFunction } from './c-library.ts';

const PROT_READ_WRITE = 0x3;
const MAP_PRIVATE_FIXED = 0x12;

/**
 * Atomically replaces this process's shared mapping of a file by a copy-on-write one. Its threads go on sharing the memory, but
 * other processes no longer see their changes, and its POSIX locks on the file end. Does nothing without Linux's /proc.
 * If the kernel refuses, this warns and leaves the shared mapping.
 * @throws FatalError if the refusal has removed that mapping. Nothing may use it then.
 */
export function makeMappingPrivate(path: string): void {
  if (process.platform !== 'linux') return;
  for (const { start, end } of sharedMappings(path)) {
    const mmap = cFunction('intptr_t mmap(uintptr_t, size_t, int, int, int, long)');
    const descriptor = openSync(path, 'r');
    const address = mmap(start, end - start, PROT_READ_WRITE, MAP_PRIVATE_FIXED, descriptor, 0);
    const failure = BigInt(address) === start ? undefined : `cannot map ${path} privately: ${cErrorCode()}`;
    closeSync(descriptor);
    if (failure === undefined) continue;
    if (!sharedMappings(path).some((one) => one.start === start)) throw new FatalError(failure);
    process.emitWarning(`${failure}; reads will block while its file system is frozen`);
  }
}

function sharedMappings(path: string): { start: bigint; end: bigint }[] {
  const suffix = ` ${realPath(path)}`;
  return readKernelFile('/proc/self/maps')
    .split('\n')
    .flatMap((line) => {
      const range = line.endsWith(suffix) ? /^(\w+)-(\w+) rw-s 0+ /.exec(line) : null;
      return range === null ? [] : [{ start: BigInt(`0x${range[1]}`), end: BigInt(`0x${range[2]}`) }];
    });
}
