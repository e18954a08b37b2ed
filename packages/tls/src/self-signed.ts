// The self-signed certificates of --auto-tls and --peer-auto-tls, kept on disk so that they survive a restart.

import { createPrivateKey, type KeyObject } from 'node:crypto';
import { join } from 'node:path';
import { makeDirectories } from '@quorate/host';
import { TlsError } from './errors.ts';
import { earliestExpiry, readKeyPair } from './files.ts';
import { generateKey, issueCertificate, writePem } from './issue.ts';
import { RENEWAL_MARGIN_MS } from './limits.ts';

export interface SelfSignedFiles {
  readonly certFile: string;
  readonly keyFile: string;
  /** Replaces the certificate if it is about to expire. @throws TlsError */
  renew(): Promise<void>;
}

function usableKey(certFile: string, keyFile: string): KeyObject | undefined {
  try {
    return createPrivateKey(readKeyPair(certFile, keyFile).key);
  } catch {
    return undefined;
  }
}

/**
 * The pair in `directory`. It is generated for `hosts` if it is missing or damaged, as after a power loss, and renewed
 * if it is about to expire.
 * @throws TlsError if the directory cannot be written
 */
export async function selfSignedFiles(
  directory: string,
  hosts: readonly string[],
  years: number,
): Promise<SelfSignedFiles> {
  // Keep the literal names out of `join`. A bundler's file tracer would otherwise copy every file with such a name, private keys
  // included.
  const pathOf = (name: string): string => join(directory, name);
  const [certFile, keyFile] = [pathOf('cert.pem'), pathOf('key.pem')];
  const isDue = (): boolean => (earliestExpiry(certFile)?.getTime() ?? 0) < Date.now() + RENEWAL_MARGIN_MS;
  // A renewal keeps the key, so that only one file changes and the pair is usable at every moment.
  const generate = async (oldKey: KeyObject | undefined): Promise<void> => {
    try {
      const key = oldKey ?? generateKey();
      const notAfter = new Date();
      notAfter.setUTCFullYear(notAfter.getUTCFullYear() + years);
      const usages = ['serverAuth', 'clientAuth'] as const;
      const cert = await issueCertificate({
        subject: { O: 'etcd' },
        key,
        notAfter,
        isCa: true,
        usages,
        hosts,
      });
      makeDirectories(directory);
      if (oldKey === undefined) writePem(keyFile, key);
      writePem(certFile, cert);
    } catch (cause) {
      throw new TlsError(`cannot generate a certificate in ${directory}: ${(cause as Error).message}`, {
        cause,
      });
    }
  };
  const key = usableKey(certFile, keyFile);
  if (key === undefined || isDue()) await generate(key);
  return {
    certFile,
    keyFile,
    renew: async () => (isDue() ? generate(usableKey(certFile, keyFile)) : undefined),
  };
}
