// TLS versions and cipher suites, as etcd's flags name them.
import type { SecureContextOptions, SecureVersion } from 'node:tls';
import { TlsError } from './errors.ts';

export interface ProtocolSettings {
  /** Go's names. Unusable ones are skipped as long as one is usable. */
  readonly cipherSuites?: readonly string[] | undefined;
  /** `TLS1.2` or `TLS1.3`; empty for the default. */
  readonly minVersion?: string | undefined;
  readonly maxVersion?: string | undefined;
}

/** OpenSSL's names of the cipher suites, by Go's. TLS 1.3 suites have the same name in both. */
const CIPHERS: Readonly<Record<string, string>> = {
  TLS_RSA_WITH_AES_128_CBC_SHA: 'AES128-SHA',
  TLS_RSA_WITH_AES_256_CBC_SHA: 'AES256-SHA',
  TLS_RSA_WITH_AES_128_CBC_SHA256: 'AES128-SHA256',
  TLS_RSA_WITH_AES_128_GCM_SHA256: 'AES128-GCM-SHA256',
  TLS_RSA_WITH_AES_256_GCM_SHA384: 'AES256-GCM-SHA384',
  TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA: 'ECDHE-ECDSA-AES128-SHA',
  TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA: 'ECDHE-ECDSA-AES256-SHA',
  TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA: 'ECDHE-RSA-AES128-SHA',
  TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA: 'ECDHE-RSA-AES256-SHA',
  TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256: 'ECDHE-ECDSA-AES128-SHA256',
  TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256: 'ECDHE-RSA-AES128-SHA256',
  TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256: 'ECDHE-RSA-AES128-GCM-SHA256',
  TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256: 'ECDHE-ECDSA-AES128-GCM-SHA256',
  TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384: 'ECDHE-RSA-AES256-GCM-SHA384',
  TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384: 'ECDHE-ECDSA-AES256-GCM-SHA384',
  TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305: 'ECDHE-RSA-CHACHA20-POLY1305',
  TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256: 'ECDHE-RSA-CHACHA20-POLY1305',
  TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305: 'ECDHE-ECDSA-CHACHA20-POLY1305',
  TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256: 'ECDHE-ECDSA-CHACHA20-POLY1305',
  TLS_AES_128_GCM_SHA256: 'TLS_AES_128_GCM_SHA256',
  TLS_AES_256_GCM_SHA384: 'TLS_AES_256_GCM_SHA384',
  TLS_CHACHA20_POLY1305_SHA256: 'TLS_CHACHA20_POLY1305_SHA256',
};

/** Go's default suites, which all have forward secrecy. AES-128 comes first, because AES-256 takes more CPU time on both ends. */
export const DEFAULT_CIPHERS: string =
  'TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256:' +
  'ECDHE-ECDSA-AES128-GCM-SHA256:ECDHE-RSA-AES128-GCM-SHA256:ECDHE-ECDSA-AES256-GCM-SHA384:ECDHE-RSA-AES256-GCM-SHA384:' +
  'ECDHE-ECDSA-CHACHA20-POLY1305:ECDHE-RSA-CHACHA20-POLY1305:' +
  'ECDHE-ECDSA-AES128-SHA:ECDHE-RSA-AES128-SHA:ECDHE-ECDSA-AES256-SHA:ECDHE-RSA-AES256-SHA';

/** False for unknown names, and for the RC4 and 3DES suites that Go still knows. */
export function isUsableCipherSuite(name: string): boolean {
  return Object.hasOwn(CIPHERS, name);
}

function secureVersion(flag: string, text: string): SecureVersion {
  if (text === 'TLS1.2') return 'TLSv1.2';
  if (text === 'TLS1.3') return 'TLSv1.3';
  throw new TlsError(`invalid value ${JSON.stringify(text)} for --${flag}: expected TLS1.2 or TLS1.3`);
}

/** @throws TlsError naming the flag if no handshake could succeed */
export function protocolOptions(settings: ProtocolSettings): SecureContextOptions {
  const minVersion = secureVersion('tls-min-version', settings.minVersion || 'TLS1.2');
  const maxVersion = secureVersion('tls-max-version', settings.maxVersion || 'TLS1.3');
  if (minVersion > maxVersion) {
    throw new TlsError(
      `min version (${settings.minVersion}) is greater than max version (${settings.maxVersion}); change --tls-min-version or --tls-max-version`,
    );
  }
  const { cipherSuites = [] } = settings;
  if (cipherSuites.length === 0) return { minVersion, maxVersion, ciphers: DEFAULT_CIPHERS };
  const ciphers = cipherSuites.filter(isUsableCipherSuite).map((name) => CIPHERS[name]);
  if (ciphers.length === 0) {
    throw new TlsError(
      `unexpected TLS cipher suite ${JSON.stringify(cipherSuites[0])}; --cipher-suites needs at least one supported suite`,
    );
  }
  return { minVersion, maxVersion, ciphers: ciphers.join(':') };
}
