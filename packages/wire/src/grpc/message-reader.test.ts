import assert from 'node:assert/strict';
import { test } from 'node:test';
import { GrpcCode } from '@quorate/base';
import { type MessageError, MessageReader } from './message-reader.ts';

test('a message may arrive in small frames, but a long one not in tiny frames', () => {
  let messages = 0;
  const owner = { onReaderMessage: () => messages++, consumed() {}, onHeld() {} };
  const reader = new MessageReader(owner, 8 << 20, '');
  const send = (size: number, frameBytes: number): MessageError | undefined => {
    const bytes = Buffer.alloc(5 + size);
    bytes.writeUInt32BE(size, 1);
    let error: MessageError | undefined;
    for (let at = 0; at < bytes.length && error === undefined; at += frameBytes)
      error = reader.push(bytes, at, Math.min(at + frameBytes, bytes.length));
    return error;
  };
  assert.deepEqual([send(10_000, 1), send(10_000, 1), send(8 << 20, 256)], [undefined, undefined, undefined]);
  assert.equal(send(20_000, 1)?.code, GrpcCode.ResourceExhausted);
  assert.equal(messages, 3);
});
