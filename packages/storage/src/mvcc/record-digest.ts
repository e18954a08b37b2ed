// A KeyValue's share of the store's digest. Every put computes one, so short records get a multiplicative hash over whole words,
// which is faster than a CRC from tables. Each step is reversible, so a change of any one word changes the result.
// Members compare these: a release that computes them differently must not report them under the same name.
import { tunable } from '@quorate/base';
import { crc32c } from '@quorate/host';

/** From this size on, the processor's CRC instruction is worth the cost of the call. */
const CRC_FROM_BYTES = 2048;
const MULTIPLIER = 0x9e3779b1 | 0;
/** The largest buffer whose DataView is cached. Records mostly come from one buffer, but a cached view keeps it in memory. */
let MAX_KEPT_BYTES = 8 * 2 ** 20;
tunable({ MAX_KEPT_BYTES }, (value) => (MAX_KEPT_BYTES = value));
let keptBytes: Uint8Array | undefined;
let keptView: DataView = new DataView(new ArrayBuffer(0));

/** A signed 32-bit hash of `bytes[start, end)`; 0 if that is empty. */
export function recordDigest(bytes: Uint8Array, start: number, end: number): number {
  if (end - start >= CRC_FROM_BYTES) return crc32c(bytes, 0, start, end) | 0;
  const view = viewOf(bytes);
  // Two lanes, so that the multiplications overlap.
  let even = end - start;
  let odd = 0;
  let at = start;
  for (; at + 8 <= end; at += 8) {
    even = mix(even, view.getInt32(at, true));
    odd = mix(odd, view.getInt32(at + 4, true));
  }
  for (; at < end; at++) even = mix(even, bytes[at] as number);
  return mix(mix(even, 0), odd);
}

function mix(hash: number, word: number): number {
  const product = Math.imul(hash ^ word, MULTIPLIER);
  return product ^ (product >>> 15);
}

function viewOf(bytes: Uint8Array): DataView {
  if (bytes === keptBytes) return keptView;
  const view = new DataView(bytes.buffer, bytes.byteOffset);
  if (bytes.buffer.byteLength <= MAX_KEPT_BYTES) {
    keptBytes = bytes;
    keptView = view;
  }
  return view;
}
