// The gateway over a real socket, in front of the v3 API.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:net';
import { after, before, type TestContext, test } from 'node:test';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { systemClock } from '@quorate/base';
import { FakeClock, until } from '@quorate/base/testing';
import {
  fromJson,
  type MethodInfo,
  RangeRequest,
  RequestOp,
  services,
  TxnRequest,
  toJson,
  WatchCreateRequest,
  WatchRequest,
  WatchResponse,
} from '@quorate/proto';
import { createServer, GrpcRouter, type UnaryCall, type WireServer } from '@quorate/wire';
import { registerV3 } from '../v3/register.ts';
import { ResponseMemory } from '../v3/response-memory/response-memory.ts';
import { call } from '../v3/testing/fake-calls.ts';
import { createMemoryMember, type MemoryMember, testWorld } from '../v3/testing/memory-member.ts';
import { createGateway } from './gateway.ts';

const { KV } = services;
const maxRequestBytes = 1024;
let member: MemoryMember;
let router: GrpcRouter;
let server: WireServer;
let url = '';

before(async () => {
  member = await createMemoryMember();
  router = new GrpcRouter();
  const { answers } = registerV3(router, member.api, testWorld);
  const options = { maxRequestBytes, maxConcurrentStreams: 100 };
  const gateway = createGateway(router, systemClock, answers, options);
  server = createServer({ grpc: router, http: (request, response) => void gateway(request, response) });
  const { port } = await server.listen({ host: '127.0.0.1', port: 0 });
  url = `http://127.0.0.1:${port}`;
});
after(async () => {
  server.destroy();
  await member.stop();
});

test('a request that is too large is refused once it has been read', async () => {
  const { revision } = member.api.kv;
  const body = JSON.stringify({ key: 'YQ==', value: 'A'.repeat(64 * maxRequestBytes) });
  const response = await fetch(`${url}/v3/kv/put`, { method: 'POST', body });
  assert.equal(response.status, 429);
  assert.equal(((await response.json()) as { readonly message: string }).message, 'request body too large');
  assert.equal(member.api.kv.revision, revision);
});

test('watch: a malformed or oversized request ends the stream and cancels its watchers', async () => {
  const { watchHub } = member.api.kv;
  for (const [rest, error] of [
    ['{"create_request":5}', /"grpc_code":3.*cannot read/],
    ['{"create_request"', /"grpc_code":3.*unexpected EOF/],
    [`{${' '.repeat(8 * maxRequestBytes)}`, /"grpc_code":8.*too long/],
  ] as const) {
    const body = new ReadableStream({
      start: (controller) => controller.enqueue(Buffer.from('{"create_request":{"key":"YQ=="}}')),
      async pull(controller) {
        while (watchHub.stats.watchers === 0) await new Promise((resolve) => setImmediate(resolve));
        controller.enqueue(Buffer.from(rest));
        controller.close();
      },
    });
    const response = await fetch(`${url}/v3/watch`, { method: 'POST', body, duplex: 'half' });
    const lines = (await response.text()).trim().split('\n');
    assert.match(lines[0] as string, /"created":true/);
    assert.match(lines[1] as string, error);
    assert.equal(watchHub.stats.watchers, 0, `${error}`);
  }
});

test('watch: large responses arrive complete, in order, and before the end of the stream', async () => {
  const write = (key: string, count: number): void => {
    const txn = member.api.kv.beginWrite();
    for (let at = 0; at < count; at++) txn.put(Buffer.from(`${key}/${at}`), Buffer.alloc(100), 0n, false);
    txn.end();
  };
  const startRevision = member.api.kv.revision + 1;
  for (const count of [3000, 1, 2000, 1]) write('lines', count);
  const watch = (): string =>
    toJson(
      WatchRequest,
      WatchRequest.create({
        createRequest: WatchCreateRequest.create({
          key: Buffer.from('lines/'),
          rangeEnd: Buffer.from('lines0'),
          startRevision,
        }),
      }),
    );
  const body = new ReadableStream({
    async start(controller) {
      controller.enqueue(Buffer.from(watch()));
      while (member.api.kv.watchHub.stats.synced === 0) await new Promise((resolve) => setImmediate(resolve));
      write('lines', 3000);
      // The client has not read these events yet when the invalid request ends the stream.
      await new Promise((resolve) => setImmediate(resolve));
      controller.enqueue(Buffer.from('[]'));
      controller.close();
    },
  });
  const response = await fetch(`${url}/v3/watch`, { method: 'POST', body, duplex: 'half' });
  const lines = (await response.text()).trim().split('\n');
  assert.match(lines.pop() as string, /^{"error":/);
  const results = lines.map((line) => fromJson(WatchResponse, JSON.stringify(JSON.parse(line).result)));
  const revisions = results.flatMap(({ events }) => events.map(({ kv }) => kv?.modRevision as number));
  const expected = [3000, 1, 2000, 1, 3000].flatMap((count, at) => Array(count).fill(startRevision + at));
  assert.deepEqual(revisions, expected.slice(0, revisions.length));
  assert.ok(revisions.length >= 5002);
});

test('a large response is streamed, with the same JSON as a conversion in one step', async () => {
  const write = member.api.kv.beginWrite();
  for (let at = 0; at < 5000; at++) write.put(Buffer.from(`long/${at}`), Buffer.alloc(100, at), 0n, false);
  write.end();
  const range = RangeRequest.create({ key: Buffer.from('long/'), rangeEnd: Buffer.from('long0') });
  const requestRange = RequestOp.create({ requestRange: range });
  const txn = TxnRequest.create({ success: [requestRange, requestRange] });
  const small = RangeRequest.create({ ...range, limit: 5 });
  for (const [path, method, request, isLong] of [
    ['/v3/kv/range', KV.Range, range, true],
    ['/v3/kv/range', KV.Range, small, false],
    ['/v3/kv/txn', KV.Txn, txn, true],
  ] as [string, MethodInfo<object, object>, object, boolean][]) {
    const response = await fetch(url + path, { method: 'POST', body: toJson(method.request, request) });
    assert.equal(response.headers.get('content-length') === null, isLong);
    const expected = toJson(method.response, await call(router, method, request));
    assert.ok((await response.text()) === expected, path);
  }
});

test('Grpc-Timeout ends a blocked call and cancels its handler', async () => {
  const name = Buffer.from('timed').toString('base64');
  const post = (path: string, body: unknown, timeout: string): Promise<Response> =>
    fetch(`${url}/v3/${path}`, {
      method: 'POST',
      body: JSON.stringify(body),
      headers: { 'Grpc-Timeout': timeout },
    });
  const lineLength = async (): Promise<number> => {
    const request = { key: Buffer.from('timed/'), rangeEnd: Buffer.from('timed0') };
    return (await call(router, KV.Range, request)).count;
  };
  assert.equal((await post('lock/lock', { name }, '1M')).status, 200);
  const late = await post('lock/lock', { name }, '50m');
  assert.equal(late.status, 504);
  assert.equal(((await late.json()) as { message: string }).message, 'context deadline exceeded');
  while ((await lineLength()) > 1) await new Promise((resolve) => setImmediate(resolve));
  const watch = await post('watch', { create_request: { key: 'YQ==' } }, '50m');
  assert.match(await watch.text(), /"created":true.*\n.*"grpc_code":4/);
  const odd = await post('kv/range', { key: 'YQ==' }, '5x');
  assert.equal(odd.status, 400);
  assert.match(await odd.text(), /invalid grpc-timeout: 5x/);
});

test('a request with too many JSON values is rejected before they are decoded', async () => {
  const roomy = createGateway(router, systemClock, new ResponseMemory(1e9), {
    maxRequestBytes: 1e6,
    maxConcurrentStreams: 1,
  });
  const wide = createServer({ grpc: router, http: (request, response) => void roomy(request, response) });
  const { port } = await wide.listen({ host: '127.0.0.1', port: 0 });
  const body = `{"success":[${'[[[[]]]],'.repeat(150_000)}{}]}`;
  const response = await fetch(`http://127.0.0.1:${port}/v3/kv/txn`, { method: 'POST', body });
  assert.equal(response.status, 400);
  assert.match(await response.text(), /too many values/);
  wide.destroy();
});

test('a half-closed connection gets the response to a put, but does not wait for a lock', async () => {
  const ask = async (path: string, body: string): Promise<string> => {
    const socket = connect(Number(new URL(url).port), '127.0.0.1');
    const head = `POST /v3/${path} HTTP/1.1\r\nHost: h\r\nContent-Length: ${body.length}\r\n\r\n`;
    socket.end(head + body);
    let answer = '';
    for await (const part of socket) answer += part;
    return answer;
  };
  let apply: () => void = () => {};
  member.state.beforeApply = new Promise((resolve) => {
    apply = resolve;
  });
  const { proposed } = member.state;
  const before = proposed.length;
  const put = ask('kv/put', '{"key":"aGFsZg=="}');
  while (proposed.length === before) await new Promise((resolve) => setImmediate(resolve));
  // Let the server see the half-close before the put is applied.
  for (let i = 0; i < 10; i++) await sleep(1);
  apply();
  member.state.beforeApply = undefined;
  assert.match(await put, /^HTTP\/1\.1 200 /);

  const { ID: lease } = await call(router, services.Lease.LeaseGrant, { TTL: 60 });
  await call(router, services.Lock.Lock, { name: Buffer.from('H'), lease });
  assert.equal(await ask('lock/lock', '{"name":"SA=="}'), '');
  while ((await call(router, KV.Range, { key: Buffer.from('H/'), rangeEnd: Buffer.from('H0') })).count > 1)
    await new Promise((resolve) => setImmediate(resolve));
});

test('watch: an ID beyond 2^53 is returned exactly', async () => {
  const body = '{"create_request":{"key":"YQ==","watch_id":"9007199254740993"}}';
  const response = await fetch(`${url}/v3/watch`, { method: 'POST', body });
  let line = '';
  for await (const chunk of response.body ?? []) {
    line += Buffer.from(chunk).toString();
    if (line.includes('\n')) break;
  }
  assert.equal(JSON.parse(line).result.watch_id, '9007199254740993');
});

/** Sends a POST on a connection of its own. Chunked requests go through node:http, the others take the fast path. */
function rawPost(t: TestContext, path: string, body: string | readonly string[]) {
  const socket = connect(Number(new URL(url).port), '127.0.0.1');
  t.after(() => socket.destroy());
  const rest =
    typeof body === 'string'
      ? `Content-Length: ${body.length}\r\n\r\n${body}`
      : `Transfer-Encoding: chunked\r\n\r\n${body.map((part) => `${part.length.toString(16)}\r\n${part}\r\n`).join('')}`;
  socket.write(`POST /v3/${path} HTTP/1.1\r\nHost: h\r\n${rest}`);
  let received = '';
  socket.on('data', (data) => {
    received += data.toString('latin1');
  });
  socket.on('error', () => {});
  const complete: string[] = [];
  let parsed: number | undefined;
  const chunks = (): string[] => {
    for (let at = parsed ?? received.indexOf('\r\n\r\n') + 4; at > 3;) {
      const start = received.indexOf('\r\n', at) + 2;
      const end = start + Number.parseInt(received.slice(at, start), 16);
      if (start < 2 || received.slice(end, end + 2) !== '\r\n') break;
      complete.push(received.slice(start, end));
      at = end + 2;
      parsed = at;
    }
    return complete;
  };
  return {
    socket,
    text: () => received,
    async chunks(count: number): Promise<string[]> {
      while (chunks().length < count) await once(socket, 'data');
      return chunks();
    },
  };
}

test('watch: every response is one HTTP chunk, however long', async (t) => {
  const key = Buffer.from('chunked');
  const create = JSON.stringify({ create_request: { key: key.toString('base64') } });
  const watches = [rawPost(t, 'watch', create), rawPost(t, 'watch', [create])];
  for (const watch of watches) await watch.chunks(1);
  const sizes = [200_000, 1, 70_000];
  for (const [at, size] of sizes.entries()) {
    await call(router, KV.Put, { key, value: Buffer.alloc(size) });
    for (const watch of watches) {
      const { result } = JSON.parse((await watch.chunks(at + 2))[at + 1] as string);
      assert.equal(Buffer.from(result.events[0].kv.value, 'base64').length, size);
    }
  }
});

test('watch: many requests in one read all get responses in order, but a flood of empty ones ends the stream', async (t) => {
  const ids = Array.from({ length: 3000 }, (_, at) => String(at + 1));
  const creates = ids.map((id) => `{"create_request":{"key":"YQ==","watch_id":${id}}}`).join('');
  for (const body of [creates, [creates]]) {
    const responses = await rawPost(t, 'watch', body).chunks(ids.length);
    assert.deepEqual(
      responses.map((line) => JSON.parse(line).result.watch_id),
      ids,
    );
  }
  const flood = await fetch(`${url}/v3/watch`, { method: 'POST', body: '{}'.repeat(20_000) });
  assert.match(await flood.text(), /too many empty requests/);
});

test('a client that sends its body a byte at a time is disconnected', async (t) => {
  for (const path of ['kv/range', 'watch']) {
    const { socket } = rawPost(t, path, [...' '.repeat(20_000)]);
    socket.setNoDelay();
    // Node.js 26 merges the chunks of one read, so there only those that arrive one by one count.
    for (let sent = 0; !socket.destroyed; sent++) {
      assert.ok(sent < 200_000, 'still connected');
      socket.write('1\r\n \r\n');
      await nextTurn();
    }
  }
});

/** A gateway whose only stream is taken by `calls[0]`. */
async function fullGateway(t: TestContext) {
  const clock = new FakeClock();
  const calls: UnaryCall[] = [];
  const held = new GrpcRouter().unary(KV.Put.path, (one) => calls.push(one));
  const http = createGateway(held, clock, new ResponseMemory(1e9), {
    maxRequestBytes,
    maxConcurrentStreams: 1,
  });
  let arrivals = 0;
  const narrow = createServer({
    http(request, response) {
      arrivals++;
      http(request, response);
    },
  });
  t.after(() => narrow.destroy());
  const { port } = await narrow.listen({ host: '127.0.0.1', port: 0 });
  const put = async (timeout: string) => {
    const before = arrivals;
    const socket = connect(port, '127.0.0.1').on('error', () => {});
    socket.write(
      `POST /v3/kv/put HTTP/1.1\r\nHost: h\r\nGrpc-Timeout: ${timeout}\r\nContent-Length: 2\r\n\r\n{}`,
    );
    await until(() => arrivals > before);
    return { socket, status: async () => String(await once(socket, 'data')).split(' ')[1] };
  };
  await put('1H');
  return { clock, calls, put };
}

test('the wait for a free stream ends at the deadline or at a disconnect', async (t) => {
  const { clock, calls, put } = await fullGateway(t);
  (await put('1H')).socket.resetAndDestroy();
  await until(() => clock.pendingTimers === 1);
  const short = await put('1S');
  clock.advance(1000);
  assert.equal(await short.status(), '504');

  const admitted = await put('2S');
  clock.advance(1500);
  calls[0]?.reply(new Uint8Array());
  await until(() => calls.length === 2);
  clock.advance(500);
  assert.deepEqual([await admitted.status(), calls[1]?.cancelled], ['504', true]);
});

for (const kind of ['long deadline', 'zero timeout', 'half-closed connection']) {
  test(`a request with a ${kind} keeps waiting for a free stream`, async (t) => {
    const { clock, calls, put } = await fullGateway(t);
    const { socket, status } = await put(kind === 'zero timeout' ? '0S' : '10M');
    if (kind !== 'half-closed connection') clock.advance(120_000);
    else await once(socket.end(), 'finish');
    // A round trip on another connection lets the server see the half-close.
    const later = await put('1S');
    clock.advance(1000);
    await later.status();
    assert.equal(clock.pendingTimers, kind === 'zero timeout' ? 1 : 2);
    calls[0]?.reply(new Uint8Array());
    await until(() => calls.length === 2);
    calls[1]?.reply(new Uint8Array());
    assert.equal(await status(), '200');
  });
}
