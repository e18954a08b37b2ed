// CRC-32C (Castagnoli polynomial, reflected 0x82f63b78), slicing by sixteen. Long inputs go to the processor's CRC
// instruction through `@node-rs/crc32`, where that is installed.
import { withSmallArenas } from '@quorate/base';
import { loadLibrary } from '../runtime/libraries.ts';

type NativeCrc = (bytes: Uint8Array, initial: number) => number;

interface CrcAddon {
  readonly crc32: NativeCrc;
  readonly crc32c: NativeCrc;
}

/** Below this, calling the addon costs more than it saves. */
const NATIVE_FROM_BYTES = 512;
/** Loading the addon takes as long as checksumming several MB with the tables, so it is loaded only after this many bytes. */
const LOAD_AFTER_BYTES = 2 ** 20;

let native: CrcAddon | undefined;
let bytesUntilLoad = LOAD_AFTER_BYTES;

/** Returns the addon for checksumming `length` more bytes. Undefined until it is worth loading, or if the platform has no build. */
export function crcAddonFor(length: number): CrcAddon | undefined {
  if (bytesUntilLoad <= 0) return native;
  bytesUntilLoad -= length;
  if (bytesUntilLoad > 0) return undefined;
  try {
    native = withSmallArenas(() => loadLibrary('@node-rs/crc32') as CrcAddon);
  } catch {
    // There is no build for this platform; the tables give the same result.
  }
  return native;
}

/** Sixteen tables of 256 entries: table k holds the CRC of a byte followed by k zeros. */
const TABLE = /* @__PURE__ */ (() => {
  const table = new Int32Array(16 * 256);
  for (let byte = 0; byte < 256; byte++) {
    let crc = byte;
    for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? (crc >>> 1) ^ 0x82f63b78 : crc >>> 1;
    table[byte] = crc;
  }
  for (let at = 256; at < table.length; at++) {
    const crc = table[at - 256] as number;
    table[at] = (crc >>> 8) ^ (table[crc & 0xff] as number);
  }
  return table;
})();

/** From this length on, reading whole words is worth the cost of creating a DataView. */
const WORDS_FROM_BYTES = 64;
/**
 * The largest buffer whose DataView is cached. Callers mostly pass the same buffer, but caching a large one would retain its
 * memory.
 */
const MAX_KEPT_BYTES = 8 * 2 ** 20;
let keptBytes: Uint8Array | undefined;
let keptView: DataView = new DataView(new ArrayBuffer(0));

function viewOf(bytes: Uint8Array): DataView {
  if (bytes === keptBytes) return keptView;
  const view = new DataView(bytes.buffer, bytes.byteOffset);
  if (bytes.buffer.byteLength <= MAX_KEPT_BYTES) {
    keptBytes = bytes;
    keptView = view;
  }
  return view;
}

/** Advances the register over `[start, end)`, a multiple of sixteen bytes. */
function overBlocks(register: number, view: DataView, start: number, end: number): number {
  const table = TABLE;
  let crc = register | 0;
  for (let at = start; at < end; at += 16) {
    const a = view.getInt32(at, true) ^ crc;
    const b = view.getInt32(at + 4, true);
    const c = view.getInt32(at + 8, true);
    const d = view.getInt32(at + 12, true);
    crc =
      (table[768 + (d & 0xff)] as number) ^
      (table[512 + ((d >>> 8) & 0xff)] as number) ^
      (table[256 + ((d >>> 16) & 0xff)] as number) ^
      (table[d >>> 24] as number) ^
      (table[1792 + (c & 0xff)] as number) ^
      (table[1536 + ((c >>> 8) & 0xff)] as number) ^
      (table[1280 + ((c >>> 16) & 0xff)] as number) ^
      (table[1024 + (c >>> 24)] as number) ^
      (table[2816 + (b & 0xff)] as number) ^
      (table[2560 + ((b >>> 8) & 0xff)] as number) ^
      (table[2304 + ((b >>> 16) & 0xff)] as number) ^
      (table[2048 + (b >>> 24)] as number) ^
      (table[3840 + (a & 0xff)] as number) ^
      (table[3584 + ((a >>> 8) & 0xff)] as number) ^
      (table[3328 + ((a >>> 16) & 0xff)] as number) ^
      (table[3072 + (a >>> 24)] as number);
  }
  return crc;
}

/**
 * CRC-32C of `bytes[start, end)`, continuing from `initial` (the CRC of what came before; 0 at the start).
 * @returns an unsigned 32-bit number
 */
export function crc32c(bytes: Uint8Array, initial = 0, start = 0, end = bytes.length): number {
  const fast = end - start >= NATIVE_FROM_BYTES ? crcAddonFor(end - start)?.crc32c : undefined;
  if (fast !== undefined)
    return fast(new Uint8Array(bytes.buffer, bytes.byteOffset + start, end - start), initial >>> 0);
  let crc = ~initial;
  let at = start;
  if (end - start >= WORDS_FROM_BYTES) {
    at = end - ((end - start) % 16);
    crc = overBlocks(crc, viewOf(bytes), start, at);
  }
  const table = TABLE;
  for (; at + 4 <= end; at += 4) {
    crc =
      (table[768 + ((crc ^ (bytes[at] as number)) & 0xff)] as number) ^
      (table[512 + (((crc >>> 8) ^ (bytes[at + 1] as number)) & 0xff)] as number) ^
      (table[256 + (((crc >>> 16) ^ (bytes[at + 2] as number)) & 0xff)] as number) ^
      (table[(crc >>> 24) ^ (bytes[at + 3] as number)] as number);
  }
  for (; at < end; at++) crc = (crc >>> 8) ^ (table[(crc ^ (bytes[at] as number)) & 0xff] as number);
  return ~crc >>> 0;
}
