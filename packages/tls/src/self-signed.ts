// The self-signed certificates of --auto-tls and --peer-auto-tls, kept on disk so that they survive a restart.
import { KeyObject, type webcrypto } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { join } from 'node:path';
import { TlsError } from './errors.ts';
import { readKeyPair } from './files.ts';
import { x509 } from './x509-module.ts';

const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' } as const;

async function generate(hosts: readonly string[], years: number): Promise<{ cert: string; key: string }> {
  const library = x509();
  const { digitalSignature, keyEncipherment, keyCertSign } = library.KeyUsageFlags;
  const { serverAuth, clientAuth } = library.ExtendedKeyUsage;
  const keys = await crypto.subtle.generateKey(ALGORITHM, true, ['sign', 'verify']);
  const notBefore = new Date();
  const notAfter = new Date(notBefore);
  notAfter.setUTCFullYear(notAfter.getUTCFullYear() + years);
  const certificate = await library.X509CertificateGenerator.createSelfSigned(
    {
      name: 'O=etcd',
      notBefore,
      notAfter,
      keys,
      signingAlgorithm: ALGORITHM,
      extensions: [
        new library.KeyUsagesExtension(digitalSignature | keyEncipherment | keyCertSign, true),
        new library.ExtendedKeyUsageExtension([serverAuth, clientAuth]),
        new library.BasicConstraintsExtension(true, undefined, true),
        new library.SubjectAlternativeNameExtension(
          [...new Set(hosts)].map((value) => ({ type: isIP(value) === 0 ? 'dns' : 'ip', value }) as const),
        ),
      ],
    },
    crypto,
  );
  const key = KeyObject.from(keys.privateKey as webcrypto.CryptoKey).export({ type: 'sec1', format: 'pem' });
  return { cert: `${certificate.toString('pem')}\n`, key: key.toString() };
}

function isUsable(certFile: string, keyFile: string): boolean {
  try {
    readKeyPair(certFile, keyFile);
    return true;
  } catch {
    return false;
  }
}

/**
 * The paths of the pair in `directory`. It is generated for `hosts` if it is missing or damaged, as after a power loss.
 * @throws TlsError if the directory cannot be written
 */
export async function selfSignedFiles(
  directory: string,
  hosts: readonly string[],
  years: number,
): Promise<{ readonly certFile: string; readonly keyFile: string }> {
  const [certFile, keyFile] = [join(directory, 'cert.pem'), join(directory, 'key.pem')];
  if (isUsable(certFile, keyFile)) return { certFile, keyFile };
  try {
    const { cert, key } = await generate(hosts, years);
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    writeFileSync(certFile, cert, { mode: 0o600 });
    writeFileSync(keyFile, key, { mode: 0o600 });
  } catch (cause) {
    throw new TlsError(`cannot generate a certificate in ${directory}: ${(cause as Error).message}`, {
      cause,
    });
  }
  return { certFile, keyFile };
}
