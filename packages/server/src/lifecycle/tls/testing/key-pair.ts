// A self-signed certificate for tests.
import { readFileSync } from 'node:fs';
import { selfSignedFiles } from '@quorate/tls/issuing';

/** Writes cert.pem and key.pem to `directory` and returns their contents. */
export async function testKeyPair(
  directory: string,
  hosts: readonly string[],
): Promise<{ cert: string; key: string }> {
  const { certFile, keyFile } = await selfSignedFiles(directory, hosts, 1);
  return { cert: readFileSync(certFile, 'utf8'), key: readFileSync(keyFile, 'utf8') };
}
