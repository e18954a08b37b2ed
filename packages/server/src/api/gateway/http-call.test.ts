import assert from 'node:assert/strict';
import { EventEmitter } from 'node:events';
import { test } from 'node:test';
import { systemClock } from '@quorate/base';
import { DeleteRangeResponse, KeyValue, services, WatchResponse } from '@quorate/proto';
import { type HttpRequest, type HttpResponse, RouteCounters } from '@quorate/wire';
import { ResponseMemory } from '../v3/response-memory/response-memory.ts';
import { Slices } from '../v3/sliced-work.ts';
import { HttpServerStream, HttpUnaryCall } from './http-call.ts';
import { JSON_AT_ONCE_BYTES, KEPT_PART_BYTES } from './limits.ts';

/** A response to a slow client: every write signals backpressure while `isBehind` is set. */
class Response extends EventEmitter {
  statusCode = 0;
  headersSent = false;
  readonly written: string[] = [];
  isBehind = true;
  write(text: string): boolean {
    this.written.push(text);
    return !this.isBehind;
  }
  end(text = ''): void {
    this.written.push(text, 'end');
  }
  setHeader(): void {}
  flushHeaders(): void {
    this.headersSent = true;
  }
}

function open(maxBytes = Number.POSITIVE_INFINITY) {
  const response = new Response();
  const work = { slices: new Slices(systemClock), memory: new ResponseMemory(maxBytes) };
  const request = { headers: {}, socket: {} } as unknown as HttpRequest;
  const method = services.Watch.Watch;
  const stream = new HttpServerStream(
    method,
    new RouteCounters(),
    request,
    response as unknown as HttpResponse,
    work,
  );
  return { response, stream, memory: work.memory };
}

/** A message several times larger than JSON_AT_ONCE_BYTES. */
const long = WatchResponse.encode(
  WatchResponse.create({
    events: Array.from({ length: 1000 }, (_, at) => ({
      type: 0,
      kv: {
        key: Buffer.alloc(300, 'k'),
        createRevision: 1,
        modRevision: at,
        version: 1,
        value: Buffer.alloc(0),
        lease: 0n,
      },
      prevKv: undefined,
    })),
  }),
);
const short = WatchResponse.encode(WatchResponse.create({ watchId: 5 }));

test('a large stream message is written in pieces, and later messages are queued after it', async () => {
  const { response, stream } = open();
  let drained = 0;
  stream.onDrain = () => drained++;
  assert.equal(stream.send(long), false);
  assert.equal(stream.send(short), false);
  response.emit('drain');
  assert.equal(drained, 0, 'most of it is still to be written');
  stream.end();
  response.isBehind = false;
  response.emit('drain');
  while (response.written.at(-1) !== 'end') await new Promise((resolve) => setImmediate(resolve));
  assert.equal(drained, 1);
  assert.ok(Math.max(...response.written.map((text) => text.length)) < JSON_AT_ONCE_BYTES);
  const lines = response.written.join('').split('\n');
  assert.deepEqual([lines[1], lines[2]], ['{"result":{"watch_id":"5"}}', 'end']);
  const { result } = JSON.parse(lines[0] as string) as { result: { events: unknown[] } };
  assert.equal(result.events.length, 1000);
});

test('a stream that exceeds the response buffer limit ends, and its handler is cancelled', () => {
  const { response, stream, memory } = open(long.length - 1);
  let isCancelled = false;
  stream.onCancel = () => {
    isCancelled = true;
  };
  stream.send(long);
  assert.equal(isCancelled, true);
  assert.match(response.written.join(''), /response buffer limit exceeded/);
  assert.equal(memory.heldBytes, 0);
});

test('a write gets its response despite the buffer limit, and a slow client does not pin the message', async () => {
  const response = new Response();
  const memory = new ResponseMemory(0);
  const call = new HttpUnaryCall(
    services.KV.DeleteRange,
    new RouteCounters(),
    { headers: {}, socket: {} } as unknown as HttpRequest,
    response as unknown as HttpResponse,
    { slices: new Slices(systemClock), memory },
  );
  const prevKvs = Array.from({ length: 20 }, () => KeyValue.create({ value: Buffer.alloc(KEPT_PART_BYTES) }));
  const message = DeleteRangeResponse.encode(DeleteRangeResponse.create({ deleted: 20, prevKvs }));
  let released = 0;
  call.reply([message], () => {
    released++;
    message.fill(0);
  });
  const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
  while (response.written.length === 0) await turn();
  assert.deepEqual([response.statusCode, released], [200, 1]);
  assert.equal(memory.heldBytes, message.length);
  response.isBehind = false;
  response.emit('drain');
  while (response.written.at(-1) !== 'end') await turn();
  const { deleted, prev_kvs } = JSON.parse(response.written.slice(0, -1).join('')) as Record<string, string>;
  assert.deepEqual([deleted, prev_kvs?.length, memory.heldBytes, released], ['20', 20, 0, 1]);
});
