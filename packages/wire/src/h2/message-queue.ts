// Adds messages to a stream's send queue, with their gRPC prefix.

import { PREFIX_BYTES } from '../grpc/packed-messages.ts';
import { KEPT_PART_BYTES } from '../limits.ts';
import type { MessageBytes } from '../types.ts';
import type { Http2Stream } from './stream.ts';

/** What precedes the bytes: nothing, or a gRPC prefix with this compressed flag. */
export const Prefix = { none: -1, plain: 0, compressed: 1 } as const;

export function messageLength(message: MessageBytes): number {
  if (message instanceof Uint8Array) return message.length;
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
  if (size >= KEPT_PART_BYTES && !(message instanceof Uint8Array)) {
    enqueueParts(stream.queue, prefix, message, size);
    return;
  }
  const copy = Buffer.allocUnsafe(total);
  let at = 0;
  if (prefix !== Prefix.none) {
    copy[0] = prefix;
    copy.writeUInt32BE(size, 1);
    at = PREFIX_BYTES;
  }
  if (message instanceof Uint8Array) {
    copy.set(message, at);
  } else {
    for (const part of message) {
      copy.set(part, at);
      at += part.length;
    }
  }
  stream.queue.push(copy);
}

/** The unsent bytes of the first gRPC message in the queue. Its prefix is always at the start of a part. */
export function firstMessageBytes({ queue, partialMessageBytes }: Http2Stream): number {
  return partialMessageBytes > 0
    ? partialMessageBytes
    : PREFIX_BYTES + ((queue as Buffer[])[0] as Buffer).readUInt32BE(1);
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
