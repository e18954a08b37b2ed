// Address space for the memory map of the store. LMDB doubles a full map by itself, but crashes if the system refuses
// the mapping, so a limit (`ulimit -v`, systemd's LimitAS) is checked beforehand.
import { readFileSync } from 'node:fs';
import { FatalError } from '@quorate/base';
import { realPath } from '@quorate/host';
import { mapHeadroomBytes } from './limits.ts';

/** Under a limit, a map takes at most this part of what is left: heaps, threads and a second store need the rest. */
const SHARE_OF_FREE_SPACE = 1 / 16;
const MIB = 2 ** 20;

function readProc(name: string): string {
  try {
    return readFileSync(`/proc/self/${name}`, 'utf8');
  } catch {
    return ''; // Not Linux: no limit is known.
  }
}

/** Address space that this process may still map; Infinity without a limit. */
function freeAddressBytes(): number {
  const limit = /^Max address space\s+(\d+)/m.exec(readProc('limits'))?.[1];
  if (limit === undefined) return Number.POSITIVE_INFINITY;
  return Number(limit) - 1024 * Number(/^VmSize:\s+(\d+)/m.exec(readProc('status'))?.[1] ?? 0);
}

/** @throws FatalError when a map of that size does not fit under the limit */
export function checkAddressSpace(file: string, mapBytes: number): void {
  const freeBytes = freeAddressBytes();
  if (mapBytes <= freeBytes) return;
  throw new FatalError(
    `cannot map ${file}: it needs ${Math.ceil(mapBytes / MIB)} MiB of address space, and the limit of this process ` +
      `leaves ${Math.floor(freeBytes / MIB)} MiB. Raise the limit (ulimit -v, LimitAS)`,
  );
}

/** Twice the file and at least `preferredBytes`, or less under a limit. @throws FatalError */
export function initialMapBytes(file: string, fileBytes: number, preferredBytes: number): number {
  const freeBytes = freeAddressBytes();
  const allowed = Math.max(fileBytes + mapHeadroomBytes, freeBytes * SHARE_OF_FREE_SPACE);
  const mapBytes = Math.ceil(Math.min(allowed, Math.max(preferredBytes, 2 * fileBytes)) / MIB) * MIB;
  // Threads share the map of a file that is open already.
  const isMapped = (): boolean => fileBytes > 0 && readProc('maps').includes(`${realPath(file)}\n`);
  if (mapBytes > freeBytes && !isMapped()) checkAddressSpace(file, mapBytes);
  return mapBytes;
}
