// What is asked of a certificate's names.
import assert from 'node:assert/strict';
import { generateKeyPairSync, X509Certificate } from 'node:crypto';
import { test } from 'node:test';
import type { TLSSocket } from 'node:tls';
import { loadCommand } from '../config/index.ts';
import { makeCertificate } from './self-signed.ts';
import { peerVerifier } from './tls-verify.ts';

function connectionOf(commonName: string): TLSSocket {
  const leaf = { subject: `O=etcd\nCN=${commonName}` };
  return { getPeerX509Certificate: () => leaf } as unknown as TLSSocket;
}

test('peers may carry any of the allowed common names, and no other', () => {
  const command = loadCommand(
    ['--peer-cert-allowed-cn', 'first,second', '--peer-skip-client-san-verification'],
    {},
  );
  assert.ok(command.kind === 'serve');
  const verify = peerVerifier(command.config.peerTls, 'peer');
  assert.ok(verify !== undefined);
  assert.equal(verify(connectionOf('first')), undefined);
  assert.equal(verify(connectionOf('second')), undefined);
  assert.equal(verify(connectionOf('third')), 'client certificate authentication failed');
  assert.equal(verify(connectionOf('first,second')), 'client certificate authentication failed');
});

test('a peer may come from a link-local address, which has its interface with it', () => {
  const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const validity = { from: new Date(0), to: new Date('2100-01-01') };
  const leaf = new X509Certificate(makeCertificate(['fe80::1', '10.0.0.1'], privateKey, publicKey, validity));
  const command = loadCommand([], {});
  assert.ok(command.kind === 'serve');
  const verify = peerVerifier(command.config.peerTls, 'peer');
  const verdict = (remoteAddress: string) =>
    verify?.({ getPeerX509Certificate: () => leaf, remoteAddress } as unknown as TLSSocket);
  assert.equal(verdict('fe80::1%eth0'), undefined);
  assert.equal(verdict('::ffff:10.0.0.1'), undefined);
  assert.equal(verdict('fe80::2%eth0'), 'tls: the certificate is not valid for fe80::2');
});
