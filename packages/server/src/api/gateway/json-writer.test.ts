import assert from 'node:assert/strict';
import { EventEmitter } from 'node:events';
import { test } from 'node:test';
import { systemClock } from '@quorate/base';
import { KeyValue, RangeResponse, toJson } from '@quorate/proto';
import type { HttpResponse } from '@quorate/wire';
import { ResponseMemory } from '../v3/response-memory/response-memory.ts';
import { Slices } from '../v3/sliced-work.ts';
import { JsonWriter } from './json-writer.ts';
import { JSON_PIECE_BYTES } from './limits.ts';

const kvs = Array.from({ length: 100 }, (_, at) =>
  KeyValue.create({ key: Buffer.from(`key ${at}`), value: Buffer.alloc(JSON_PIECE_BYTES >> 2, at) }),
);
const answer = RangeResponse.create({ kvs, count: 100 });
const text = toJson(RangeResponse, answer);

/** A response that signals backpressure after every write. */
class SlowResponse extends EventEmitter {
  text = '';
  writes = 0;
  write(piece: string): boolean {
    this.text += piece;
    this.writes++;
    return false;
  }
}

/** Queues two multi-part messages and overwrites their buffers, to detect a part that is copied too late. */
function begin() {
  const response = new SlowResponse();
  const memory = new ResponseMemory(Number.POSITIVE_INFINITY);
  const writer = new JsonWriter(
    { slices: new Slices(systemClock), memory },
    response as unknown as HttpResponse,
  );
  const over: string[] = [];
  for (const name of ['first', 'second']) {
    const bytes = RangeResponse.encode(answer);
    const parts = [bytes.subarray(0, 1000), bytes.subarray(1000)];
    memory.take(bytes.length);
    writer.write(RangeResponse, parts, [`${name}:`, ';'], (isWritten) => {
      over.push(`${name} ${isWritten}`);
      bytes.fill(0);
    });
    parts[0]?.fill(0);
  }
  return { response, memory, writer, over };
}

const turns = async (): Promise<void> => {
  for (let i = 0; i < 5; i++) await new Promise((resolve) => setImmediate(resolve));
};

test('each piece is generated after the previous one has drained, and messages are written in order', async () => {
  const { response, memory, writer, over } = begin();
  assert.ok(memory.heldBytes > 2 * kvs.length * (JSON_PIECE_BYTES >> 2));
  for (let drained = 0; !writer.isIdle; drained++) {
    await turns();
    if (writer.isIdle) break;
    assert.equal(response.writes, drained + 1);
    response.emit('drain');
  }
  assert.equal(response.text, `first:${text};second:${text};`);
  response.emit('close');
  assert.deepEqual(over, ['first true', 'second true']);
  assert.equal(memory.heldBytes, 0);
});

test('the writer stops and frees its memory when the client disconnects', async () => {
  const { response, memory, over } = begin();
  await turns();
  response.emit('close');
  response.emit('drain');
  await turns();
  assert.equal(response.writes, 1);
  assert.deepEqual(over, ['first false', 'second false']);
  assert.equal(memory.heldBytes, 0);
});
