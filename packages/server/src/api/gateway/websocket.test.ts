import assert from 'node:assert/strict';
import { once } from 'node:events';
import { after, before, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { systemClock } from '@quorate/base';
import { createServer, GrpcRouter, type HttpHandler, type WireServer } from '@quorate/wire';
import { WebSocket } from 'ws';
import { registerV3 } from '../v3/register.ts';
import { createMemoryMember, type MemoryMember, testWorld } from '../v3/testing/memory-member.ts';
import { createGateway } from './gateway.ts';
import { createWebSockets } from './websocket.ts';

const maxRequestBytes = 1024;
let member: MemoryMember;
let server: WireServer;
let gateway: HttpHandler;
let handler: HttpHandler;
let url = '';

before(async () => {
  member = await createMemoryMember();
  const router = new GrpcRouter();
  const { answers } = registerV3(router, member.api, testWorld);
  const serve = createGateway(router, systemClock, answers, { maxRequestBytes, maxConcurrentStreams: 100 });
  gateway = (request, response) => {
    if (!serve(request, response)) response.end(`plain ${request.method}`);
  };
  handler = gateway;
  const http: HttpHandler = (request, response) => handler(request, response);
  server = createServer({ grpc: router, http, upgrade: createWebSockets(http, maxRequestBytes) });
  const { port } = await server.listen({ host: '127.0.0.1', port: 0 });
  url = `127.0.0.1:${port}`;
});
after(async () => {
  server.destroy();
  await member.stop();
});

async function open(path: string, protocols: string[] = []): Promise<WebSocket> {
  const socket = new WebSocket(`ws://${url}${path}`, protocols);
  await once(socket, 'open');
  return socket;
}

async function frame(socket: WebSocket): Promise<string> {
  const [data, isBinary] = (await once(socket, 'message')) as [Buffer, boolean];
  assert.equal(isBinary, false);
  return data.toString();
}

async function noWatchers(): Promise<void> {
  while (member.api.kv.watchHub.stats.watchers > 0) await new Promise((resolve) => setImmediate(resolve));
}

test('watch: each request and each response is one frame, and a disconnect cancels the watchers', async () => {
  const socket = await open('/v3/watch');
  for (const [at, key] of ['YQ==', 'Yg=='].entries()) {
    const request = `{"create_request":{"key":"${key}"}}`;
    socket.send(at === 0 ? request : Buffer.from(request));
    assert.match(await frame(socket), /^{"result":{.*"created":true}}$/);
  }
  const put = await open('/v3beta/kv/put');
  for (let times = 0; times < 2; times++) put.send('{"key":"Yg==","value":"dg=="}');
  const [event, answer] = await Promise.all([frame(socket), frame(put), once(put, 'close')]);
  assert.match(event, /^{"result":{.*"watch_id":"1","events":\[{"kv":{"key":"Yg=="/);
  assert.match(answer, /^{"header":{.*}}$/);
  assert.equal(member.api.kv.watchHub.stats.watchers, 2);
  socket.terminate();
  await noWatchers();
});

test('a message that is too long ends the call', async () => {
  const socket = await open('/v3/watch');
  socket.send('{"create_request":{"key":"YQ=="}}');
  await frame(socket);
  socket.send(' '.repeat(4 * maxRequestBytes + 1));
  assert.equal((await once(socket, 'close'))[0], 1009);
  await noWatchers();
});

test('a request in too many tiny messages closes the connection', { timeout: 20_000 }, async () => {
  const socket = await open('/v3/watch');
  socket.on('error', () => {});
  for (let count = 0; count < 17_000; count++) socket.send(' ');
  await new Promise((resolve) => socket.on('close', resolve));
  assert.equal(socket.readyState, WebSocket.CLOSED);
});

test('an upgrade of any other path is ignored', async () => {
  const socket = new WebSocket(`ws://${url}/version`);
  const [, response] = await once(socket, 'unexpected-response');
  assert.equal(response.statusCode, 200);
  assert.equal(String((await once(response, 'data'))[0]), 'plain GET');
  socket.on('error', () => {});
  socket.terminate();
});

test('the auth token is accepted as a subprotocol', async (t) => {
  t.after(() => {
    handler = gateway;
  });
  handler = (request, response) => response.end(`${request.method} ${request.headers['authorization']}`);
  const socket = new WebSocket(`ws://${url}/v3/watch`, ['Bearer', 'abc.1']);
  assert.equal(await frame(socket), 'POST Bearer abc.1');
  assert.equal(socket.protocol, 'Bearer');
});

test('a slow reader applies backpressure in both directions', async (t) => {
  t.after(() => {
    handler = gateway;
  });
  const chunk = 'x'.repeat(1000);
  let written = 0;
  let read = 0;
  let resume = (): unknown => undefined;
  handler = (request, response) => {
    request.on('data', ({ length }) => {
      read += length;
    });
    request.pause();
    resume = () => request.resume();
    const write = (): void => {
      while (written < 50_000) if (!response.write(written++ % 10 === 9 ? `${chunk}\n` : chunk)) return;
      response.end();
    };
    response.on('drain', write);
    write();
  };
  const socket = new WebSocket(`ws://${url}/v3/watch`);
  let frames = 0;
  socket.on('message', (data: Buffer) => {
    assert.equal(data.length, 10 * chunk.length);
    frames++;
  });
  await once(socket, 'open');
  socket.pause();
  for (let at = 0; at < 20_000; at++) socket.send(chunk);
  let before = -1;
  while (before !== written) {
    before = written;
    await sleep(100);
  }
  assert.ok(written < 50_000 && socket.bufferedAmount > 0, `${written} ${socket.bufferedAmount}`);
  resume();
  socket.resume();
  await once(socket, 'close');
  assert.equal(frames, 5000);
  assert.ok(read > 0);
});
