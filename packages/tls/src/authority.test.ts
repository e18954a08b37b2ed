import assert from 'node:assert/strict';
import { generateKeyPairSync, X509Certificate } from 'node:crypto';
import { readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { needsUnix, testDirectory } from '@quorate/base/testing';
import { serverTls } from './index.ts';
import { issueCertificate, writePem } from './issue.ts';
import { Authority, selfSignedFiles } from './issuing.ts';

const DAY_MS = 86_400_000;

function open(t: TestContext) {
  const directory = testDirectory(t);
  const authority = new Authority(directory);
  const certificate = (name: string) => new X509Certificate(readFileSync(authority.path(name, 'crt')));
  const files = () =>
    readdirSync(directory).map((name) => [name, readFileSync(join(directory, name), 'utf8')]);
  return { directory, authority, certificate, files };
}

test('a renewal keeps the CA, the keys and the earlier hosts', needsUnix('file modes'), async (t) => {
  const { authority, certificate, files } = open(t);
  await authority.issue([{ name: 'a', hosts: ['*.a.example', '::1'] }, { name: 'root' }], 1);
  const kept = () => files().filter(([name]) => /^ca\.|\.key$/.test(name!));
  const before = kept();
  await authority.issue([{ name: 'a', hosts: ['10.0.0.1'] }], 2);
  assert.equal((await authority.issue([], 30)).length, 2);
  assert.deepEqual(kept(), before);
  const [member, client] = [certificate('a'), certificate('root')];
  assert.ok(member.checkHost('x.a.example') && member.checkIP('::1') && member.checkIP('10.0.0.1'));
  assert.ok(member.checkIssued(certificate('ca')) && member.verify(certificate('ca').publicKey));
  assert.deepEqual(member.keyUsage, ['1.3.6.1.5.5.7.3.1', '1.3.6.1.5.5.7.3.2']);
  assert.deepEqual([client.subject, client.keyUsage], ['CN=root', ['1.3.6.1.5.5.7.3.2']]);
  assert.ok(Date.parse(client.validTo) > Date.now() + 29 * DAY_MS);
  assert.equal(statSync(authority.path('ca', 'key')).mode & 0o077, 0);
});

test('the certificate of a proxy names no user, also after a renewal', async (t) => {
  const { authority, certificate } = open(t);
  await authority.issue([{ name: 'a+b', isProxy: true }], 1);
  await assert.rejects(authority.issue([{ name: 'a+b' }], 1), /belongs to a proxy/);
  assert.equal((await authority.issue([], 30))[0]?.role, 'proxy');
  assert.deepEqual({ ...certificate('a+b').toLegacyObject().subject }, { OU: 'a+b' });
  assert.deepEqual(certificate('a+b').keyUsage, ['1.3.6.1.5.5.7.3.2']);
});

test('bad input changes no file', async (t) => {
  const { authority, files } = open(t);
  await authority.issue([{ name: 'alice' }], 1);
  const before = files();
  const cases = [
    [{ name: '../x' }, /letters, digits/],
    [{ name: 'CA' }, /reserved/],
    [{ name: 'etcd-member' }, /reserved/],
    [{ name: 'good' }, /given twice/],
    [{ name: 'alice', hosts: ['a'] }, /belongs to a client/],
    ...['a:2379', 'https://a', '', '10.0.0.256'].map(
      (host) => [{ name: 'm', hosts: [host] }, /not a host/] as const,
    ),
  ] as const;
  for (const [identity, message] of cases)
    await assert.rejects(authority.issue([{ name: 'good' }, identity], 1), message);
  assert.deepEqual(files(), before);
  for (const kind of ['key', 'crt'] as const) {
    rmSync(authority.path('ca', kind));
    await assert.rejects(authority.issue([{ name: 'bob' }], 1), /never replaced/);
  }
});

test('an existing RSA CA signs, for no longer than it lasts', async (t) => {
  const { authority, certificate } = open(t);
  const key = generateKeyPairSync('rsa', { modulusLength: 2048 }).privateKey;
  const notAfter = new Date(Date.now() + DAY_MS);
  writePem(authority.path('ca', 'key'), key);
  const request = { subject: { CN: 'own' }, key, notAfter, isCa: true, usages: [], hosts: [] };
  writePem(authority.path('ca', 'crt'), await issueCertificate(request));
  await authority.issue([{ name: 'bob' }], 365);
  assert.ok(certificate('bob').verify(certificate('ca').publicKey));
  assert.equal(certificate('bob').validTo, certificate('ca').validTo);
});

test('a generated certificate is renewed before it expires, at a start and under a running listener', async (t) => {
  const { directory } = open(t);
  t.mock.timers.enable({ apis: ['Date'], now: Date.now() });
  const files = await selfSignedFiles(directory, ['a'], 1);
  const { refresh } = serverTls(files);
  const daysLeft = () =>
    (Date.parse(new X509Certificate(refresh!().cert as string).validTo) - Date.now()) / DAY_MS;
  t.mock.timers.tick(340 * DAY_MS);
  await selfSignedFiles(directory, ['a'], 1);
  assert.ok(daysLeft() > 360);
  t.mock.timers.tick(340 * DAY_MS);
  for (let tries = 0; daysLeft() < 360; tries++) {
    assert.ok(tries < 1000, 'the certificate was not renewed');
    await sleep(10);
  }
});
