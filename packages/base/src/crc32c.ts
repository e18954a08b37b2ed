// CRC-32C (Castagnoli polynomial, reflected 0x82f63b78), slicing by eight. Long inputs go to the processor's CRC
// instruction through `@node-rs/crc32`, where that is installed.
import { createRequire } from 'node:module';

type NativeCrc = (bytes: Uint8Array, initial: number) => number;

/** Below this, calling the addon costs more than it saves. */
const NATIVE_FROM_BYTES = 512;
/** Loading the addon takes as long as the tables take for several MB, so it waits until this much has come. */
const LOAD_AFTER_BYTES = 2 ** 20;

let native: NativeCrc | undefined;
let bytesUntilLoad = LOAD_AFTER_BYTES;

function nativeFor(length: number): NativeCrc | undefined {
  if (bytesUntilLoad <= 0) return native;
  bytesUntilLoad -= length;
  if (bytesUntilLoad > 0) return undefined;
  try {
    native = (createRequire(import.meta.url)('@node-rs/crc32') as { crc32c: NativeCrc }).crc32c;
  } catch {
    // There is no build for this platform; the tables give the same result.
  }
  return native;
}

const TABLES: readonly Int32Array[] = (() => {
  const first = new Int32Array(256);
  for (let byte = 0; byte < 256; byte++) {
    let crc = byte;
    for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? (crc >>> 1) ^ 0x82f63b78 : crc >>> 1;
    first[byte] = crc;
  }
  const tables = [first];
  for (let k = 1; k < 8; k++) {
    const before = tables[k - 1] as Int32Array;
    const table = new Int32Array(256);
    for (let byte = 0; byte < 256; byte++) {
      const crc = before[byte] as number;
      table[byte] = (crc >>> 8) ^ (first[crc & 0xff] as number);
    }
    tables.push(table);
  }
  return tables;
})();

const [T0, T1, T2, T3, T4, T5, T6, T7] = TABLES as [
  Int32Array,
  Int32Array,
  Int32Array,
  Int32Array,
  Int32Array,
  Int32Array,
  Int32Array,
  Int32Array,
];

/**
 * CRC-32C of `bytes[start, end)`, continuing from `initial` (the CRC of what came before; 0 at the start).
 * @returns an unsigned 32-bit number
 */
export function crc32c(bytes: Uint8Array, initial = 0, start = 0, end = bytes.length): number {
  const fast = end - start >= NATIVE_FROM_BYTES ? nativeFor(end - start) : undefined;
  if (fast !== undefined)
    return fast(new Uint8Array(bytes.buffer, bytes.byteOffset + start, end - start), initial >>> 0);
  let crc = ~initial;
  let at = start;
  for (const last = end - 8; at <= last; at += 8) {
    crc ^=
      (bytes[at] as number) |
      ((bytes[at + 1] as number) << 8) |
      ((bytes[at + 2] as number) << 16) |
      ((bytes[at + 3] as number) << 24);
    crc =
      (T7[crc & 0xff] as number) ^
      (T6[(crc >>> 8) & 0xff] as number) ^
      (T5[(crc >>> 16) & 0xff] as number) ^
      (T4[crc >>> 24] as number) ^
      (T3[bytes[at + 4] as number] as number) ^
      (T2[bytes[at + 5] as number] as number) ^
      (T1[bytes[at + 6] as number] as number) ^
      (T0[bytes[at + 7] as number] as number);
  }
  for (; at < end; at++) crc = (crc >>> 8) ^ (T0[(crc ^ (bytes[at] as number)) & 0xff] as number);
  return ~crc >>> 0;
}
