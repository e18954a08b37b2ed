// Which requests the host whitelist lets through, over every protocol that carries them.
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { request as requestHttp } from 'node:http';
import { type ClientHttp2Session, connect as connectHttp2 } from 'node:http2';
import { request as requestHttps } from 'node:https';
import { after, before, test } from 'node:test';
import { testDirectory } from '@quorate/base/testing';
import { createServer, type HttpRequest, type HttpResponse, type WireServer } from '@quorate/wire';
import { testKeyPair } from '../../lifecycle/tls/testing/key-pair.ts';
import { createGuard, createUpgradeGuard, type GuardOptions } from './http-guard.ts';

let server: WireServer;
let plainPort = 0;
let tlsPort = 0;

before(async () => {
  const guard = createGuard({ cors: [], hostWhitelist: ['allowed.example', '::1'] });
  server = createServer({
    http: (request, response) => {
      if (!guard(request, response)) response.end('in');
    },
  });
  const directory = testDirectory();
  const tls = await testKeyPair(directory, ['localhost']);
  rmSync(directory, { recursive: true });
  plainPort = (await server.listen({ host: '127.0.0.1', port: 0 })).port;
  tlsPort = (await server.listen({ host: '127.0.0.1', port: 0, tls })).port;
});
after(() => server.destroy());

function http1(secure: boolean, host: string): Promise<number> {
  const send = secure ? requestHttps : requestHttp;
  const options = {
    host: '127.0.0.1',
    port: secure ? tlsPort : plainPort,
    headers: { host },
    agent: false as const,
  };
  return new Promise((resolve, reject) => {
    const call = send({ ...options, rejectUnauthorized: false }, (response) => {
      response.resume();
      resolve(response.statusCode ?? 0);
    });
    call.on('error', reject);
    call.end();
  });
}

function http2(secure: boolean, host: string): Promise<number> {
  const url = secure ? `https://127.0.0.1:${tlsPort}` : `http://127.0.0.1:${plainPort}`;
  const session: ClientHttp2Session = connectHttp2(url, { rejectUnauthorized: false });
  return new Promise<number>((resolve, reject) => {
    const call = session.request({ ':authority': host });
    call.on('response', (headers) => resolve(headers[':status'] ?? 0));
    call.on('error', reject);
    call.resume();
  }).finally(() => session.close());
}

for (const [name, ask] of [
  ['HTTP/1.1', http1],
  ['HTTP/2', http2],
] as const) {
  test(`${name}: without TLS only hosts of the whitelist are served, with TLS all are`, async () => {
    assert.equal(await ask(false, 'allowed.example:2379'), 200);
    assert.equal(await ask(false, 'allowed.example'), 200);
    assert.equal(await ask(false, '[::1]:2379'), 200);
    assert.equal(await ask(false, '[::1]'), 200);
    assert.equal(await ask(false, 'other.example'), 421);
    assert.equal(await ask(true, 'other.example'), 200);
  });
}

test('websockets are kept from hosts and origins that are not allowed', () => {
  const mayUpgrade = createUpgradeGuard({ cors: ['https://ui.example'], hostWhitelist: ['allowed.example'] });
  const ask = (host: string, origin?: string): boolean =>
    mayUpgrade({ headers: { host, origin }, socket: {} } as unknown as HttpRequest);
  assert.equal(ask('allowed.example:2379'), true);
  assert.equal(ask('allowed.example', 'https://ui.example'), true);
  assert.equal(ask('allowed.example', 'http://allowed.example'), true);
  assert.equal(ask('allowed.example', 'http://other.example'), false);
  assert.equal(ask('other.example'), false);
});

/** The status and the allowed origin that the guard gives a request; 200 if it lets the request through. */
function decide(options: GuardOptions, method: string, headers: Record<string, string>): string {
  let allowed = '';
  const response = {
    statusCode: 200,
    setHeader(name: string, value: string) {
      if (name === 'Access-Control-Allow-Origin') allowed = ` ${value}`;
    },
    writeHead(status: number) {
      this.statusCode = status;
    },
    end() {},
  };
  const request = { method, headers: { host: '127.0.0.1:2379', ...headers }, socket: {} };
  const guard = createGuard(options, () => ['http://m2.example:2379', 'unix://m3']);
  guard(request as unknown as HttpRequest, response as unknown as HttpResponse);
  return `${response.statusCode}${allowed}`;
}

test('with a list, another origin can neither write nor open a WebSocket', () => {
  const listed = { cors: ['http://app.example'], hostWhitelist: [] };
  for (const origin of ['http://other.example', 'null', 'http://app.example:81', 'http://127.0.0.1:80']) {
    for (const method of ['POST', 'PUT', 'DELETE']) assert.equal(decide(listed, method, { origin }), '403');
    assert.equal(decide(listed, 'GET', { origin, 'sec-websocket-key': 'k' }), '403');
    assert.equal(decide(listed, 'GET', { origin }), '200');
    assert.equal(decide({ ...listed, cors: ['*'] }, 'POST', { origin }), '200 *');
  }
  for (const origin of ['http://app.example', 'http://127.0.0.1:2379'])
    assert.equal(decide(listed, 'POST', { origin }), `200 ${origin}`);
  assert.equal(decide(listed, 'POST', {}), '200');
});

test("same-origin admits the members' pages, under the member's own host names", () => {
  const options = {
    cors: ['same-origin'],
    hostWhitelist: ['*'],
    listenClientUrls: [{ url: 'http://127.0.0.1:2379' }],
    advertiseClientUrls: ['http://m1.example:2379'],
  };
  for (const origin of ['http://m1.example:2379', 'http://m2.example:2379'])
    assert.equal(decide(options, 'POST', { origin }), `200 ${origin}`);
  for (const origin of ['http://m2.example', 'null', 'same-origin'])
    assert.equal(decide(options, 'POST', { origin }), '403');
  for (const host of ['M1.example:2379', 'localhost:1'])
    assert.equal(decide(options, 'GET', { host }), '200');
  for (const host of ['rebound.example:2379', '10.0.0.1:2379', '*'])
    assert.equal(decide(options, 'POST', { host, origin: `http://${host}` }), '421');
  const everywhere = { ...options, listenClientUrls: ['http://0.0.0.0:2379'], hostWhitelist: ['service'] };
  for (const host of ['10.0.0.1:2379', '[fd00::1]:2379', 'service:2379'])
    assert.equal(decide(everywhere, 'GET', { host }), '200');
  assert.equal(decide(everywhere, 'GET', { host: 'rebound.example' }), '421');
});
