// CRC-32 (IEEE polynomial), for long inputs. The addon computes it twice as fast as CRC-32C, and several times faster than zlib.
import { hostProcess } from '../runtime/host-process.ts';
import { crcAddonFor } from './crc32c.ts';

let zlib: typeof import('node:zlib') | undefined;

/** Most commands never need it, so they do not load it. */
function loadZlib(): typeof import('node:zlib') {
  zlib ??= hostProcess().getBuiltinModule('node:zlib');
  return zlib;
}

/** CRC-32 of `bytes[start, end)`, continuing from `initial`. @returns an unsigned 32-bit number */
export function crc32(bytes: Uint8Array, initial = 0, start = 0, end = bytes.length): number {
  // zlib resets the sum if it is given a buffer without memory.
  if (start === end) return initial;
  const sum = (crcAddonFor(end - start) ?? loadZlib()).crc32;
  return sum(new Uint8Array(bytes.buffer, bytes.byteOffset + start, end - start), initial);
}
