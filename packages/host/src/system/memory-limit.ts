// The memory that this process may use. Node.js's own figure considers only the process's own cgroup, and treats cgroup v1's soft
// limit, which is only a reservation, as a limit.
import { totalmem } from 'node:os';
import { type ReadKernelFile, readKernelFile } from './kernel-files.ts';

/** For a sandbox that hides /proc/meminfo and denies `sysinfo`. */
const ASSUMED_MEMORY_BYTES = 2 ** 30;

/** The machine's memory or the lowest limit of this process's cgroups, whichever is less. */
export function memoryLimitBytes(): number {
  const limitBytes = cgroupLimitBytes(readKernelFile) ?? process.constrainedMemory();
  const known = [totalmem(), limitBytes].filter((bytes) => bytes > 0 && bytes < Number.MAX_SAFE_INTEGER);
  return known.length > 0 ? Math.min(...known) : ASSUMED_MEMORY_BYTES;
}

/** Infinity if there is no limit, and undefined if no cgroup can be read. */
export function cgroupLimitBytes(read: ReadKernelFile): number | undefined {
  const groups = read('/proc/self/cgroup');
  const v1 = /^\d+:(?:\w+,)*memory(?:,\w+)*:(.*)$/m.exec(groups)?.[1];
  const parts = (v1 ?? /^0::(.*)$/m.exec(groups)?.[1])?.split('/') ?? [];
  // A container may have its own cgroup mounted as the root, so the longer paths need not exist.
  const limits = parts
    .map((_, at) => parts.slice(0, at + 1).join('/'))
    .flatMap((group) =>
      v1 === undefined
        ? ['max', 'high'].map((name) => read(`/sys/fs/cgroup${group}/memory.${name}`))
        : (/^hierarchical_memory_limit (\d+)/m.exec(read(`/sys/fs/cgroup/memory${group}/memory.stat`))?.[1] ??
          ''),
    )
    .filter((text) => text !== '');
  if (limits.length === 0) return undefined;
  return Math.min(...limits.map((text) => Number(text) || Number.POSITIVE_INFINITY));
}
