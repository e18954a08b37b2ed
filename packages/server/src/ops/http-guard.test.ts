// Which requests the host whitelist lets through, over every protocol that carries them.
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { request as requestHttp } from 'node:http';
import { type ClientHttp2Session, connect as connectHttp2 } from 'node:http2';
import { request as requestHttps } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { createServer, type HttpRequest, type WireServer } from '@quorate/wire';
import { testKeyPair } from '../tls/testing/key-pair.ts';
import { createGuard, createUpgradeGuard } from './http-guard.ts';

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
  const directory = mkdtempSync(join(tmpdir(), 'quorate-guard-'));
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
