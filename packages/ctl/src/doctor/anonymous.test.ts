import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { createServer as createTlsServer } from 'node:tls';
import { selfSignedFiles } from '@quorate/tls';
import { responds, unverifiedTls } from './anonymous.ts';
import { scrape } from './scrape.ts';

const close = (socket: Socket): void => void socket.destroy();

async function listen(t: TestContext, server: Server): Promise<string> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close());
  return `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

async function closingAfterHandshake(t: TestContext): Promise<string> {
  const directory = mkdtempSync(join(tmpdir(), 'quorate-probe-'));
  t.after(() => rmSync(directory, { recursive: true }));
  const { certFile, keyFile } = await selfSignedFiles(directory, ['127.0.0.1'], 1);
  return listen(t, createTlsServer({ cert: readFileSync(certFile), key: readFileSync(keyFile) }, close));
}

// A peer port that requires a certificate may close the connection before its alert arrives.
test('a port that closes the connection after the TLS handshake responds, unlike one that closes it before', async (t) => {
  assert.equal(await responds(await closingAfterHandshake(t), 30_000), true);
  assert.equal(await responds(await listen(t, createServer(close)), 30_000), false);
});

test('a TLS proxy without a backend is not taken for a member that rejects the client certificate', async (t) => {
  const { error, clientPort } = await scrape(await closingAfterHandshake(t), {
    tls: unverifiedTls(),
    timeoutMs: 30_000,
  });
  assert.equal(clientPort, 'closes', error);
});
