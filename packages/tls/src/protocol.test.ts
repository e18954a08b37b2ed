import assert from 'node:assert/strict';
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { test } from 'node:test';
import { connect, createServer } from 'node:tls';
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
