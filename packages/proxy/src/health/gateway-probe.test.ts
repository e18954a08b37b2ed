import assert from 'node:assert/strict';
import { once } from 'node:events';
import fs, { readFileSync, rmSync } from 'node:fs';
import { createServer as createHttpServer, type RequestListener } from 'node:http';
import { createServer as createHttpsServer } from 'node:https';
import { syncBuiltinESMExports } from 'node:module';
import { type AddressInfo, createServer, type Server } from 'node:net';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { testDirectory } from '@quorate/base/testing';
import { parseEndpoint } from '@quorate/client';
import { selfSignedFiles } from '@quorate/tls/issuing';
import { GatewayProbe } from './gateway-probe.ts';

const directory = testDirectory();
const { certFile, keyFile } = await selfSignedFiles(directory, ['127.0.0.1'], 1);
const tls = { cert: readFileSync(certFile), key: readFileSync(keyFile) };
rmSync(directory, { recursive: true });

const noLeader: RequestListener = (_, response) => response.writeHead(503).end();

async function checkOf(t: TestContext, server: Server): Promise<() => Promise<string>> {
  const probe = new GatewayProbe();
  t.after(() => {
    probe.close();
    server.close();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const endpoint = parseEndpoint(`127.0.0.1:${(server.address() as AddressInfo).port}`);
  return () => probe.check(endpoint);
}

test('a member without a leader is unhealthy, with and without TLS', async (t) => {
  for (const server of [createHttpServer(noLeader), createHttpsServer(tls, noLeader)])
    assert.equal(await (await checkOf(t, server))(), 'unhealthy');
});

test('a member that requires a client certificate passes by starting a handshake', async (t) => {
  const server = createHttpsServer({ ...tls, requestCert: true, rejectUnauthorized: true });
  const check = await checkOf(t, server);
  assert.equal(await check(), 'healthy');
  let connections = 0;
  server.on('connection', () => connections++);
  assert.deepEqual([await check(), connections], ['healthy', 1]);
  server.removeAllListeners('connection').on('connection', (socket) => socket.resume());
  assert.equal(await check(), 'unhealthy');
});

test("a check does not load the system's roots, which can take longer than its timeout", async (t) => {
  const roots = join(directory, 'roots.pem');
  const { env } = process;
  const read = t.mock.method(fs, 'readFileSync');
  process.env = { ...env, SSL_CERT_FILE: roots };
  syncBuiltinESMExports();
  t.after(() => {
    process.env = env;
    read.mock.restore();
    syncBuiltinESMExports();
  });
  const server = createHttpsServer({ ...tls, requestCert: true, rejectUnauthorized: true });
  assert.equal(await (await checkOf(t, server))(), 'healthy');
  assert.ok(!read.mock.calls.some((call) => call.arguments[0] === roots));
});

test('a closed port is not mistaken for a frozen member', async (t) => {
  const server = createServer();
  const check = await checkOf(t, server);
  await once(server.close(), 'close');
  assert.equal(await check(), 'unknown');
});
