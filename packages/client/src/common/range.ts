/** Keys, prefixes and range ends. */
import { isBytes, wrongType } from '@quorate/proto';

/** A key or value: text is taken as UTF-8. */
export type Bytes = Uint8Array | string;

/** The bytes of a key or value. Throws a TypeError for any other type. */
export function toBytes(value: Bytes): Uint8Array {
  return bytesOf('value', value);
}

/** Like `toBytes`, with the argument's name for the error message. */
export function bytesOf(name: string, value: Bytes): Uint8Array {
  if (!isBytes(value)) throw wrongType(name, 'a string or Uint8Array', value);
  return typeof value === 'string' ? Buffer.from(value, 'utf8') : value;
}

/** A key or name as messages show it. */
export function quoted(key: Bytes): string {
  return JSON.stringify(Buffer.from(key).toString());
}

/** Range end that means "every key from the first on"; as a key, the first key there can be. */
export const ZERO_KEY: Uint8Array = Buffer.from([0]);

/** The first key after all keys that begin with the prefix; ZERO_KEY if there is none. */
export function prefixEnd(prefix: Bytes): Uint8Array {
  const end = Buffer.from(bytesOf('prefix', prefix));
  for (let i = end.length - 1; i >= 0; i--) {
    const byte = end[i] as number;
    if (byte < 0xff) {
      end[i] = byte + 1;
      return end.subarray(0, i + 1);
    }
  }
  return ZERO_KEY;
}

/** Key and range end of all keys that begin with the prefix; the empty prefix covers every key. */
export function prefixRange(prefix: Bytes): { key: Uint8Array; rangeEnd: Uint8Array } {
  const key = bytesOf('prefix', prefix);
  return key.length === 0 ? { key: ZERO_KEY, rangeEnd: ZERO_KEY } : { key, rangeEnd: prefixEnd(key) };
}

/** Key and range end of all keys not below the one given. */
export function fromKeyRange(first: Bytes): { key: Uint8Array; rangeEnd: Uint8Array } {
  const key = bytesOf('key', first);
  return { key: key.length === 0 ? ZERO_KEY : key, rangeEnd: ZERO_KEY };
}
