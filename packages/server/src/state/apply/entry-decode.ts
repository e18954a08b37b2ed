// Reads the payload of a normal log entry: an InternalRaftRequest, or a bare v2 Request as etcd up to 3.5 writes it.
import { FatalError } from '@quorate/base';
import { InternalRaftRequest, MAX_LOG_DEPTH, V2Request } from '@quorate/proto';

const TAG_ID = 0x08;
const TAG_METHOD = 0x12;
const V2_METHODS = ['PUT', 'POST', 'DELETE', 'QGET', 'SYNC', 'GET', 'HEAD'].map((name) =>
  Buffer.from(name, 'latin1'),
);

/** Whether the payload is a bare v2 Request. Only such a payload begins with an ID followed by a v2 method. */
export function isBareV2(data: Uint8Array): boolean {
  if (data[0] !== TAG_ID) return false;
  let at = 1;
  while (at < data.length && (data[at] as number) >= 0x80) at++;
  at++;
  if (data[at] !== TAG_METHOD) return false;
  const length = data[at + 1] as number;
  const method = data.subarray(at + 2, at + 2 + length);
  return V2_METHODS.some((name) => name.length === length && name.equals(method));
}

/** Whether a field of InternalRaftRequest has effects outside the backend: v2 requests and cluster attributes do. */
function concernsMore(field: number): boolean {
  return field === 2 || field >= 1300;
}

/**
 * Whether an entry affects only the backend, so that it need not be decoded if the backend has already applied it. Returns false
 * when in doubt.
 */
export function concernsBackendOnly(data: Uint8Array): boolean {
  if (isBareV2(data)) return false;
  for (let at = 0; at < data.length;) {
    at = readVarint(data, at);
    const field = varint >>> 3;
    const wireType = varint & 7;
    if (at < 0 || field === 0 || concernsMore(field)) return false;
    at = readVarint(data, at);
    if (at < 0 || (wireType !== 0 && wireType !== 2)) return false;
    if (wireType === 2) at += varint;
  }
  return true;
}

/** The last varint that was read. Values above 2^32 are not exact. */
let varint = 0;

/** @returns the position after the varint, or -1 if it is truncated */
function readVarint(data: Uint8Array, start: number): number {
  varint = 0;
  for (let at = start, scale = 1; at < data.length; at++, scale *= 128) {
    const byte = data[at] as number;
    varint += (byte & 0x7f) * scale;
    if (byte < 0x80) return at + 1;
  }
  return -1;
}

/** A decoded payload: exactly one of the two. */
export interface DecodedEntry {
  readonly v2: V2Request | undefined;
  readonly v3: InternalRaftRequest | undefined;
}

/** Decodes a non-empty payload. @throws FatalError if this version cannot decode it */
export function decodeEntry(data: Uint8Array, index: number): DecodedEntry {
  try {
    if (isBareV2(data)) return { v2: V2Request.decode(data), v3: undefined };
    const v3 = InternalRaftRequest.decode(data, 0, data.length, MAX_LOG_DEPTH);
    return v3.v2 === undefined ? { v2: undefined, v3 } : { v2: v3.v2, v3: undefined };
  } catch (cause) {
    throw new FatalError(`log entry ${index} cannot be decoded: ${String(cause)}`, { cause });
  }
}
