// The wire format of Protocol Buffers, one level at a time.
import type { Bytes } from '../bytes.ts';
import { MAX_FIELDS } from './limits.ts';

export interface WireField {
  readonly number: number;
  /**
   * An integer, or the bytes of a length-delimited field. Fixed-width fields, which no known Kubernetes kind has, are integers
   * too.
   */
  readonly value: bigint | Bytes;
}

const [VARINT, FIXED_64, DELIMITED, FIXED_32] = [0n, 1n, 2n, 5n];
const MAX_FIELD_NUMBER = 2 ** 29 - 1;

/** Undefined unless the bytes are a message. It stops once there are more than `MAX_FIELDS` fields. */
export function readFields(bytes: Bytes): WireField[] | undefined {
  let at = 0;
  const varint = (): bigint | undefined => {
    for (let value = 0n, shift = 0n; at < bytes.length && shift < 70n; shift += 7n) {
      const byte = bytes.charCodeAt(at++);
      value |= BigInt(byte & 0x7f) << shift;
      if (byte < 0x80) return BigInt.asIntN(64, value);
    }
    return undefined;
  };
  const take = (length: bigint | undefined): Bytes | undefined => {
    if (length === undefined || length < 0 || length > bytes.length - at) return undefined;
    at += Number(length);
    return bytes.slice(at - Number(length), at);
  };
  const read = (wireType: bigint): bigint | Bytes | undefined => {
    if (wireType === VARINT) return varint();
    if (wireType === DELIMITED) return take(varint());
    if (wireType !== FIXED_64 && wireType !== FIXED_32) return undefined;
    return take(wireType === FIXED_64 ? 8n : 4n)
      ?.split('')
      .reduceRight((sum, byte) => (sum << 8n) | BigInt(byte.charCodeAt(0)), 0n);
  };
  const fields: WireField[] = [];
  while (at < bytes.length && fields.length <= MAX_FIELDS) {
    const tag = varint() ?? 0n;
    const [number, value] = [Number(tag >> 3n), read(tag & 7n)];
    if (value === undefined || number < 1 || number > MAX_FIELD_NUMBER) return undefined;
    fields.push({ number, value });
  }
  return fields;
}

/** Empty if the field is absent. */
export function bytesAt(fields: readonly WireField[] | undefined, wanted: number): Bytes {
  const value = fields?.findLast(({ number }) => number === wanted)?.value;
  return typeof value === 'string' ? value : '';
}

/** Zero if the field is absent. */
export function integerAt(fields: readonly WireField[], wanted: number): bigint {
  const value = fields.findLast(({ number }) => number === wanted)?.value;
  return typeof value === 'bigint' ? value : 0n;
}
