// Certificate files that come and go while the member runs.
import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import { mkdirSync, mkdtempSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { silentLogger } from '../log/logger.ts';
import { type KeyPair, makeCertificate } from './self-signed.ts';
import { TlsFileSet } from './tls-files.ts';

function makePair(): KeyPair {
  const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const validity = { from: new Date(0), to: new Date(Date.now() + 1e9) };
  return {
    cert: makeCertificate(['localhost'], privateKey, publicKey, validity),
    key: privateKey.export({ type: 'sec1', format: 'pem' }) as string,
  };
}

test('files that could not be used are read again, also when nothing shows that they can be by now', (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'quorate-tls-files-'));
  t.after(() => rmSync(directory, { recursive: true, force: true }));
  const paths = { cert: join(directory, 'cert.pem'), key: join(directory, 'key.pem'), ca: '' };
  const [first, second] = [makePair(), makePair()];
  const write = (cert: string, key: string): void => {
    for (const [path, text] of [
      [paths.cert, cert],
      [paths.key, key],
    ] as const) {
      writeFileSync(path, text.padEnd(1000, '\n'));
      utimesSync(path, 1, 1);
    }
  };
  write(first.cert, first.key);
  const files = new TlsFileSet(paths, silentLogger);
  write('not readable', 'yet');
  utimesSync(paths.cert, 2, 2);
  assert.equal(String(files.material.cert).trim(), first.cert.trim());
  write(second.cert, second.key);
  utimesSync(paths.cert, 2, 2);
  assert.equal(String(files.material.cert).trim(), second.cert.trim());
});

test('while the directory of the files cannot be looked into, what they held stays in use', (t) => {
  const root = mkdtempSync(join(tmpdir(), 'quorate-tls-files-'));
  t.after(() => rmSync(root, { recursive: true, force: true }));
  const directory = join(root, 'pair');
  const paths = { cert: join(directory, 'cert.pem'), key: join(directory, 'key.pem'), ca: '' };
  const write = (): string => {
    const { cert, key } = makePair();
    mkdirSync(directory);
    writeFileSync(paths.cert, cert);
    writeFileSync(paths.key, key);
    return cert;
  };
  const first = write();
  const files = new TlsFileSet(paths, silentLogger);

  // A file in the place of a directory (ENOTDIR) stops root, too, which missing rights do not.
  rmSync(directory, { recursive: true });
  writeFileSync(directory, '');
  assert.equal(String(files.material.cert), first);

  rmSync(directory);
  const second = write();
  assert.equal(String(files.material.cert), second);
});
