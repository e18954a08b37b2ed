// Encodes a RangeResponse from stored bytes: {header=1, kvs=2 …, more=3, count=4}.
import { varintSize, writeVarint } from '@quorate/proto';
import type { MessageBytes } from '@quorate/wire';
import { bytesTag, varintTag } from '../encoding/protobuf-bytes.ts';
import { rangeScratchBytes } from '../limits.ts';

const kvsTag = bytesTag(2);
const moreTag = varintTag(3);
const countTag = varintTag(4);

const scratch = Buffer.allocUnsafeSlow(rangeScratchBytes);
/** Views of the scratch buffer by length, so that the smallest responses allocate nothing. */
const scratchViews: Uint8Array[] = Array.from({ length: 1024 }, (_, length) => scratch.subarray(0, length));

/** Encodes a whole response. The result may be in a reused buffer, so it must be sent synchronously. */
export function rangeResponse(
  header: Uint8Array,
  kvs: readonly Uint8Array[],
  more: boolean,
  count: number,
): MessageBytes {
  const size = header.length + rangeBodySize(kvs) + (more ? 2 : 0) + (count > 0 ? 1 + varintSize(count) : 0);
  if (size > rangeScratchBytes) return [header, layOutKvs(kvs), rangeTail(more, count)];
  scratch.set(header, 0);
  const at = writeTail(scratch, writeKvs(scratch, header.length, kvs), more, count);
  return scratchViews[at] ?? scratch.subarray(0, at);
}

/** The `kvs` fields as one new byte string. */
export function layOutKvs(kvs: readonly Uint8Array[]): Uint8Array {
  const out = Buffer.allocUnsafe(rangeBodySize(kvs));
  writeKvs(out, 0, kvs);
  return out;
}

/** Bytes of the `kvs` fields. */
export function rangeBodySize(kvs: readonly Uint8Array[]): number {
  let size = 0;
  for (let i = 0; i < kvs.length; i++) {
    const { length } = kvs[i]!;
    size += 1 + varintSize(length) + length;
  }
  return size;
}

/** The `more` and `count` fields. */
export function rangeTail(more: boolean, count: number): Uint8Array {
  const out = Buffer.allocUnsafe(12);
  return out.subarray(0, writeTail(out, 0, more, count));
}

function writeKvs(out: Uint8Array, start: number, kvs: readonly Uint8Array[]): number {
  let at = start;
  for (let i = 0; i < kvs.length; i++) {
    const kv = kvs[i]!;
    out[at++] = kvsTag;
    at = writeVarint(out, at, kv.length);
    out.set(kv, at);
    at += kv.length;
  }
  return at;
}

function writeTail(out: Uint8Array, start: number, more: boolean, count: number): number {
  let at = start;
  if (more) {
    out[at++] = moreTag;
    out[at++] = 1;
  }
  if (count > 0) {
    out[at++] = countTag;
    at = writeVarint(out, at, count);
  }
  return at;
}
