// A lease's keys as the encoded `repeated bytes keys = 5` of a LeaseTimeToLiveResponse. It is one buffer outside the heap, which
// could not hold an object for each key.
import { cursor, readLength } from '@quorate/proto';

export const TAG_KEYS = (5 << 3) | 2;

export function* keysIn(fields: Uint8Array): Generator<Uint8Array, void> {
  for (let at = 0; at < fields.length;) {
    at = readLength(fields, at + 1, fields.length) + cursor.pos;
    yield fields.subarray(cursor.pos, at);
  }
}
