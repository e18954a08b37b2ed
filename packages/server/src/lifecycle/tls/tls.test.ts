// From a member's flags to its TLS. Verification itself is tested in test/src/tls.

import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import dns, { Resolver } from 'node:dns/promises';
import { copyFileSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { testDirectory } from '@quorate/base/testing';
import { selfSignedFiles } from '@quorate/tls/issuing';
import { createServer } from '@quorate/wire';
import { loadCommand } from '../../config/index.ts';
import { silentLogger } from '../../logging/logger.ts';
import { PeerHttpClient } from '../../peer/http/client.ts';
import { sourceMismatch } from './peer-source.ts';
import { testKeyPair } from './testing/key-pair.ts';
import { type MemberTls, memberTls } from './tls.ts';

const directory = testDirectory();
const path = (name: string): string => join(directory, name);
const pair = await testKeyPair(directory, ['cluster.example']);
const other = await testKeyPair(path('other'), ['fe80::1', '10.0.0.1']);
after(() => rmSync(directory, { recursive: true }));

async function tlsOf(...flags: string[]): Promise<MemberTls> {
  const command = loadCommand(flags, {});
  assert.ok(command.kind === 'serve');
  return memberTls(command.config, silentLogger);
}

test('the pair for outgoing connections is checked at startup', async () => {
  for (const prefix of ['--', '--peer-']) {
    const flags = [
      `${prefix}cert-file`,
      path('cert.pem'),
      `${prefix}key-file`,
      path('key.pem'),
      `${prefix}client-cert-file`,
      path('other/cert.pem'),
    ];
    await assert.rejects(tlsOf(...flags), /must be given together/);
    await assert.rejects(tlsOf(...flags, `${prefix}client-key-file`, path('key.pem')), /does not match/);
    await tlsOf(...flags, `${prefix}client-key-file`, path('other/key.pem'));
  }
});

test('requiring client certificates needs a CA file', async () => {
  for (const prefix of ['--', '--peer-']) {
    const own = [`${prefix}cert-file=${path('cert.pem')}`, `${prefix}key-file=${path('key.pem')}`];
    for (const certificate of [own, [`${prefix}auto-tls`]]) {
      const flags = [`--data-dir=${path('verifying')}`, ...certificate, `${prefix}client-cert-auth`];
      await assert.rejects(tlsOf(...flags), new RegExp(`auth needs ${prefix}trusted-ca-file`));
      await tlsOf(...flags, `${prefix}trusted-ca-file=${path('cert.pem')}`);
    }
  }
});

test('a port without a certificate ignores the demand for client certificates, as in etcd', async () => {
  const { clients, peers } = await tlsOf('--client-cert-auth', '--peer-client-cert-auth');
  assert.deepEqual([clients, peers], [undefined, undefined]);
});

test('link-local and IPv4-mapped source addresses are matched with the certificate', () => {
  const verdict = (remoteAddress: string): unknown =>
    sourceMismatch(new X509Certificate(other.cert), { remoteAddress });
  assert.equal(verdict('fe80::1%eth0'), undefined);
  assert.equal(verdict('::ffff:10.0.0.1'), undefined);
  assert.match(String(verdict('fe80::2%eth0')), /^x509: certificate is valid for .*, not fe80::2$/);
});

test("without a CA file the system's roots verify peers, which may name only their SRV domain", async (t) => {
  const server = createServer({ http: (_request, response) => response.end() });
  t.after(() => server.destroy());
  const { port } = await server.listen({ host: '127.0.0.1', port: 0, tls: pair });
  const request = { method: 'GET', url: `https://127.0.0.1:${port}`, path: '/', timeoutMs: 60_000 } as const;
  const statusWith = async (...flags: string[]): Promise<number> => {
    const client = new PeerHttpClient((await tlsOf(...flags)).toPeers);
    return (await client.fetch(request).finally(() => client.close())).status;
  };
  await assert.rejects(statusWith('--discovery-srv=cluster.example'), /unknown authority/);
  process.env['SSL_CERT_FILE'] = path('cert.pem');
  assert.equal(await statusWith('--discovery-srv=cluster.example'), 200);
  await assert.rejects(
    statusWith('--discovery-srv=other.example'),
    /valid for cluster.example, not 127.0.0.1/,
  );
  await assert.rejects(statusWith(), /valid for cluster.example, not 127.0.0.1/);
});

test('generated certificates name this host, and a peer may use one from the address of any of its names', async () => {
  const tls = await tlsOf(
    `--data-dir=${path('data')}`,
    '--peer-auto-tls',
    '--listen-peer-urls=https://0.0.0.0:1,https://127.0.0.7:2',
  );
  const [[{ file }, expiry] = assert.fail()] = tls.expiries();
  const leaf = new X509Certificate(readFileSync(file));
  assert.deepEqual(
    [tls.clients, tls.expiries().length, expiry * 1000],
    [undefined, 1, Date.parse(leaf.validTo)],
  );
  assert.deepEqual(
    [leaf.checkIP('127.0.0.7'), leaf.checkIP('0.0.0.0'), sourceMismatch(leaf, {})],
    ['127.0.0.7', undefined, undefined],
  );
  const named = await testKeyPair(path('named'), ['*.example', 'localhost']);
  assert.equal(
    await sourceMismatch(new X509Certificate(named.cert), { remoteAddress: '127.0.0.1' }),
    undefined,
  );
});

test('each reverse lookup has a new resolver, which reads resolv.conf again', async (t) => {
  const reverse = t.mock.method(Resolver.prototype, 'reverse', async () => ['m1.db.test']);
  const leaf = new X509Certificate((await testKeyPair(path('wildcard'), ['*.db.test'])).cert);
  for (const _ of [1, 2]) assert.equal(await sourceMismatch(leaf, { remoteAddress: '127.0.0.9' }), undefined);
  assert.equal(new Set(reverse.mock.calls.map((call) => call.this)).size, 2);
});

test("the name servers that a program has set count, whatever the system's do", async (t) => {
  const leaf = new X509Certificate((await testKeyPair(path('wildcard'), ['*.db.test'])).cert);
  t.mock.method(dns, 'getServers', () => ['127.0.0.1:5353']);
  t.mock.method(dns, 'reverse', async () => ['m1.db.test']);
  const system = t.mock.method(Resolver.prototype, 'reverse');
  for (const response of [Promise.resolve(['host.cloud.test']), new Promise<string[]>(() => {})]) {
    system.mock.mockImplementation(() => response);
    assert.equal(await sourceMismatch(leaf, { remoteAddress: '127.0.0.9' }), undefined);
  }
});

test('the name servers of a new resolv.conf count while the process still has the old ones', async (t) => {
  const leaf = new X509Certificate((await testKeyPair(path('wildcard'), ['*.db.test'])).cert);
  t.mock.method(dns, 'getServers', () => ['127.0.0.1:5353']);
  t.mock.method(dns, 'reverse', () => Promise.reject(new Error('ECONNREFUSED')));
  t.mock.method(Resolver.prototype, 'reverse', async () => ['m1.db.test']);
  assert.equal(await sourceMismatch(leaf, { remoteAddress: '127.0.0.9' }), undefined);
});

test('the expiry is that of the certificate in use, and a renewal that cannot be loaded is reported', async () => {
  const { certFile, keyFile } = await selfSignedFiles(path('old'), ['a'], 1);
  const renewed = await selfSignedFiles(path('renewed'), ['a'], 2);
  const expiryOf = (file: string): number =>
    Date.parse(new X509Certificate(readFileSync(file)).validTo) / 1000;
  const [before, later] = [expiryOf(certFile), expiryOf(renewed.certFile)];
  const members = await Promise.all(
    ['--', '--peer-', '--peer-client-'].map((prefix) =>
      tlsOf(`${prefix}cert-file=${certFile}`, `${prefix}key-file=${keyFile}`),
    ),
  );
  const expectReport = (expiry: number, failed: number): void => {
    for (const tls of members)
      assert.deepEqual(
        [tls.expiries(), tls.reloadFailures()],
        [[[{ file: certFile }, expiry]], [[{ file: certFile }, failed]]],
      );
  };
  expectReport(before, 0);
  copyFileSync(renewed.certFile, certFile);
  expectReport(before, 1);
  rmSync(certFile);
  expectReport(before, 1);
  copyFileSync(renewed.certFile, certFile);
  copyFileSync(renewed.keyFile, keyFile);
  expectReport(later, 0);
});
