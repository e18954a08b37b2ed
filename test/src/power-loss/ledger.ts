// Makes a store self-checking: each commit writes the sum of all records beside its own number.
import { crc32 } from 'node:zlib';

export const metaKeys = { index: Buffer.from('consistent_index'), sum: Buffer.from('sum') };

/** A number whose sum over all records, modulo 2^32, does not depend on their order. */
export function recordSum(key: Uint8Array, value: Uint8Array): number {
  return crc32(value, crc32(key));
}

export function encodeNumber(number: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32BE(number);
  return bytes;
}
