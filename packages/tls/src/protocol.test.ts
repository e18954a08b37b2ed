import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { test } from 'node:test';
import { connect, createServer, type TLSSocket, type TlsOptions } from 'node:tls';
import { connectTls } from './connect.ts';
import { protocolOptions } from './protocol.ts';
import { issue } from './testing/pki.ts';

test('TLS 1.3 prefers AES-128 like Go, and still accepts the other suites', async (t) => {
  const { cert, key } = await issue();
  const server = createServer({ cert, key, ...protocolOptions({}) }, (socket) => socket.end());
  t.after(() => server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const negotiated = async (options = {}) => {
    const { port } = server.address() as AddressInfo;
    const socket = connect({ host: '127.0.0.1', port, ...options, rejectUnauthorized: false });
    await once(socket.resume(), 'secureConnect');
    return socket.getCipher().name;
  };
  assert.equal(await negotiated(), 'TLS_AES_128_GCM_SHA256');
  for (const name of ['TLS_AES_256_GCM_SHA384', 'TLS_CHACHA20_POLY1305_SHA256'])
    assert.equal(await negotiated({ ciphers: name }), name);
  assert.equal(await negotiated({ maxVersion: 'TLSv1.2' }), 'ECDHE-ECDSA-AES128-GCM-SHA256');
});

test("by default, neither side accepts a suite outside Go's defaults", async (t) => {
  const { cert, key } = await issue({
    keys: generateKeyPairSync('rsa', { modulusLength: 2048 }),
    issuer: await issue(),
  });
  const shakesHands = async (options: TlsOptions, dial: (port: number) => TLSSocket): Promise<boolean> => {
    const server = createServer({ cert, key, ...options, maxVersion: 'TLSv1.2' }, (socket) => socket.end());
    t.after(() => server.close());
    await once(server.listen(0, '127.0.0.1'), 'listening');
    return once(dial((server.address() as AddressInfo).port).resume(), 'secureConnect').then(
      () => true,
      () => false,
    );
  };
  const client = { host: '127.0.0.1', rejectUnauthorized: false };
  const suites = {
    'ECDHE-RSA-AES128-GCM-SHA256': true,
    'AES128-GCM-SHA256': false,
    'ECDHE-RSA-AES128-SHA256': false,
  };
  for (const [ciphers, expected] of Object.entries(suites)) {
    assert.equal(
      await shakesHands(protocolOptions({}), (port) => connect({ ...client, port, ciphers })),
      expected,
      ciphers,
    );
    assert.equal(
      await shakesHands({ ciphers }, (port) => connectTls({ ...client, port })),
      expected,
      ciphers,
    );
  }
  const chosen = protocolOptions({ cipherSuites: ['TLS_RSA_WITH_AES_128_GCM_SHA256'] });
  assert.equal(await shakesHands(chosen, (port) => connectTls({ ...client, ...chosen, port })), true);
});
