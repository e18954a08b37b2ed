// The lean HTTP/1.1 path: the same bytes through it and through node:http must give the same answers.

import assert from 'node:assert/strict';
import { connect, type Socket } from 'node:net';
import { after, before, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect as connectTls } from 'node:tls';
import { seededRandom } from '@quorate/base';
import { FakeClock, until } from '@quorate/base/testing';
import { DEFAULT_LIMITS } from '../limits.ts';
import { readBody } from '../read-body.ts';
import { createServer, type WireServer } from '../server.ts';
import { TEST_CERTIFICATE, TEST_KEY } from '../testing/test-certificate.ts';
import type { HttpHandler } from '../types.ts';

const servers: WireServer[] = [];
const ports: number[] = [];
let aborts = 0;
let served = 0;
/** Answers a request that waits for it. */
let release: (() => void) | undefined;

const handler: HttpHandler = (request, response) => {
  served++;
  const url = request.url ?? '';
  if (url.startsWith('/early')) {
    response.statusCode = 403;
    response.end('no');
    return;
  }
  if (url.startsWith('/unread')) {
    setTimeout(() => response.end('not needed'), 30);
    return;
  }
  if (url.startsWith('/stream')) {
    response.setHeader('X-Kind', ['a', 'b']);
    response.write('one,');
    setTimeout(() => {
      response.write(Buffer.from('two,'));
      response.end('three');
    }, 1);
    return;
  }
  if (url.startsWith('/lock')) {
    response.isOpenEnded = true;
    response.on('close', () => aborts++);
    return;
  }
  if (url.startsWith('/wait')) {
    response.flushHeaders();
    response.on('close', () => aborts++);
    return;
  }
  if (url.startsWith('/held')) {
    release = () => response.end();
    return;
  }
  if (url.startsWith('/limited')) {
    readBody(
      request,
      4,
      (body) => response.end(body ?? 'refused'),
      (bytes) => bytes !== 2,
    );
    return;
  }
  if (url.startsWith('/large')) {
    response.end(Buffer.alloc(300_000, 'x'));
    return;
  }
  const chunks: Buffer[] = [];
  const answer = (): void => {
    response.statusCode = url.startsWith('/204') ? 204 : 200;
    response.setHeader('Content-Type', 'text/plain');
    const names = Object.keys(request.headers).sort().join();
    response.end(`${request.method} ${url} ${names} ${Buffer.concat(chunks).toString('latin1')}`);
  };
  request.on('data', (chunk) => chunks.push(chunk));
  request.on('end', url.startsWith('/slow') ? () => setTimeout(answer, 2) : answer);
};

before(async () => {
  for (const http1 of ['lean', 'node'] as const) {
    const server = createServer({
      http: handler,
      http1,
    });
    servers.push(server);
    ports.push((await server.listen({ host: '127.0.0.1', port: 0 })).port);
  }
});

after(() => {
  for (const server of servers) server.destroy();
});

function open(which: number): { socket: Socket; text: () => string; closed: Promise<void> } {
  const socket = connect({ host: '127.0.0.1', port: ports[which] as number });
  const chunks: Buffer[] = [];
  socket.on('data', (chunk: Buffer) => chunks.push(chunk));
  socket.on('error', () => undefined);
  const closed = new Promise<void>((resolve) => socket.on('close', () => resolve()));
  return { socket, text: () => Buffer.concat(chunks).toString('latin1'), closed };
}

/** Statuses and bodies of a row of responses: framing differs in style between the two, meaning must not. */
function responses(text: string, methods: readonly string[]): string[] {
  const found: string[] = [];
  let rest = text;
  while (rest !== '') {
    const headEnd = rest.indexOf('\r\n\r\n');
    assert.notEqual(headEnd, -1, `no head in ${JSON.stringify(rest.slice(0, 200))}`);
    const head = rest.slice(0, headEnd);
    rest = rest.slice(headEnd + 4);
    const status = Number(head.slice(9, 12));
    if (status === 100) continue;
    const length = /\r\ncontent-length: (\d+)/i.exec(head);
    let body = '';
    if (methods[found.length] !== 'HEAD' && status !== 204) {
      if (/\r\ntransfer-encoding: chunked/i.test(head)) {
        for (;;) {
          const lineEnd = rest.indexOf('\r\n');
          const size = Number.parseInt(rest.slice(0, lineEnd), 16);
          body += rest.slice(lineEnd + 2, lineEnd + 2 + size);
          rest = rest.slice(lineEnd + 2 + size + 2);
          if (size === 0) break;
        }
      } else {
        const size = length === null ? rest.length : Number(length[1]);
        body = rest.slice(0, size);
        rest = rest.slice(size);
      }
    }
    found.push(`${status} ${status >= 400 && status !== 403 ? '' : body}`);
  }
  return found;
}

test('differential: rows of requests in random cuts, answered alike by both', async () => {
  const random = seededRandom(7);
  const below = (limit: number): number => random.nextUint32() % limit;
  const pick = <T>(values: readonly T[]): T => values[below(values.length)] as T;
  for (let round = 0; round < 60; round++) {
    const methods: string[] = [];
    let bytes = '';
    for (let i = 1 + below(6); i > 0; i--) {
      const method = pick(['GET', 'GET', 'HEAD', 'PUT', 'POST', 'DELETE']);
      methods.push(method);
      const url = pick(['/', '/v2/keys/a?x=%20', '/slow', '/stream', '/204', '/early', '/large']);
      const body = method === 'PUT' || method === 'POST' ? 'b'.repeat(below(3_000)) : '';
      const chunked = body !== '' && below(6) === 0;
      const more = pick([
        '',
        'X-A: b\r\n',
        'Accept:*/*\r\n',
        'Connection: keep-alive\r\n',
        'X-A: 1\r\nX-A: 2\r\n',
        'Cookie:  a=b \r\n',
      ]);
      bytes += `${method} ${url} HTTP/1.1\r\nHost: h\r\n${more}`;
      if (chunked)
        bytes += `Transfer-Encoding: chunked\r\n\r\n${body.length.toString(16)}\r\n${body}\r\n0\r\n\r\n`;
      else bytes += `${body === '' ? '' : `Content-Length: ${body.length}\r\n`}\r\n${body}`;
    }
    methods.push('GET');
    const last = pick([
      'Connection: close\r\n',
      'Connection: close\r\n',
      'Upgrade: websocket\r\nConnection: Upgrade, close\r\n',
    ]);
    bytes += `GET /last HTTP/1.1\r\nHost: h\r\n${last}\r\n`;
    const seen: string[][] = [];
    for (const which of [0, 1]) {
      const peer = open(which);
      let at = 0;
      while (at < bytes.length) {
        const next = at + 1 + below(below(2) === 0 ? 20 : 5_000);
        peer.socket.write(bytes.slice(at, next), 'latin1');
        at = next;
        if (below(4) === 0) await new Promise((resolve) => setImmediate(resolve));
      }
      await peer.closed;
      seen.push(responses(peer.text(), methods));
    }
    assert.deepEqual(seen[0], seen[1], bytes.slice(0, 500));
    assert.equal(seen[0]?.length, methods.length);
  }
});

test('readBody applies the same limits to a body that arrives with its head, and to one that follows', async () => {
  for (const which of [0, 1]) {
    const peer = open(which);
    const put = (body: string): string =>
      `PUT /limited HTTP/1.1\r\nHost: h\r\nContent-Length: ${body.length}\r\n\r\n${body}`;
    const before = served;
    peer.socket.write(['four', 'five!', 'no', '', 'late'].map(put).join('').slice(0, -1));
    await until(() => served === before + 5);
    peer.socket.write('eGET /limited HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n');
    await peer.closed;
    const bodies = ['four', 'refused', 'refused', '', 'late', ''];
    assert.deepEqual(
      responses(peer.text(), []),
      bodies.map((body) => `200 ${body}`),
    );
  }
});

test('an answer before the end of the body: the rest is dropped, the connection goes on', async () => {
  const peer = open(0);
  peer.socket.write('PUT /early HTTP/1.1\r\nHost: h\r\nContent-Length: 500000\r\n\r\n');
  peer.socket.write(Buffer.alloc(250_000));
  await sleep(10);
  peer.socket.write(Buffer.alloc(250_000));
  peer.socket.write('GET /after HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n');
  await peer.closed;
  assert.deepEqual(responses(peer.text(), ['PUT', 'GET']), ['403 no', '200 GET /after connection,host ']);
});

test('a later answer to a body that nobody read: the rest is dropped, the connection goes on', async () => {
  const peer = open(0);
  peer.socket.write('DELETE /unread HTTP/1.1\r\nHost: h\r\nContent-Length: 200000\r\n\r\n');
  peer.socket.write(Buffer.alloc(100_000));
  await until(() => peer.text() !== '');
  peer.socket.write(Buffer.alloc(100_000));
  peer.socket.write('GET /after HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n');
  await until(() => peer.text().includes('/after'));
  await peer.closed;
  assert.deepEqual(responses(peer.text(), ['DELETE', 'GET']), [
    '200 not needed',
    '200 GET /after connection,host ',
  ]);
});

test('a half-closed connection still gets late responses, also from node:http', async () => {
  const get = (path: string): string => `GET ${path} HTTP/1.1\r\nHost: h\r\n\r\n`;
  const put = 'PUT /slow HTTP/1.1\r\nHost: h\r\nContent-Length: 2\r\n\r\nhi';
  for (const rest of ['', 'GET /half HTT', 'GET /old HTTP/1.0\r\n\r\n']) {
    const peer = open(0);
    peer.socket.end(put + get('/stream') + get('/large') + get('/slow') + rest);
    await peer.closed;
    assert.deepEqual(responses(peer.text(), []), [
      '200 PUT /slow content-length,host hi',
      '200 one,two,three',
      `200 ${'x'.repeat(300_000)}`,
      '200 GET /slow host ',
    ]);
  }
  const chunked = 'PUT /slow HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nhi\r\n0\r\n\r\n';
  const peer = open(0);
  peer.socket.end(chunked + get('/slow') + get('/large') + get('/stream'));
  await peer.closed;
  assert.deepEqual(responses(peer.text(), []), [
    '200 PUT /slow host,transfer-encoding hi',
    '200 GET /slow host ',
    `200 ${'x'.repeat(300_000)}`,
    '200 one,two,three',
  ]);
  const old = open(0);
  old.socket.end('GET /slow HTTP/1.0\r\n\r\n');
  await old.closed;
  assert.match(old.text(), /GET \/slow/);
});

test('nothing is watched, locked or waited for on behalf of a client that may have gone', async () => {
  const half = 'PUT /slow HTTP/1.1\r\nHost: h\r\nContent-Length: 2\r\n\r\nh';
  const before = aborts;
  for (const request of [
    'GET /wait HTTP/1.1\r\nHost: h\r\n\r\n',
    'GET /lock HTTP/1.1\r\nHost: h\r\n\r\n',
    'GET /wait HTTP/1.0\r\n\r\n',
    'GET /lock HTTP/1.0\r\n\r\n',
    'GET /slow HTTP/1.0\r\nConnection: keep-alive\r\n\r\nGET /wait HTTP/1.0\r\n\r\n',
    half,
  ]) {
    const peer = open(0);
    peer.socket.end(request);
    await peer.closed;
  }
  assert.equal(aborts, before + 5);
});

test('a flood of pipelined requests from someone who does not read is not worked off into memory', async () => {
  const peer = open(0);
  peer.socket.pause();
  await new Promise((resolve) => peer.socket.once('connect', resolve));
  const before = served;
  const row = 'GET /large HTTP/1.1\r\nHost: h\r\n\r\n'.repeat(100);
  for (let i = 0; i < 200; i++) peer.socket.write(row);
  await sleep(100);
  assert.ok(served - before < 200, `${served - before} served`);
  peer.socket.destroy();
  await peer.closed;
});

test('one large answer may take any time as long as it is being read, and little when it is not', async () => {
  const secure = { cert: TEST_CERTIFICATE, key: TEST_KEY, ALPNProtocols: ['http/1.1'] };
  for (const tls of [undefined, secure]) {
    const clock = new FakeClock();
    const body = Buffer.alloc(40_000_000, 'x');
    const server = createServer({ http: (_request, response) => response.end(body), clock });
    const { port } = await server.listen({ host: '127.0.0.1', port: 0, ...(tls && { tls }) });
    const ask = (): Socket => {
      const address = { host: '127.0.0.1', port };
      const socket =
        tls === undefined ? connect(address) : connectTls({ ...address, rejectUnauthorized: false });
      socket.on('error', () => undefined);
      return socket.pause();
    };
    const request = 'GET / HTTP/1.1\r\nHost: h\r\n\r\n';
    const reader = ask();
    reader.write(request);
    let received = 0;
    let wanted = 0;
    reader.on('data', (chunk: Buffer) => {
      received += chunk.length;
      if (received >= wanted) reader.pause();
    });
    await until(() => server.stats().bytesSent > body.length);
    while (received < body.length && !reader.destroyed) {
      wanted += 3_000_000;
      reader.resume();
      await until(() => received >= Math.min(wanted, body.length) || reader.destroyed);
      await sleep(5);
      clock.advance(DEFAULT_LIMITS.writeStallTimeoutMs - 5_000);
    }
    assert.ok(received > body.length, `${received} bytes`);
    reader.destroy();
    await until(() => server.stats().connections === 0);

    const sleeper = ask();
    sleeper.write(request);
    const sent = server.stats().bytesSent;
    await until(() => server.stats().bytesSent > sent);
    clock.advance(DEFAULT_LIMITS.writeStallTimeoutMs + 5_000);
    await until(() => server.stats().connections === 0);
    sleeper.destroy();
    server.destroy();
  }
});

test('idle connections and unfinished heads are closed in time, waiting answers are not', async (t) => {
  const clock = new FakeClock();
  const strict = createServer({
    http: handler,
    clock,
    limits: { http1HeadersTimeoutMs: 400, http1KeepAliveTimeoutMs: 400 },
  });
  t.after(() => strict.destroy());
  const which = ports.push((await strict.listen({ host: '127.0.0.1', port: 0 })).port) - 1;
  const time = setInterval(() => clock.advance(20), 5);
  t.after(() => clearInterval(time));
  const idle = open(which);
  idle.socket.write('GET / HTTP/1.1\r\nHost: h\r\n\r\n');
  const half = open(which);
  half.socket.write('GET / HTTP/1.1\r\nHost:');
  const waiting = open(which);
  waiting.socket.write('GET /wait HTTP/1.1\r\nHost: h\r\n\r\n');
  await Promise.all([idle.closed, half.closed]);
  assert.match(half.text(), /^HTTP\/1\.1 408 /);
  await sleep(300);
  assert.equal(waiting.socket.destroyed, false);
  assert.match(waiting.text(), /^HTTP\/1\.1 200 OK\r\n/);
  const before = aborts;
  waiting.socket.destroy();
  await waiting.closed;
  await until(() => aborts === before + 1);
});

test('fuzz: mutated requests never throw and always end', async () => {
  const random = seededRandom(11);
  const below = (limit: number): number => random.nextUint32() % limit;
  const base = Buffer.from(
    'PUT /v2/keys/a HTTP/1.1\r\nHost: h\r\nContent-Length: 5\r\nX-A: b\r\n\r\nvalueGET / HTTP/1.1\r\nHost: h\r\n\r\n',
  );
  const peers: Promise<void>[] = [];
  for (let i = 0; i < Number(process.env['TEST_ROUNDS'] ?? 4_000) / 10; i++) {
    const bytes = Buffer.from(base);
    for (let n = below(4); n > 0; n--) bytes[below(bytes.length)] = below(256);
    const peer = open(0);
    peer.socket.end(below(3) === 0 ? bytes.subarray(0, below(bytes.length)) : bytes);
    peers.push(peer.closed);
    if (peers.length >= 50) await Promise.all(peers.splice(0));
  }
  await Promise.all(peers);
});

test('ending a response does not call the handler of the next request synchronously', async () => {
  const client = open(0);
  client.socket.write(
    'GET /held HTTP/1.1\r\nHost: h\r\n\r\nGET /next HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n',
  );
  await until(() => release !== undefined);
  const before = served;
  release?.();
  assert.equal(served, before);
  await client.closed;
  assert.equal(served, before + 1);
  assert.match(client.text(), /GET \/next/);
});
