// The checksum that follows a store's pages in a transfer.
import { crc32 } from 'node:zlib';
import { crcAddonFor } from '@quorate/host';

/** Continues the CRC-32 `sum` over `bytes`. The addon is several times faster than zlib. */
export function transferChecksum(bytes: Uint8Array, sum: number): number {
  // The last piece may hold no pages. zlib resets the sum if it is given a buffer without memory.
  if (bytes.length === 0) return sum;
  return (crcAddonFor(bytes.length)?.crc32 ?? crc32)(bytes, sum);
}
