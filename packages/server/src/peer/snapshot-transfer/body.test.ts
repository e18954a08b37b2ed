import assert from 'node:assert/strict';
import { EventEmitter } from 'node:events';
import { mock, test } from 'node:test';
import { RaftMessage, RaftSnapshot } from '@quorate/proto';
import { MessageType } from '@quorate/raft';
import { MAX_MESSAGE_BYTES } from '../limits.ts';
import { encodeSnapshotHead, receiveSnapshot, snapshotBody } from './body.ts';

class Body extends EventEmitter {
  pause(): void {}
  resume(): void {}
}

test('a message in many chunks, such as one with a large v2 store, is concatenated once', async () => {
  const confState = { voters: [1n], learners: [], votersOutgoing: [], learnersNext: [], autoLeave: false };
  const snapshot = { data: Buffer.alloc(1 << 20, 7), metadata: { confState, index: 9, term: 2 } };
  const head = encodeSnapshotHead(RaftMessage.create({ type: MessageType.MsgSnap, snapshot }));
  const sent = Buffer.concat([head, Buffer.from('the store')]);
  const body = new Body();
  const stored: Buffer[] = [];
  const receiving = receiveSnapshot(body, () => ({
    write: (chunk) => {
      stored.push(Buffer.from(chunk));
      return true;
    },
    finish: async () => undefined,
    abandon: () => assert.fail('it has come whole'),
  }));
  const concat = mock.method(Buffer, 'concat');
  for (let at = 0; at < sent.length; at += 1000) body.emit('data', sent.subarray(at, at + 1000));
  body.emit('end');
  const copied = concat.mock.calls.reduce((sum, { result }) => sum + (result?.length ?? 0), 0);
  concat.mock.restore();
  const { message, bytes } = await receiving;
  assert.equal(message.snapshot?.data.length, 1 << 20);
  assert.equal(bytes, 9);
  assert.equal(Buffer.concat(stored).toString(), 'the store');
  assert.ok(copied <= 2 * sent.length, `${copied} bytes copied for ${sent.length}`);
});

test('a MsgSnap may exceed the message size limit, because it holds the v2 store', async () => {
  const body = new Body();
  const receiving = receiveSnapshot(body, () => ({
    write: () => true,
    finish: async () => assert.fail('the message has not come whole'),
    abandon: () => {},
  }));
  const length = Buffer.alloc(8);
  length.writeBigUInt64BE(BigInt(MAX_MESSAGE_BYTES) + 1n);
  body.emit('data', length);
  body.emit('end');
  await assert.rejects(receiving, { message: 'the message was truncated' });
});

test('a body is sent in chunks, including its message', async () => {
  const snapshot = RaftSnapshot.create({ data: Buffer.alloc(5000, 7) });
  const message = RaftMessage.create({ type: MessageType.MsgSnap, snapshot });
  const stored = [Buffer.from('the '), Buffer.from('store')];
  const body = snapshotBody(message, { read: async () => stored.shift() ?? Buffer.alloc(0) });
  const pieces: Uint8Array[] = [];
  for (let piece = await body.read(1000); piece.length > 0; piece = await body.read(1000)) pieces.push(piece);
  assert.deepEqual(
    Buffer.concat(pieces),
    Buffer.concat([encodeSnapshotHead(message), Buffer.from('the store')]),
  );
  assert.ok(pieces.every(({ length }) => length <= 1000));
});
