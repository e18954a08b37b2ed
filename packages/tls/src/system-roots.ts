// The certificate authorities that are trusted when no CA file is given: the system's and those of Node.js.
import { readdirSync, readFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { rootCertificates } from 'node:tls';
import { pemBlocks, withoutBlanks } from './pem.ts';

type Environment = Readonly<Record<string, string | undefined>>;

/** Where distributions keep their bundle. */
const BUNDLES = [
  '/etc/ssl/certs/ca-certificates.crt',
  '/etc/pki/tls/certs/ca-bundle.crt',
  '/etc/ssl/ca-bundle.pem',
  '/etc/ssl/cert.pem',
];
const DIRECTORIES = ['/etc/ssl/certs', '/etc/pki/tls/certs'];

/** Most locations belong to other distributions, so one that cannot be read counts as empty. */
function orNone(read: () => string[]): string[] {
  try {
    return read();
  } catch {
    return [];
  }
}

/** Whether the environment says where the system's roots are. */
export function hasSystemRootsOverride(): boolean {
  return Boolean(process.env['SSL_CERT_FILE'] || process.env['SSL_CERT_DIR']);
}

/** PEM texts. As in Go, `SSL_CERT_FILE` replaces the system's bundle and `SSL_CERT_DIR` its directories. */
export function systemRoots(env: Environment = process.env): string[] {
  const { SSL_CERT_FILE: file, SSL_CERT_DIR: directories, NODE_EXTRA_CA_CERTS: extra } = env;
  const paths = new Set([
    ...(file ? [file] : BUNDLES),
    ...(extra ? [extra] : []),
    ...(directories ? directories.split(delimiter) : DIRECTORIES).flatMap((directory) =>
      orNone(() => readdirSync(directory).map((name) => join(directory, name))),
    ),
  ]);
  const found = [...paths].flatMap((path) =>
    orNone(() => pemBlocks(withoutBlanks(readFileSync(path, 'latin1')), 'CERTIFICATE')),
  );
  // The sources overlap almost entirely, and parsing a certificate is the expensive part.
  return [...new Map([...rootCertificates, ...found].map((pem) => [pem.replace(/\s/g, ''), pem])).values()];
}
