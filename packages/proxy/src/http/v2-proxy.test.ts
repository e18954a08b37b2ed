// The v2 proxy in front of scripted members.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { createServer as createHttpServer, get, type IncomingMessage, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { type TestContext, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { testDirectory } from '@quorate/base/testing';
import { createServer } from '@quorate/wire';
import { MAX_HTTP_BODY_BYTES } from '../limits.ts';
import { V2Proxy } from './v2-proxy.ts';

/** Members that do not respond to health checks. */
const frozenPorts = new Set<number | undefined>();

/** Returns the URL of a proxy whose two members both run `handler`. */
async function startProxy(t: TestContext, handler: RequestListener, readTimeoutMs = 0): Promise<string> {
  const urls: string[] = [];
  while (urls.length < 2) {
    const member = createHttpServer((request, response) => {
      if (request.url === '/members') response.end(JSON.stringify([{ peerURLs: urls, clientURLs: urls }]));
      else if (request.url?.startsWith('/health')) {
        if (!frozenPorts.has(request.socket.localPort)) response.end();
      } else handler(request, response);
    });
    t.after(() => member.close().closeAllConnections());
    await once(member.listen(0, '127.0.0.1'), 'listening');
    urls.push(`http://127.0.0.1:${(member.address() as AddressInfo).port}`);
  }
  const dataDir = testDirectory();
  const times = {
    refreshIntervalMs: 60_000,
    failureWaitMs: 0,
    dialTimeoutMs: 0,
    writeTimeoutMs: 0,
    readTimeoutMs,
  };
  const logged: string[] = [];
  const logger = { info: (line: string) => logged.push(line), warn: () => {} };
  const proxy = new V2Proxy({ ...times, dataDir, peerUrls: urls, readOnly: false, logger });
  const server = createServer({ http: proxy.http });
  t.after(() => {
    server.destroy();
    proxy.close();
    rmSync(dataDir, { recursive: true });
  });
  while (logged.length === 0) await sleep(5);
  return `http://127.0.0.1:${(await server.listen({ host: '127.0.0.1' })).port}/v2/keys/k`;
}

test('after a lost connection a read is repeated and a write is not', async (t) => {
  const methods: unknown[] = [];
  const url = await startProxy(t, ({ method, socket }) => {
    methods.push(method);
    socket.destroy();
  });
  assert.match(await (await fetch(url, { method: 'POST' })).text(), /may have been applied/);
  assert.equal((await fetch(url)).status, 502);
  assert.deepEqual(methods, ['POST', 'GET', 'GET']);
});

test('requests stay with one member until it hangs; then a read moves and a write fails', async (t) => {
  t.after(() => frozenPorts.clear());
  const url = await startProxy(t, ({ socket }, response) => {
    if (!frozenPorts.has(socket.localPort)) response.end(String(socket.localPort));
  });
  const port = async (): Promise<number> => Number(await (await fetch(url)).text());
  const first = await port();
  assert.deepEqual([await port(), await port()], [first, first]);
  frozenPorts.add(first);
  const [second, write] = await Promise.all([port(), fetch(url, { method: 'PUT' })]);
  assert.ok(second > 0 && second !== first);
  assert.match(await write.text(), /failed its health checks.*may have been applied/);
  frozenPorts.clear();
  assert.deepEqual([await port(), await port()], [second, second]);
});

test('a truncated response is an error for the client', async (t) => {
  const url = await startProxy(t, (_, response) => response.write('{"half', () => response.destroy()));
  await assert.rejects(async () => (await fetch(url)).text());
});

test('a long poll continues on another member from its index', async (t) => {
  const url = await startProxy(t, (request, response) => {
    response.writeHead(200, { 'X-Etcd-Index': 7 }).flushHeaders();
    if (request.url?.includes('waitIndex')) response.end(request.url);
    else request.socket.end();
  });
  assert.equal(await (await fetch(`${url}?wait=true`)).text(), '/v2/keys/k?wait=true&waitIndex=8');
});

test('a silent member runs into the read timeout', async (t) => {
  const url = await startProxy(t, () => {}, 20);
  assert.match(await (await fetch(url, { method: 'PUT' })).text(), /read timeout/);
});

test('bodies are forwarded with their length and the client address, up to the limit', async (t) => {
  const url = await startProxy(t, (request, response) => {
    void text(request).then((body) => response.end(`${body} from ${request.headers['x-forwarded-for']}`));
  });
  const chunked = await fetch(url, { method: 'DELETE', body: new Blob(['body']).stream(), duplex: 'half' });
  assert.equal(await chunked.text(), 'body from 127.0.0.1');
  assert.equal(
    (await fetch(url, { method: 'PUT', body: Buffer.alloc(MAX_HTTP_BODY_BYTES + 1) })).status,
    413,
  );
});

test('a client that does not read holds the member back, and releases it by leaving', async (t) => {
  const chunk = Buffer.alloc(1024 * 1024);
  let chunks = 0;
  let closed: Promise<unknown> | undefined;
  const url = await startProxy(t, (_, response) => {
    closed = once(response, 'close');
    const write = (): boolean => ++chunks < 200 && response.write(chunk);
    response.on('drain', write);
    write();
  });
  const response = await new Promise<IncomingMessage>((resolve) => get(url, resolve));
  for (let before = -1; before !== chunks; await sleep(100)) before = chunks;
  assert.ok(chunks < 100, `the member sent ${chunks} MiB`);
  response.destroy();
  await closed;
});
