import assert from 'node:assert/strict';
import { test } from 'node:test';
import { packedMessages } from '../grpc/packed-messages.ts';
import { KEPT_PART_BYTES } from '../limits.ts';
import { enqueue, firstMessageBytes, Prefix } from './message-queue.ts';
import type { Http2Stream } from './stream.ts';

test('small messages share buffers, and never write into a part that is queued by reference', () => {
  const stream = { queuedBytes: 0, queueSpareBytes: 0, partialMessageBytes: 0 } as Http2Stream;
  const borrowed = Buffer.alloc(2 * KEPT_PART_BYTES, 7);
  const messages = Array.from({ length: 5000 }, (_, at) =>
    at === 100 ? borrowed.subarray(0, KEPT_PART_BYTES) : Buffer.alloc(at % 90, at),
  );
  for (const message of messages)
    enqueue(stream, Prefix.plain, [message], message.length, message.length + 5);
  assert.ok(stream.queue!.length < 10, `${stream.queue!.length} parts`);
  assert.deepEqual([...packedMessages(Buffer.concat(stream.queue!))], messages);
  assert.ok(borrowed.every((byte) => byte === 7));
  stream.queueOffset = 5 + 6;
  assert.equal(firstMessageBytes(stream), 7);
});
