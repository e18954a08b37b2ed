// Byte strings: order, equality, and the latin-1 string form in which keys are held and compared.

/** The empty byte string. */
export const emptyBytes: Uint8Array = new Uint8Array(0);

/** A Buffer view over the same memory. */
export function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

/** Lexicographic order of bytes: negative, zero or positive. */
export function compareBytes(a: Uint8Array, b: Uint8Array): number {
  return Buffer.compare(a, b);
}

/** Whether two byte strings hold the same bytes. */
export function equalBytes(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && Buffer.compare(a, b) === 0;
}

/** Concatenates byte strings. A single part is returned without copying. */
export function concatBytes(parts: readonly Uint8Array[]): Uint8Array {
  return parts.length === 1 ? (parts[0] as Uint8Array) : Buffer.concat(parts);
}

/** UTF-8 bytes of a string. */
export function utf8Bytes(text: string): Uint8Array {
  return Buffer.from(text, 'utf8');
}

/** Text of UTF-8 bytes; malformed sequences become U+FFFD. */
export function utf8Text(bytes: Uint8Array): string {
  return asBuffer(bytes).toString('utf8');
}

/** A key as a string with one character per byte. Such strings compare in byte order, and can be hashed natively. */
export function latin1Key(bytes: Uint8Array): string {
  return asBuffer(bytes).toString('latin1');
}

/** The bytes of a latin-1 key string. */
export function keyFromLatin1(key: string): Uint8Array {
  return Buffer.from(key, 'latin1');
}

/**
 * The smallest key that is greater than every key with this prefix. If there is none, returns `\0`, which etcd's API uses for a
 * range without an upper bound.
 */
export function prefixRangeEnd(prefix: Uint8Array): Uint8Array {
  for (let at = prefix.length - 1; at >= 0; at--) {
    if ((prefix[at] as number) < 0xff) {
      const end = Uint8Array.prototype.slice.call(prefix, 0, at + 1);
      end[at] = (end[at] as number) + 1;
      return end;
    }
  }
  return new Uint8Array(1);
}

/** An unsigned 64-bit id in hexadecimal without padding, as etcd prints ids. */
export function hex64(id: bigint): string {
  return BigInt.asUintN(64, id).toString(16);
}

/** The inverse of `hex64`; undefined for anything but 1 to 16 hexadecimal digits. */
export function parseHex64(text: unknown): bigint | undefined {
  return typeof text === 'string' && /^[0-9a-f]{1,16}$/i.test(text) ? BigInt(`0x${text}`) : undefined;
}
