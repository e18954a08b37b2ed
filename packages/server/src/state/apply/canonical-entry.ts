// Quorate up to 0.4 logged a request as its client had encoded it. Go etcd logs only its own encoding, and reads others differently:
// most releases take an explicit empty `range_end` for "all keys from this one on".
import {
  cursor,
  DecodeError,
  InternalRaftRequest,
  isCanonical,
  MAX_LOG_DEPTH,
  type MessageType,
  readLength,
  Writer,
} from '@quorate/proto';
import { logOpFields } from './internal-op.ts';

/** The request types that were logged that way, by their tag, which is the entry's first byte. */
const COPIED_REQUESTS = new Map(
  InternalRaftRequest.fields
    .filter(({ number }) => number >= logOpFields.put && number <= logOpFields.alarm)
    .map(({ number, message }) => [number * 8 + 2, message?.() as MessageType<unknown>]),
);

/** The payload of a normal entry in a form that means the same to every member; `data` itself if it has that form already. */
export function canonicalEntry(data: Uint8Array): Uint8Array {
  const tag = data[0] ?? 0;
  const type = COPIED_REQUESTS.get(tag);
  if (type === undefined) return data;
  try {
    const length = readLength(data, 1, data.length);
    const start = cursor.pos;
    const end = start + length;
    if (isCanonical(type, data, start, end)) return data;
    const writer = new Writer();
    type.encodeField(type.decode(data, start, end, MAX_LOG_DEPTH), writer, tag >>> 3);
    return Buffer.concat([writer.buffer.subarray(0, writer.position), data.subarray(end)]);
  } catch (error) {
    // Apply reports an entry that cannot be decoded.
    if (error instanceof DecodeError) return data;
    throw error;
  }
}
