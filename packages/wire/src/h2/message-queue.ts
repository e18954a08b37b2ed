// Adds messages to a stream's send queue, with their gRPC prefix.

import { PREFIX_BYTES } from '../grpc/packed-messages.ts';
import { KEPT_PART_BYTES, SHARED_PART_BYTES } from '../limits.ts';
import type { MessageBytes } from '../types.ts';
import type { Http2Stream } from './stream.ts';

/** What precedes the bytes: nothing, or a gRPC prefix with this compressed flag. */
export const Prefix = { none: -1, plain: 0, compressed: 1 } as const;

export function messageLength(message: MessageBytes): number {
  if (ArrayBuffer.isView(message)) return message.length;
  let total = 0;
  for (let i = 0; i < message.length; i++) total += (message[i] as Uint8Array).length;
  return total;
}

/** Queues a message. Large parts are queued by reference; the rest is copied, so the caller may reuse it. */
export function enqueue(
  stream: Http2Stream,
  prefix: number,
  message: MessageBytes,
  size: number,
  total: number,
): void {
  stream.queuedBytes += total;
  stream.queue ??= [];
  if (size >= KEPT_PART_BYTES && !ArrayBuffer.isView(message)) {
    enqueueParts(stream.queue, prefix, message, size);
    stream.queueSpareBytes = 0;
    return;
  }
  const copy = extend(stream, stream.queue, total);
  let at = copy.length - total;
  if (prefix !== Prefix.none) {
    copy[at] = prefix;
    copy.writeUInt32BE(size, at + 1);
    at += PREFIX_BYTES;
  }
  if (ArrayBuffer.isView(message)) {
    copy.set(message, at);
  } else {
    for (const part of message) {
      copy.set(part, at);
      at += part.length;
    }
  }
}

/**
 * Extends the queue by `bytes` and returns its last part, which ends with the new space. Small messages share a part, because a
 * separate Buffer for each would use several times their size on the heap.
 */
function extend(stream: Http2Stream, queue: Uint8Array[], bytes: number): Buffer {
  const last = queue.at(-1);
  if (last === undefined || bytes >= KEPT_PART_BYTES || last.length + bytes > SHARED_PART_BYTES) {
    const part = Buffer.allocUnsafe(bytes);
    stream.queueSpareBytes = 0;
    queue.push(part);
    return part;
  }
  const length = last.length + bytes;
  let memory = last;
  if (stream.queueSpareBytes < bytes) {
    memory = Buffer.allocUnsafe(Math.min(4 * length, SHARED_PART_BYTES));
    memory.set(last);
    stream.queueSpareBytes = memory.length - last.length;
  }
  stream.queueSpareBytes -= bytes;
  const part = Buffer.from(memory.buffer, memory.byteOffset, length);
  queue[queue.length - 1] = part;
  return part;
}

/** The unsent bytes of the first gRPC message in the queue. Its prefix never spans two parts. */
export function firstMessageBytes({ queue, queueOffset, partialMessageBytes }: Http2Stream): number {
  return partialMessageBytes > 0
    ? partialMessageBytes
    : PREFIX_BYTES + ((queue as Buffer[])[0] as Buffer).readUInt32BE(queueOffset + 1);
}

/** Queues large parts by reference, because copying many megabytes at once would block the event loop. */
function enqueueParts(queue: Uint8Array[], prefix: number, parts: readonly Uint8Array[], size: number): void {
  let small: Uint8Array[] = [];
  if (prefix !== Prefix.none) {
    const head = Buffer.allocUnsafe(PREFIX_BYTES);
    head[0] = prefix;
    head.writeUInt32BE(size, 1);
    small.push(head);
  }
  for (const part of parts) {
    if (part.length < KEPT_PART_BYTES) {
      // An empty part would stay at the head of the queue, where `firstMessageBytes` expects a prefix.
      if (part.length > 0) small.push(part);
      continue;
    }
    if (small.length > 0) queue.push(Buffer.concat(small));
    small = [];
    queue.push(part);
  }
  if (small.length > 0) queue.push(Buffer.concat(small));
}
