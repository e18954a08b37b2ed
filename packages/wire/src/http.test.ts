// HTTP/1.1 and plain HTTP/2 on the port that serves gRPC.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { request as httpRequest } from 'node:http';
import { type ClientHttp2Session, connect as connectHttp2 } from 'node:http2';
import { connect, type Socket } from 'node:net';
import { after, before, type TestContext, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect as connectTls, type TLSSocket } from 'node:tls';
import { FakeClock, needsUnix, until } from '@quorate/base/testing';
import { connectGrpc } from './client.ts';
import { GrpcRouter } from './grpc/router.ts';
import { PREFACE } from './h2/frame.ts';
import { DEFAULT_LIMITS, TCP_KEEPALIVE_DELAY_MS } from './limits.ts';
import { createServer, type WireServer } from './server.ts';
import { frame, headerBlock, uint32 } from './testing/raw-peer.ts';
import { TEST_CERTIFICATE, TEST_KEY } from './testing/test-certificate.ts';
import type { HttpHandler } from './types.ts';

let server: WireServer;
let port: number;
let tlsPort: number;
const aborted: string[] = [];

const handler: HttpHandler = (request, response) => {
  if (request.url === '/big') {
    response.setHeader('content-type', 'application/octet-stream');
    let left = 100;
    const chunk = Buffer.alloc(50_000, 5);
    const more = (): void => {
      while (left > 0) {
        left--;
        if (!response.write(chunk)) return;
      }
      if (!response.writableEnded) response.end();
    };
    // Whoever is told to wait is told to go on, also when the kernel has taken everything at once.
    response.on('drain', more);
    more();
    return;
  }
  if (request.url === '/hang') {
    response.on('close', () => {
      aborted.push(request.httpVersion);
      // Handlers do not always notice in time.
      response.write('too late');
      setTimeout(() => response.end('much too late'), 1);
    });
    response.writeHead(200);
    response.flushHeaders();
    return;
  }
  if (request.url === '/empty') {
    response.statusCode = 204;
    response.end();
    return;
  }
  const chunks: Buffer[] = [];
  request.on('data', (chunk) => chunks.push(chunk));
  request.on('end', () => {
    response.setHeader('X-Echo', 'yes');
    const body = Buffer.concat(chunks);
    const text = body.length > 100 ? `${body.length} bytes` : body.toString();
    response.statusCode = 201;
    response.end(`${request.method} ${request.url} ${request.headers['host']} ${text}`);
  });
};

before(async () => {
  server = createServer({
    grpc: new GrpcRouter().unary('/t.T/Echo', (call, message) => call.reply(message)),
    http: handler,
    upgrade: (request, socket, head) => {
      if (request.url !== '/ws') return false;
      socket.write(`HTTP/1.1 101 Switching Protocols\r\nUpgrade: ${request.headers['upgrade']}\r\n\r\n`);
      socket.end(head);
      return true;
    },
  });
  port = (await server.listen({ host: '127.0.0.1', port: 0 })).port;
  tlsPort = (
    await server.listen({ host: '127.0.0.1', port: 0, tls: { cert: TEST_CERTIFICATE, key: TEST_KEY } })
  ).port;
});

after(() => server.destroy());

/** The port of a server whose time limits are so short that a busy machine may break them with any request. */
async function impatientPort(t: TestContext): Promise<number> {
  const impatient = createServer({
    http: handler,
    limits: { handshakeTimeoutMs: 300, http1HeadersTimeoutMs: 200 },
  });
  t.after(() => impatient.destroy());
  return (await impatient.listen({ host: '127.0.0.1', port: 0 })).port;
}

interface Answer {
  readonly status: number;
  readonly headers: Record<string, string | string[] | undefined>;
  readonly body: Buffer;
}

function over1(method: string, path: string, body?: Buffer): Promise<Answer> {
  return new Promise((resolve, reject) => {
    const request = httpRequest(
      { host: '127.0.0.1', port, method, path, headers: { host: 'h' } },
      (response) => {
        const chunks: Buffer[] = [];
        response.on('data', (chunk: Buffer) => chunks.push(chunk));
        response.on('end', () =>
          resolve({
            status: response.statusCode ?? 0,
            headers: response.headers,
            body: Buffer.concat(chunks),
          }),
        );
      },
    );
    request.on('error', reject);
    request.end(body);
  });
}

function over2(session: ClientHttp2Session, method: string, path: string, body?: Buffer): Promise<Answer> {
  return new Promise((resolve, reject) => {
    const stream = session.request({ ':method': method, ':path': path, ':authority': 'h' });
    const chunks: Buffer[] = [];
    let status = 0;
    let headers: Answer['headers'] = {};
    stream.on('response', (seen) => {
      status = seen[':status'] ?? 0;
      headers = seen as Answer['headers'];
    });
    stream.on('data', (chunk: Buffer) => chunks.push(chunk));
    stream.on('end', () => resolve({ status, headers, body: Buffer.concat(chunks) }));
    stream.on('error', reject);
    stream.end(body);
  });
}

test('the same handler answers HTTP/1.1 and HTTP/2 alike', async () => {
  const session = connectHttp2(`http://127.0.0.1:${port}`);
  for (const ask of [
    (method: string, path: string, body?: Buffer) => over1(method, path, body),
    (method: string, path: string, body?: Buffer) => over2(session, method, path, body),
  ]) {
    const get = await ask('GET', '/a?b=c');
    assert.equal(get.status, 201);
    assert.equal(get.headers['x-echo'], 'yes');
    assert.equal(get.body.toString(), 'GET /a?b=c h ');
    assert.equal(get.headers['content-length'], String(get.body.length));
    assert.equal((await ask('PUT', '/p', Buffer.from('body'))).body.toString(), 'PUT /p h body');
    assert.equal(
      (await ask('POST', '/p', Buffer.alloc(3_000_000))).body.toString(),
      'POST /p h 3000000 bytes',
    );
    const head = await ask('HEAD', '/h');
    assert.equal(head.status, 201);
    assert.equal(head.body.length, 0);
    assert.equal((await ask('DELETE', '/empty')).status, 204);
    const big = await ask('GET', '/big');
    assert.equal(big.body.length, 5_000_000);
  }
  session.close();
});

test('many HTTP/2 requests at once', async () => {
  const session = connectHttp2(`http://127.0.0.1:${port}`);
  const answers = await Promise.all(Array.from({ length: 200 }, (_, i) => over2(session, 'GET', `/${i}`)));
  for (const [i, answer] of answers.entries()) assert.equal(answer.body.toString(), `GET /${i} h `);
  session.close();
});

test('a client that goes away closes the response', async () => {
  const session = connectHttp2(`http://127.0.0.1:${port}`);
  const stream = session.request({ ':path': '/hang' });
  await new Promise((resolve) => stream.once('response', resolve));
  stream.close(8);
  const plain = httpRequest({ host: '127.0.0.1', port, path: '/hang' });
  plain.on('error', () => undefined);
  plain.end();
  await new Promise((resolve) => plain.once('response', resolve));
  plain.destroy();
  await until(() => aborted.length >= 2, 3000);
  assert.deepEqual([...aborted].sort(), ['1.1', '2.0']);
  session.close();
});

test('an answer that waits for another one hears, too, that its client has gone', async () => {
  const before = aborted.length;
  const socket = connect({ host: '127.0.0.1', port });
  socket.write('GET /hang HTTP/1.1\r\nHost: h\r\nTE: trailers\r\n\r\n'.repeat(20));
  await new Promise((resolve) => socket.once('data', resolve));
  socket.destroy();
  await until(() => aborted.length >= before + 20, 3000);
  assert.equal(aborted.length, before + 20);
});

test('TLS: ALPN chooses, and without ALPN the first bytes do', async () => {
  const answer = (protocols: string[] | undefined): Promise<string> =>
    new Promise((resolve, reject) => {
      const socket = connectTls({
        host: '127.0.0.1',
        port: tlsPort,
        ca: TEST_CERTIFICATE,
        servername: 'localhost',
        ...(protocols === undefined ? {} : { ALPNProtocols: protocols }),
      });
      socket.on('secureConnect', () =>
        socket.write('GET /x HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n'),
      );
      let text = '';
      socket.on('data', (chunk: Buffer) => {
        text += chunk.toString('latin1');
      });
      socket.on('end', () => resolve(text));
      socket.on('error', reject);
    });
  assert.match(await answer(['http/1.1']), /^HTTP\/1\.1 201 /);
  assert.match(await answer(undefined), /^HTTP\/1\.1 201 /);
  const session = connectHttp2(`https://127.0.0.1:${tlsPort}`, { ca: TEST_CERTIFICATE });
  assert.equal((await over2(session, 'GET', '/x')).status, 201);
  session.close();
});

test('a target may name the host, as proxies are sent it: that host counts, and the rest is the target', async () => {
  const targets = ['http://a:1/x?y', 'HTTPS://b?y', 'http://c', '/http://d/'];
  const socket = connect({ host: '127.0.0.1', port });
  let text = '';
  socket.on('data', (chunk) => {
    text += chunk;
  });
  socket.end(targets.map((target) => `GET ${target} HTTP/1.1\r\nHost: h\r\n\r\n`).join(''));
  await once(socket, 'close');
  assert.deepEqual(text.match(/GET \S+ \S+/g), ['GET /x?y a:1', 'GET /?y b', 'GET / c', 'GET /http://d/ h']);
});

test('the first byte alone decides nothing; a keep-alive connection serves pipelined requests', async () => {
  const socket = connect({ host: '127.0.0.1', port });
  let text = '';
  socket.on('data', (chunk: Buffer) => {
    text += chunk.toString('latin1');
  });
  const ended = new Promise((resolve) => socket.on('end', resolve));
  for (const byte of Buffer.from('PUT /1 HTTP/1.1\r\nHost: h\r\nContent-Length: 2\r\n\r\nhi')) {
    socket.write(Buffer.from([byte]));
    await new Promise((resolve) => setImmediate(resolve));
  }
  socket.write('GET /2 HTTP/1.1\r\nHost: h\r\n\r\nGET /3 HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n');
  await ended;
  assert.match(text, /PUT \/1 h hi[\s\S]*GET \/2 h [\s\S]*GET \/3 h /);
});

test('bytes that are no protocol at all, and silence', async (t) => {
  const reply = (bytes: string, to = port): Promise<string> =>
    new Promise((resolve) => {
      const socket = connect({ host: '127.0.0.1', port: to });
      let text = '';
      socket.on('data', (chunk: Buffer) => {
        text += chunk.toString('latin1');
      });
      socket.on('error', () => undefined);
      socket.on('close', () => resolve(text));
      if (bytes !== '') socket.write(bytes, 'latin1');
    });
  assert.equal(await reply('\x16\x03\x01\x00\xa5\x01\x00'), '');
  assert.match(await reply(`GET / HTTP/1.1\r\nX: ${'y'.repeat(70_000)}\r\n\r\n`), /^HTTP\/1\.1 431 /);
  assert.match(await reply('GET / HTTP/1.1\r\nBad Header\r\n\r\n'), /^HTTP\/1\.1 400 /);
  assert.match(await reply('FROB / HTTP/1.1\r\nHost: h\r\n\r\n'), /^HTTP\/1\.1 405 /);
  assert.equal(await reply('HELO mail.example\r\n'), '');
  assert.equal(await reply('', await impatientPort(t)), '');
});

test('HTTP/1.1: a head that takes too long is cut off', async (t) => {
  const socket = connect({ host: '127.0.0.1', port: await impatientPort(t) });
  socket.on('error', () => undefined);
  let text = '';
  socket.on('data', (chunk: Buffer) => {
    text += chunk.toString('latin1');
  });
  socket.write('GET / HTTP/1.1\r\n');
  const drip = setInterval(() => socket.write('X: y\r\n'), 20);
  await new Promise((resolve) => socket.on('close', resolve));
  clearInterval(drip);
  assert.match(text, /^HTTP\/1\.1 408 |^$/);
});

test('HTTP/1.1: idle connections close with a graceful shutdown', { timeout: 20_000 }, async () => {
  const closing = createServer({ http: handler });
  const { port: closingPort } = await closing.listen({ host: '127.0.0.1', port: 0 });
  const socket = connect({ host: '127.0.0.1', port: closingPort });
  const closed = new Promise((resolve) => socket.on('close', resolve));
  socket.write('GET /1 HTTP/1.1\r\nHost: h\r\n\r\n');
  await new Promise((resolve) => socket.once('data', resolve));
  // The grace period outlasts the test's time-out, so the forced close cannot make it pass.
  await closing.closeGracefully(60_000);
  await closed;
});

test('an Upgrade request reaches its handler with the socket and what followed', async () => {
  const socket = connect({ host: '127.0.0.1', port });
  let text = '';
  socket.on('data', (chunk: Buffer) => {
    text += chunk.toString('latin1');
  });
  const closed = new Promise((resolve) => socket.on('close', resolve));
  socket.write('GET /first HTTP/1.1\r\nHost: h\r\n\r\n');
  await new Promise((resolve) => socket.once('data', resolve));
  socket.write('GET /ws HTTP/1.1\r\nHost: h\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\nframes');
  await closed;
  assert.match(
    text,
    /^HTTP\/1\.1 201 [\s\S]*HTTP\/1\.1 101 Switching Protocols\r\nUpgrade: websocket\r\n\r\nframes$/,
  );
});

test('an Upgrade request that its handler leaves alone is a plain one, with its body and those behind it', async () => {
  const socket = connect({ host: '127.0.0.1', port });
  let text = '';
  socket.on('data', (chunk: Buffer) => {
    text += chunk.toString('latin1');
  });
  const answered = async (end: string): Promise<void> => {
    while (!text.endsWith(end)) await new Promise((resolve) => socket.once('data', resolve));
  };
  const offer = 'Host: h\r\nConnection: Upgrade\r\nUpgrade: h2c\r\n';
  socket.write(`POST /a HTTP/1.1\r\n${offer}Transfer-Encoding: chunked\r\n\r\n3\r\nabc\r\n`);
  await sleep(20);
  socket.write('2\r\nde\r\n0\r\n\r\n');
  await answered('POST /a h abcde');
  socket.write(`PUT /b HTTP/1.1\r\n${offer}Content-Length: 2\r\n\r\nfg`);
  await answered('PUT /b h fg');
  socket.destroy();
});

test('curl, with prior knowledge of HTTP/2 and without', needsUnix('a curl with HTTP/2'), async (t) => {
  const curl = (...args: string[]): Promise<string> =>
    new Promise((resolve, reject) => {
      execFile('curl', ['-s', '-w', ' %{http_version}', ...args], (error, stdout) =>
        error === null ? resolve(stdout) : reject(error),
      );
    });
  try {
    await curl('--version');
  } catch {
    t.skip('no curl here');
    return;
  }
  const url = `http://127.0.0.1:${port}/c`;
  assert.equal(await curl('--http2-prior-knowledge', '-d', 'x=1', url), `POST /c 127.0.0.1:${port} x=1 2`);
  assert.equal(await curl(url), `GET /c 127.0.0.1:${port}  1.1`);
  assert.equal(await curl('--http2', url), `GET /c 127.0.0.1:${port}  1.1`);
});

test('a listener with TLS serves plain connections on the same port when told to', async () => {
  const tls = { cert: TEST_CERTIFICATE, key: TEST_KEY };
  const both = createServer({
    grpc: new GrpcRouter().unary('/t.T/Echo', (call, message) => call.reply(message)),
    http: (_request, response) => response.end('hello'),
  });
  const { port: bothPort } = await both.listen({ host: '127.0.0.1', port: 0, tls, plainToo: true });
  try {
    for (const options of [{}, { tls: { ca: TEST_CERTIFICATE } }]) {
      const channel = connectGrpc({ host: '127.0.0.1', port: bothPort }, options);
      assert.equal(Buffer.from(await channel.unary('/t.T/Echo', Buffer.from('x'))).toString(), 'x');
      channel.close();
    }
    assert.equal(await (await fetch(`http://127.0.0.1:${bothPort}/`)).text(), 'hello');
  } finally {
    both.destroy();
  }
});

test('a listener for gRPC alone ends connections of HTTP/1.1, and does not offer it', async () => {
  const tls = { cert: TEST_CERTIFICATE, key: TEST_KEY, ALPNProtocols: ['h2', 'http/1.1'] };
  const plain = await server.listen({ host: '127.0.0.1', port: 0, serve: 'grpc' });
  const secure = await server.listen({ host: '127.0.0.1', port: 0, serve: 'grpc', tls });
  await assert.rejects(fetch(`http://127.0.0.1:${plain.port}/empty`));

  const ask = (ALPNProtocols: string[] | undefined): Promise<string> =>
    new Promise((resolve, reject) => {
      const options = { host: '127.0.0.1', port: secure.port, rejectUnauthorized: false };
      const socket = connectTls({ ...options, ...(ALPNProtocols === undefined ? {} : { ALPNProtocols }) });
      let answer = '';
      socket.on('data', (chunk) => {
        answer += chunk;
      });
      socket.on('error', reject);
      socket.on('close', () => resolve(answer));
      socket.write('GET /empty HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n');
    });
  await assert.rejects(ask(['http/1.1']), 'nothing in common');
  assert.equal(await ask(undefined), '');

  for (const listener of [plain, secure]) {
    const options = listener === secure ? { tls: { ca: TEST_CERTIFICATE } } : {};
    const channel = connectGrpc({ host: '127.0.0.1', port: listener.port }, options);
    assert.equal(String(await channel.unary('/t.T/Echo', Buffer.from('hello'))), 'hello');
    channel.close();
    await listener.close();
  }
});

/** Timers of the kernel for connections to a local port: kind (2: keepalive) and time left. */
function kernelTimers(localPort: number): { readonly kind: number; readonly leftMs: number }[] {
  const rows = readFileSync('/proc/net/tcp', 'latin1').split('\n').slice(1, -1);
  const suffix = `:${localPort.toString(16).toUpperCase().padStart(4, '0')}`;
  return rows
    .map((row) => row.trim().split(/\s+/))
    .filter(([, local, , state]) => local?.endsWith(suffix) && state === '01')
    .map(([, , , , , timer = '']) => {
      const [kind = '', left = ''] = timer.split(':');
      return { kind: Number.parseInt(kind, 16), leftMs: Number.parseInt(left, 16) * 10 };
    });
}

const noTable = existsSync('/proc/net/tcp') ? false : 'the system does not tell';

test('idle clients are asked whether they are there, with TLS and without', { skip: noTable }, async (t) => {
  for (const [secure, localPort] of [
    [false, port],
    [true, tlsPort],
  ] as const) {
    const address = { host: '127.0.0.1', port: localPort };
    const socket = secure ? connectTls({ ...address, rejectUnauthorized: false }) : connect(address);
    t.after(() => socket.destroy());
    await new Promise<void>((resolve) => socket.once(secure ? 'secureConnect' : 'connect', resolve));
    // What was just sent has a timer of its own until it is acknowledged.
    let timers = kernelTimers(localPort);
    while (timers.length === 0 || timers.some(({ kind }) => kind === 1)) {
      await sleep(5);
      timers = kernelTimers(localPort);
    }
    for (const { kind, leftMs } of timers) {
      assert.equal(kind, 2);
      assert.ok(leftMs <= TCP_KEEPALIVE_DELAY_MS, `${leftMs} ms`);
    }
  }
});

test('a client that reads nothing is disconnected, also when half-closed or served by node:http', async (t) => {
  const clock = new FakeClock();
  let asked = 0;
  const body = Buffer.alloc(40_000_000, 'x');
  const large = createServer({
    clock,
    http: (_request, response) => {
      asked++;
      response.end(body);
    },
  });
  t.after(() => large.destroy());
  const { port: largePort } = await large.listen({ host: '127.0.0.1', port: 0 });
  const sent = async (): Promise<void> => {
    const before = large.stats().bytesSent;
    await sleep(20);
    if (large.stats().bytesSent > before) await sent();
  };
  const get = [
    [':method', 'GET'],
    [':scheme', 'http'],
    [':path', '/'],
  ] as const;
  const http2 = Buffer.concat([
    PREFACE,
    frame(4, 0, 0, Buffer.concat([Buffer.from([0, 4]), uint32(0x7000_0000)])),
    frame(8, 0, 0, uint32(0x7000_0000)),
    frame(1, 5, 1, headerBlock(get)),
  ]);
  for (const { request, ends } of [
    { request: 'GET / HTTP/1.1\r\nHost: h\r\n\r\n', ends: true },
    { request: http2, ends: true },
    { request: 'GET / HTTP/1.0\r\n\r\n', ends: false },
  ]) {
    const before = asked;
    const socket = connect({ host: '127.0.0.1', port: largePort, allowHalfOpen: true }).pause();
    socket.on('error', () => undefined);
    t.after(() => socket.destroy());
    socket.write(request);
    while (asked === before) await sleep(1);
    await sent();
    if (ends) socket.end();
    await sent();
    assert.equal(large.stats().connections, 1);
    clock.advance(DEFAULT_LIMITS.writeStallTimeoutMs + 5_000);
    await sleep(5);
    assert.equal(large.stats().connections, 0, String(request));
  }
});

test('a server that nobody is connected to sets no timers', async () => {
  const clock = new FakeClock();
  const lonely = createServer({ clock });
  const listener = await lonely.listen({ host: '127.0.0.1', port: 0 });
  assert.equal(clock.pendingTimers, 0);
  const socket = connect(listener.port, '127.0.0.1');
  while (clock.pendingTimers === 0) await new Promise((resolve) => setImmediate(resolve));
  clock.advance(10_000);
  assert.equal(clock.pendingTimers, 1, 'the connection is looked at');
  socket.destroy();
  while (lonely.stats().connections > 0) await new Promise((resolve) => setImmediate(resolve));
  clock.advance(10_000);
  assert.equal(clock.pendingTimers, 0);
  lonely.destroy();
});

test('a TLS connection whose certificate cannot be judged is refused, and nothing else happens', async (t) => {
  const refusals: string[] = [];
  const secure = createServer({
    tls: {
      cert: TEST_CERTIFICATE,
      key: TEST_KEY,
      verifyPeer: () => {
        throw new TypeError('not an address');
      },
    },
    onConnectionError: (error) => refusals.push(error.message),
  });
  t.after(() => secure.destroy());
  const { port: securePort } = await secure.listen({ host: '127.0.0.1', port: 0 });
  const peer = connectTls({ port: securePort, host: '127.0.0.1', rejectUnauthorized: false });
  peer.on('error', () => undefined);
  peer.resume();
  await new Promise((resolve) => peer.on('close', resolve));
  assert.deepEqual(refusals, ['not an address']);
});

test('a TLS connection that is gone is forgotten, whatever was being waited for', async () => {
  const clock = new FakeClock();
  const seen: TLSSocket[] = [];
  const verdicts = [
    () => undefined,
    () => Promise.reject(new Error('the list of revoked certificates is unreadable')),
    () => new Promise<undefined>(() => undefined),
  ];
  const secure = createServer({
    clock,
    tls: {
      cert: TEST_CERTIFICATE,
      key: TEST_KEY,
      verifyPeer: (socket) => {
        seen.push(socket);
        return verdicts[seen.length - 1]?.();
      },
    },
  });
  const { port: securePort } = await secure.listen({ host: '127.0.0.1', port: 0 });
  const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
  for (let i = 0; i < verdicts.length; i++) {
    // No ALPN and not a byte: the server cannot know what it will be.
    const peer = connectTls({ port: securePort, host: '127.0.0.1', rejectUnauthorized: false });
    peer.on('error', () => undefined);
    while (seen.length === i) await turn();
    await turn();
    peer.end();
    peer.destroy();
  }
  while (secure.stats().connections > 0) await turn();
  let looks = 0;
  for (const socket of seen) {
    const destroy = socket.destroy.bind(socket);
    socket.destroy = (error) => {
      looks++;
      return destroy(error);
    };
  }
  const another = connect(securePort, '127.0.0.1');
  while (secure.stats().connections === 0) await turn();
  clock.advance(DEFAULT_LIMITS.handshakeTimeoutMs + 2_000);
  another.destroy();
  secure.destroy();
  assert.equal(looks, 0);
});

test('a listener that opens after its server was closed does not stay open', async () => {
  const server = createServer({});
  const opening = server.listen({ host: '127.0.0.1', port: 0 });
  server.destroy();
  const { port } = await opening;
  const socket = connect({ host: '127.0.0.1', port });
  const [error] = (await once(socket, 'error')) as [NodeJS.ErrnoException];
  assert.equal(error.code, 'ECONNREFUSED');
});

test('a server that closes waits for answers, and not for events', async () => {
  const answers: (() => void)[] = [];
  const closing = createServer({
    // It stands still: nothing is cut because time is up.
    clock: new FakeClock(),
    http: (request, response) => {
      if (request.url === '/slow') answers.push(() => response.end('done'));
      else response.flushHeaders();
    },
  });
  const { port: closingPort } = await closing.listen({ host: '127.0.0.1', port: 0 });
  const ask = (request: string): { readonly socket: Socket; text: string } => {
    const peer = { socket: connect({ host: '127.0.0.1', port: closingPort }), text: '' };
    peer.socket.on('data', (chunk) => {
      peer.text += chunk;
    });
    peer.socket.write(`${request}\r\nHost: h\r\n\r\n`);
    return peer;
  };
  const waiting = [ask('GET /wait HTTP/1.1'), ask('GET /wait HTTP/1.1\r\nTE: trailers')];
  const session = connectHttp2(`http://127.0.0.1:${closingPort}`);
  const stream = session.request({ ':path': '/wait' });
  stream.on('error', () => undefined);
  await Promise.all([once(stream, 'response'), ...waiting.map(({ socket }) => once(socket, 'data'))]);
  waiting.push(
    ask('GET /slow HTTP/1.1'),
    ask('GET /slow HTTP/1.1\r\nTE: trailers'),
    ask('GET /slow HTTP/1.1'),
  );
  while (answers.length < 3) await new Promise((resolve) => setImmediate(resolve));
  // One has its answer in the turn in which the server closes.
  answers[0]?.();
  const closed = closing.closeGracefully(1);
  setTimeout(() => {
    for (const answer of answers) answer();
  }, 20);
  await closed;
  const texts = await Promise.all(
    waiting.map(async (peer) => {
      if (!peer.socket.destroyed) await once(peer.socket, 'close');
      return peer.text.split('\r\n\r\n')[1];
    }),
  );
  assert.deepEqual(texts, ['', '', 'done', 'done', 'done']);
  session.destroy();
});

test('HTTP/2: who has an answer while it still sends may finish, or is stopped after a while', async () => {
  const clock = new FakeClock();
  const early = createServer({
    clock,
    http: (_request, response) => {
      response.statusCode = 403;
      response.end('no');
    },
  });
  const { port: earlyPort } = await early.listen({ host: '127.0.0.1', port: 0 });
  const session = connectHttp2(`http://127.0.0.1:${earlyPort}`);
  for (const mayFinish of [true, false]) {
    const stream = session.request({ ':method': 'POST', ':path': '/' });
    const closed = once(stream, 'close');
    let text = '';
    stream.on('data', (chunk) => {
      text += chunk;
    });
    stream.write(Buffer.alloc(100_000));
    await once(stream, 'end');
    assert.equal(text, 'no');
    // More than any window.
    await new Promise((resolve) => stream.write(Buffer.alloc(5 * DEFAULT_LIMITS.streamWindowBytes), resolve));
    assert.equal(stream.closed, false);
    if (mayFinish) stream.end();
    else clock.advance(5_000);
    await closed;
    assert.equal(stream.rstCode, 0);
  }
  session.close();
  await early.closeGracefully(1);
  assert.equal(clock.pendingTimers, 0);
});
