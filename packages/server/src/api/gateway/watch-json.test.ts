import assert from 'node:assert/strict';
import { EventEmitter } from 'node:events';
import { type TestContext, test } from 'node:test';
import { ExactWatchRequest, ExactWatchResponse, exactWatch, FilterType, toJson } from '@quorate/proto';
import { type HttpRequest, type HttpResponse, RouteCounters } from '@quorate/wire';
import { ResponseMemory } from '../v3/response-memory/response-memory.ts';
import { Slices } from '../v3/sliced-work.ts';
import { startApi } from '../v3/testing/test-api.ts';
import { HttpServerStream } from './http-call.ts';
import { WatchJson } from './watch-json.ts';

const decode = ExactWatchResponse.decode.bind(ExactWatchResponse);

class Response extends EventEmitter {
  readonly headersSent = true;
  /** What the stream's messages are in JSON, each converted on its own. */
  readonly expected: string[] = [];
  readonly chunks: string[] = [];
  isSlow = false;
  #missingBytes = 0;

  beginChunk(bytes: number): void {
    this.#missingBytes = bytes;
    this.chunks.push('');
  }

  end(): void {}

  write(piece: string | Buffer): boolean {
    if (this.#missingBytes === 0) this.beginChunk(piece.length);
    this.#missingBytes -= piece.length;
    this.chunks.push(`${this.chunks.pop()}${piece}`);
    return !this.isSlow;
  }
}

/** Six streams with different ranges, filters and IDs, of which half want previous values. Each has two watchers. */
async function setUp(t: TestContext, maxCachedBytes?: number) {
  const api = await startApi(t);
  const memory = new ResponseMemory(600_000);
  const work = { slices: new Slices(api.clock), memory, watches: new WatchJson(maxCachedBytes) };
  const responses = Array.from({ length: 6 }, (_, at) => {
    const response = new Response();
    const request = { headers: {}, socket: {}, pause() {} } as unknown as HttpRequest;
    const stream = new HttpServerStream(
      exactWatch,
      new RouteCounters(),
      request,
      response as unknown as HttpResponse,
      work,
    );
    const send = stream.sendNow.bind(stream);
    stream.sendNow = (message) => {
      response.expected.push(
        `{"result":${toJson(ExactWatchResponse, decode(Buffer.concat([message].flat())))}}\n`,
      );
      return send(message);
    };
    api.router.find(exactWatch.path)?.stream?.(stream);
    for (const watchId of [1n, BigInt(2 + at)]) {
      const filters = at % 3 ? [] : [FilterType.NODELETE];
      const createRequest = { key: 'k', rangeEnd: `l${at}`, prevKv: at % 2 === 0, watchId, filters };
      stream.receive(ExactWatchRequest.encode(ExactWatchRequest.from({ createRequest })));
    }
    return response;
  });
  const write = async (
    keys: number,
    begin: 'beginWrite' | 'beginSlicedWrite' = 'beginWrite',
  ): Promise<void> => {
    const txn = api.member.kv[begin]!();
    for (let at = 0; at < keys; at++) txn.put(Buffer.from(`k${at}`), Buffer.alloc(200, keys), 0n, false);
    txn.end();
    await api.settle();
  };
  return { ...api, memory, responses, write };
}

for (const [keys, begin] of [
  [1, 'beginWrite'],
  [50, 'beginWrite'],
  [400, 'beginWrite'],
  [200, 'beginSlicedWrite'],
  [400, 'beginSlicedWrite'],
] as const) {
  test(`${begin} of ${keys}: each event is converted at most once with its previous value, and once without`, async (t) => {
    const { responses, write, memory } = await setUp(t);
    const { mock } = t.mock.method(ExactWatchResponse, 'decode');
    await write(keys, begin);
    const converted = mock.calls.reduce((sum, { result }) => sum + (result?.events.length ?? 0), 0);
    assert.ok(converted >= keys && converted <= 2 * keys, `${converted} conversions`);
    for (const { chunks, expected } of responses) assert.deepEqual([chunks.length, chunks], [4, expected]);
    assert.equal(memory.heldBytes, 0);
  });
}

test('slow clients are charged once for the events that they share, and get them after their text is evicted', async (t) => {
  const { responses, write, memory, settle } = await setUp(t, 10_000);
  for (const response of responses) response.isSlow = true;
  for (const keys of [320, 1, 2, 100]) await write(keys);
  assert.ok(memory.heldBytes > 0);
  responses.pop()?.emit('close');
  for (const response of responses) {
    response.isSlow = false;
    response.emit('drain');
    await settle();
    assert.deepEqual([response.chunks.length, response.chunks], [10, response.expected]);
  }
  assert.equal(memory.heldBytes, 0);
});
