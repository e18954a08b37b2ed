import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { createServer as createTlsServer } from 'node:tls';
import { selfSignedFiles } from '@quorate/tls';
import { responds } from './anonymous.ts';

async function probe(server: Server): Promise<boolean> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  return responds(`https://127.0.0.1:${port}`, 30_000).finally(() => server.close());
}

// A peer port that requires a certificate may close the connection before its alert arrives.
test('a port that closes the connection after the TLS handshake responds, unlike one that closes it before', async (t) => {
  const close = (socket: Socket): void => void socket.destroy();
  const directory = mkdtempSync(join(tmpdir(), 'quorate-probe-'));
  t.after(() => rmSync(directory, { recursive: true }));
  const { certFile, keyFile } = await selfSignedFiles(directory, ['127.0.0.1'], 1);
  const [cert, key] = [readFileSync(certFile), readFileSync(keyFile)];
  assert.equal(await probe(createTlsServer({ cert, key }, close)), true);
  assert.equal(await probe(createServer(close)), false);
});
