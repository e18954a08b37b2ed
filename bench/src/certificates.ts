// One CA and one ECDSA P-256 certificate, shared by members and clients and removed on exit.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { issue } from '../../packages/tls/dist/testing/pki.js';

type Credentials = Readonly<Record<'ca' | 'cert' | 'key', string>>;

const directory = mkdtempSync(join(tmpdir(), 'bench-tls-'));
process.once('exit', () => rmSync(directory, { recursive: true, force: true }));

const issuer = await issue({ subject: 'CN=ca', isCa: true });
export const tlsPem: Credentials = { ca: issuer.cert, ...(await issue({ issuer })) };

function save(name: keyof Credentials): string {
  const path = join(directory, `${name}.pem`);
  writeFileSync(path, tlsPem[name], { mode: 0o600 });
  return path;
}

export const tlsFiles: Credentials = { ca: save('ca'), cert: save('cert'), key: save('key') };

export const mutualTlsFlags: readonly string[] = ['--', '--peer-'].flatMap((prefix) => [
  `${prefix}client-cert-auth`,
  `${prefix}trusted-ca-file=${tlsFiles.ca}`,
  `${prefix}cert-file=${tlsFiles.cert}`,
  `${prefix}key-file=${tlsFiles.key}`,
]);
