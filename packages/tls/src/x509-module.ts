// Loads @peculiar/x509 on first use: only processes that issue certificates need it.
import { createRequire } from 'node:module';
import type * as X509 from '@peculiar/x509';

let loaded: typeof X509 | undefined;

export function x509(): typeof X509 {
  if (loaded === undefined) {
    createRequire(import.meta.url)('reflect-metadata');
    loaded = createRequire(import.meta.url)('@peculiar/x509') as typeof X509;
  }
  return loaded;
}
