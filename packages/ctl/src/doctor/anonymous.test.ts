import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { createServer as createTlsServer, type TlsOptions } from 'node:tls';
import { selfSignedFiles } from '@quorate/tls/issuing';
import { responds, unverifiedTls } from './anonymous.ts';
import { findWaiting } from './probes.ts';
import { scrape } from './scrape.ts';

const close = (socket: Socket): void => void socket.destroy();

async function listen(t: TestContext, server: Server): Promise<string> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close());
  return `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

async function closingAfterHandshake(t: TestContext): Promise<string> {
  return listen(t, createTlsServer(await keyPair(t), close));
}

async function keyPair(t: TestContext): Promise<TlsOptions> {
  const directory = mkdtempSync(join(tmpdir(), 'quorate-probe-'));
  t.after(() => rmSync(directory, { recursive: true }));
  const { certFile, keyFile } = await selfSignedFiles(directory, ['127.0.0.1'], 1);
  return { cert: readFileSync(certFile), key: readFileSync(keyFile) };
}

test('a port that requires a certificate responds, although its first alerts are lost', async (t) => {
  let losses = 3;
  const keys = await keyPair(t);
  const [losing, alerting] = [createTlsServer(keys, close), createTlsServer({ ...keys, requestCert: true })];
  const member = createServer((socket) => (losses-- > 0 ? losing : alerting).emit('connection', socket));
  assert.equal(await responds(await listen(t, member), 30_000), true);
});

test('a proxy without a backend does not respond, with or without TLS', async (t) => {
  assert.equal(await responds(await listen(t, createServer(close)), 30_000), false);
  assert.equal(await responds(await closingAfterHandshake(t), 30_000), false);
});

test('a TLS proxy without a backend is not taken for a member that rejects the client certificate', async (t) => {
  const { error, clientPort } = await scrape(await closingAfterHandshake(t), {
    tls: unverifiedTls(),
    timeoutMs: 30_000,
  });
  assert.equal(clientPort, 'closes', error);
});

test("a process waits at a closed endpoint if its conventional peer port requires a certificate, and is no member's", {
  skip: process.platform !== 'linux' && 'needs all of 127.0.0.0/8',
}, async (t) => {
  const server = createTlsServer({ ...(await keyPair(t)), requestCert: true });
  // The conventional ports are not free for the taking on 127.0.0.1.
  const host = `127.152.${process.pid % 256}.${1 + ((process.pid >> 8) % 254)}`;
  await once(server.listen(42_380, host), 'listening');
  t.after(() => server.close());
  const [url, settings] = [`http://${host}:42379`, { tls: undefined, timeoutMs: 30_000 }];
  assert.deepEqual(await findWaiting([{ url }], [], settings), [{ url, reason: undefined }]);
  assert.deepEqual(await findWaiting([{ url }], [`https://${host}:42380`], settings), []);
});
