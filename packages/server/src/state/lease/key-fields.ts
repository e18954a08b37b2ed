// A lease's keys as the encoded `repeated bytes keys = 5` of a LeaseTimeToLiveResponse. It is one buffer outside the heap, which
// could not hold an object for each key.
import { cursor, LeaseTimeToLiveResponse, readLength, varintSize, writeVarint } from '@quorate/proto';

export const TAG_KEYS = (5 << 3) | 2;

export function keyFieldsOf(keys: readonly Uint8Array[]): Uint8Array {
  return LeaseTimeToLiveResponse.encode(LeaseTimeToLiveResponse.create({ keys: [...keys] }));
}

export function keyFieldsSize(keys: Iterable<string>): number {
  let size = 0;
  for (const { length } of keys) size += 1 + varintSize(length) + length;
  return size;
}

/** Encodes `count` latin-1 keys in byte order. `size` is their `keyFieldsSize`. */
export function sortedKeyFields(keys: Iterable<string>, count: number, size: number): Uint8Array {
  const bytes = Buffer.allocUnsafe(size);
  const starts = new Uint32Array(count + 1);
  let last = 0;
  for (const key of keys) {
    const start = starts[last]!;
    starts[++last] = start + bytes.write(key, start, 'latin1');
  }
  const order = new Uint32Array(count).map((_, at) => at);
  order.sort((a, b) => compare(bytes, starts[a]!, starts[a + 1]!, starts[b]!, starts[b + 1]!));
  const fields = Buffer.allocUnsafe(size);
  let at = 0;
  for (const key of order) {
    fields[at] = TAG_KEYS;
    at = writeVarint(fields, at + 1, starts[key + 1]! - starts[key]!);
    at += bytes.copy(fields, at, starts[key], starts[key + 1]);
  }
  return fields;
}

/** For keys of usual lengths, `Buffer.compare` costs more to call than this takes. */
function compare(bytes: Uint8Array, a: number, endA: number, b: number, endB: number): number {
  const length = Math.min(endA - a, endB - b);
  for (let at = 0; at < length; at++)
    if (bytes[a + at] !== bytes[b + at]) return bytes[a + at]! - bytes[b + at]!;
  return endA - a - (endB - b);
}

export function* keysIn(fields: Uint8Array): Generator<Uint8Array, void> {
  for (let at = 0; at < fields.length; ) {
    at = readLength(fields, at + 1, fields.length) + cursor.pos;
    yield fields.subarray(cursor.pos, at);
  }
}
