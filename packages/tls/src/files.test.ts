// Files and settings that stop a start, generated certificates, and the system's roots.

import assert from 'node:assert/strict';
import { createPrivateKey, generateKeyPairSync, X509Certificate } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { after, test } from 'node:test';
import { testDirectory } from '@quorate/base/testing';
import { earliestExpiry, matchesHost, type ServerTlsSettings, serverTls, systemRoots } from './index.ts';
import { selfSignedFiles } from './issuing.ts';
import { issue } from './testing/pki.ts';

const [one, other] = [await issue(), await issue({ notAfterMs: 1_000_000_000_000, notBeforeMs: 0 })];
const directory = testDirectory({ after });

function file(name: string, contents: string | Buffer): string {
  writeFileSync(join(directory, name), contents);
  return join(directory, name);
}

const [certFile, keyFile] = [file('one.crt', one.cert), file('one.key', one.key)];

test('an unusable file or flag is named', () => {
  const pkcs8 = { type: 'pkcs8', format: 'pem' } as const;
  const encrypted = createPrivateKey(one.key).export({ ...pkcs8, cipher: 'aes-128-cbc', passphrase: 'word' });
  const cases: [ServerTlsSettings, RegExp][] = [
    [{ keyFile: file('other.key', other.key) }, /one.crt.*other.key.*does not match/],
    [
      { keyFile: file('ed.key', generateKeyPairSync('ed25519').privateKey.export(pkcs8)) },
      /ed.key.*does not match/,
    ],
    [{ certFile: keyFile, keyFile: certFile }, /one.key.*swapped/],
    [{ keyFile: certFile }, /one.crt contains no valid PEM private key/],
    [{ keyFile: file('locked.key', encrypted) }, /locked.key is encrypted/],
    [{ keyFile: '' }, /must both be present/],
    [{ caFile: join(directory, 'absent') }, /cannot read the CA file .*absent/],
    [{ caFile: file('empty', '') }, /empty contains no PEM certificate/],
    [{ caFile: file('damaged', one.cert + other.cert.replace('MII', 'AAA')) }, /certificate 2 in .*damaged/],
    [{ crlFile: certFile }, /revocation list .*one.crt/],
    [{ crlFile: file('empty', '') }, /revocation list .*empty/],
    [{ minVersion: 'TLS1.3', maxVersion: 'TLS1.2' }, /--tls-min-version/],
    [{ cipherSuites: ['TLS_RSA_WITH_RC4_128_SHA'] }, /--cipher-suites/],
  ];
  for (const [settings, message] of cases) {
    assert.throws(() => serverTls({ certFile, keyFile, ...settings }), { name: 'FatalError', message });
  }
});

test('one file may hold the key and the certificate, with comments and CRLF line ends', () => {
  const both = file('both', `Bag Attributes\n${one.key}${one.cert}`.replaceAll('\n', '\r\n'));
  assert.equal(serverTls({ certFile: both, keyFile: both, caFile: both }).requestCert, true);
});

test('a generated certificate names its hosts, is kept, and is replaced when damaged', async () => {
  const generate = async (...hosts: string[]): Promise<X509Certificate> =>
    new X509Certificate(readFileSync((await selfSignedFiles(directory, hosts, 1)).certFile));
  const hosts = ['a.example', '127.0.0.1', '::1', 'fe80::1:2'];
  const first = await generate(...hosts);
  assert.ok(first.verify(first.publicKey));
  assert.deepEqual(
    hosts.filter((host) => matchesHost(first, host)),
    hosts,
  );
  assert.equal((await generate('other')).fingerprint, first.fingerprint);
  file('key.pem', '');
  assert.ok(matchesHost(await generate('other'), 'other'));
});

test('SSL_CERT_FILE and SSL_CERT_DIR add roots', () => {
  const has = (env: Record<string, string>): boolean =>
    systemRoots(env).some((pem) => pem.trim() === one.cert.trim());
  assert.equal(has({}), false);
  assert.equal(has({ SSL_CERT_FILE: certFile }), true);
  assert.equal(has({ SSL_CERT_DIR: `${join(directory, 'absent')}${delimiter}${directory}` }), true);
});

test('a file expires with the first of its certificates', () => {
  assert.equal(earliestExpiry(file('bundle', one.cert + other.cert))?.getTime(), 1_000_000_000_000);
  assert.equal(earliestExpiry(keyFile), undefined);
});

test('a file is parsed for its expiry again only after it has changed', () => {
  const path = file('growing', one.cert);
  const expiry = earliestExpiry(path);
  assert.equal(earliestExpiry(path), expiry);
  assert.notDeepEqual(earliestExpiry(file('growing', one.cert + other.cert)), expiry);
});

test('blank lines and indentation inside PEM blocks are ignored', () => {
  for (const reformat of [
    (pem: string) => pem.replaceAll('\n', '\r\n\r\n'),
    (pem: string) => pem.replace(/^/gm, '  '),
  ]) {
    const files = {
      certFile: file('spaced.crt', reformat(one.cert)),
      keyFile: file('spaced.key', reformat(one.key)),
    };
    const { cert } = serverTls({ ...files, caFile: files.certFile });
    assert.deepEqual(new X509Certificate(cert as string).raw, new X509Certificate(one.cert).raw);
    assert.deepEqual(earliestExpiry(files.certFile), earliestExpiry(certFile));
  }
});

test('a certificate in DER is named as such', () => {
  const der = file('der.crt', new X509Certificate(one.cert).raw);
  assert.throws(() => serverTls({ certFile: der, keyFile }), /der.crt.*convert it from DER/);
});
