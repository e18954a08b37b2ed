// Measures keys and values by their size on the heap or in a snapshot's JSON, whichever is larger.
import { nodeOverheadBytes } from './limits.ts';

const notPlainAscii = /[^ !#-%'-;=?-[\]-~]/;

/** JSON bytes of each ASCII character. */
const asciiBytes = Uint8Array.from({ length: 0x80 }, (_, code) => {
  const char = String.fromCharCode(code);
  if ('"\\\n\r\t'.includes(char)) return 2;
  return code < 0x20 || '<>&'.includes(char) ? 6 : 1;
});

/** The cost of a string in bytes. */
export function textBytes(text: string): number {
  if (!notPlainAscii.test(text)) return text.length;
  let jsonBytes = 0;
  let allBits = 0;
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at);
    allBits |= code;
    if (code < 0x80) jsonBytes += asciiBytes[code] as number;
    else if (code === 0x2028 || code === 0x2029) jsonBytes += 6;
    else jsonBytes += code < 0x800 ? 2 : 3;
  }
  // One character beyond Latin-1 makes V8 use two bytes for all of them.
  return allBits > 0xff ? Math.max(jsonBytes, 2 * text.length) : jsonBytes;
}

/** The cost of a node in a directory of the given cost: a fixed overhead, its full path twice, and its value. */
export function nodeBytes(parentBytes: number | undefined, name: string, value: string): number {
  return parentBytes === undefined
    ? nodeOverheadBytes
    : parentBytes + 2 * (1 + textBytes(name)) + textBytes(value);
}

/** A copy. V8 implements a substring as a view, which would keep the whole request in memory. */
export function ownText(text: string): string {
  return ` ${text}`.slice(1);
}
