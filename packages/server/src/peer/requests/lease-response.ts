// The leader's LeaseInternalResponse, whose keys stay encoded on both sides.
import {
  cursor,
  LeaseTimeToLiveResponse,
  readLength,
  readTag,
  skipField,
  varintSize,
  writeVarint,
} from '@quorate/proto';
import { TAG_KEYS } from '../../state/lease/key-fields.ts';

/** Its only field: `LeaseTimeToLiveResponse = 1`. */
const TAG_RESPONSE = (1 << 3) | 2;

interface LeaseResponse {
  /** Without keys. */
  readonly response: LeaseTimeToLiveResponse;
  readonly keyFields: Uint8Array;
}

export function encodeLeaseResponse({ response, keyFields }: LeaseResponse): Uint8Array {
  const head = LeaseTimeToLiveResponse.encode(response);
  const size = head.length + keyFields.length;
  const prefix = Buffer.alloc(1 + varintSize(size), TAG_RESPONSE);
  writeVarint(prefix, 1, size);
  return Buffer.concat([prefix, head, keyFields]);
}

/** @throws DecodeError */
export function decodeLeaseResponse(bytes: Buffer): LeaseResponse | undefined {
  if (bytes[0] !== TAG_RESPONSE) return undefined;
  const end = readLength(bytes, 1, bytes.length) + cursor.pos;
  const keyFields = Buffer.allocUnsafe(end);
  let size = 0;
  const others: Uint8Array[] = [];
  for (let at = cursor.pos; at < end;) {
    const tag = readTag(bytes, at, end);
    let next = skipField(bytes, cursor.pos, end, tag);
    // Copy consecutive keys in one call, which is much cheaper than one call for each.
    while (bytes[at] === TAG_KEYS && next < end && bytes[next] === TAG_KEYS)
      next = skipField(bytes, next + 1, end, TAG_KEYS);
    if (bytes[at] === TAG_KEYS) size += bytes.copy(keyFields, size, at, next);
    else others.push(bytes.subarray(at, next));
    at = next;
  }
  return {
    response: LeaseTimeToLiveResponse.decode(Buffer.concat(others)),
    keyFields: keyFields.subarray(0, size),
  };
}
