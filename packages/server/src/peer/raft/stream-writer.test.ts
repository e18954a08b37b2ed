import assert from 'node:assert/strict';
import { EventEmitter } from 'node:events';
import { test } from 'node:test';
import { type Clock, systemClock } from '@quorate/base';
import { RaftMessage } from '@quorate/proto';
import { EntryType, type Message, MessageType, newEntry } from '@quorate/raft';
import type { HttpResponse } from '@quorate/wire';
import { STREAM_PIECE_BYTES, STREAM_TIMEOUT_MS } from '../limits.ts';
import { PlainReader } from './message-codec.ts';
import { StreamWriter } from './stream-writer.ts';

test('a large message does not time out while the connection makes progress', () => {
  let nowMs = 0;
  const clock: Clock = { ...systemClock, nowMs: () => nowMs };
  const pieces: Buffer[] = [];
  const response = new EventEmitter() as EventEmitter & HttpResponse;
  response.write = (piece) => {
    pieces.push(piece as Buffer);
    return false;
  };
  const writer = new StreamWriter('message', clock, STREAM_TIMEOUT_MS, {
    attached: () => undefined,
    lost: (_kind, reason) => assert.fail(reason),
  });
  writer.attach({ response, destroy: () => undefined });
  const long = newEntry(EntryType.EntryNormal, Buffer.alloc(10 * 1024 * 1024, 7));
  const message = RaftMessage.create({ type: MessageType.MsgProp, from: 2n, to: 1n, entries: [long] });
  writer.send(message);
  writer.send({ ...message, entries: [] });
  writer.flushNow();
  for (let taken = 0; taken < pieces.length; taken++) {
    nowMs += STREAM_TIMEOUT_MS - 1;
    writer.sweep(nowMs);
    response.emit('drain');
  }
  assert.ok(pieces.every(({ length }) => length <= STREAM_PIECE_BYTES));
  const received: Message[] = [];
  const bytes = Buffer.concat(pieces);
  const reader = new PlainReader((one) => received.push(one));
  for (let at = 0; at < bytes.length;) at += reader.readFrame(bytes, at);
  assert.deepEqual(
    received.map(({ entries }) => entries.length),
    [1, 0],
  );
  assert.ok(Buffer.from(long.data).equals(received[0]?.entries[0]?.data as Buffer));
});

test('a blocked write times out only once the peer stops taking bytes', () => {
  const response = Object.assign(new EventEmitter(), { write: () => false }) as unknown as HttpResponse;
  const writer = new StreamWriter('message', { ...systemClock, nowMs: () => 0 }, STREAM_TIMEOUT_MS, {
    attached() {},
    lost() {},
  });
  let taken = 0;
  writer.attach({ response, progress: () => taken, destroy() {} });
  writer.send(RaftMessage.create({ type: MessageType.MsgProp }));
  writer.flushNow();
  while (taken < 3) writer.sweep(++taken * STREAM_TIMEOUT_MS);
  assert.equal(writer.working, true);
  writer.sweep(4 * STREAM_TIMEOUT_MS);
  assert.equal(writer.working, false);
});
