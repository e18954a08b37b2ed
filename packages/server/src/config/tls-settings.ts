// The TLS flags. The files that they name are read when the member starts.
import { type Settings, SettingsError } from './settings.ts';
import { isTlsUrl, type ListenUrl } from './url-settings.ts';

/** TLS of one group of listeners; empty paths where not set. */
export interface TlsFiles {
  readonly certFile: string;
  readonly keyFile: string;
  readonly trustedCaFile: string;
  readonly clientCertAuth: boolean;
  readonly crlFile: string;
  /** Accepted common names; empty accepts any. */
  readonly allowedCns: readonly string[];
  /** Accepted host names; empty accepts any. */
  readonly allowedHostnames: readonly string[];
  /** The certificate and key for outgoing connections. If empty, those of the listeners are used. */
  readonly clientCertFile: string;
  readonly clientKeyFile: string;
  /** Do not compare the address of a connection with its certificate. */
  readonly skipSanVerification: boolean;
  /** Use a certificate made by the member itself. */
  readonly auto: boolean;
}

export function tlsFiles(settings: Settings, prefix: '' | 'peer-'): TlsFiles {
  const files: TlsFiles = {
    certFile: settings.text(`${prefix}cert-file`),
    keyFile: settings.text(`${prefix}key-file`),
    trustedCaFile: settings.text(`${prefix}trusted-ca-file`),
    clientCertAuth: settings.bool(prefix === '' ? 'client-cert-auth' : 'peer-client-cert-auth'),
    crlFile: settings.text(prefix === '' ? 'client-crl-file' : 'peer-crl-file'),
    allowedCns: settings.list(prefix === '' ? 'client-cert-allowed-cn' : 'peer-cert-allowed-cn'),
    allowedHostnames: settings.list(
      prefix === '' ? 'client-cert-allowed-hostname' : 'peer-cert-allowed-hostname',
    ),
    clientCertFile: settings.text(`${prefix}client-cert-file`),
    clientKeyFile: settings.text(`${prefix}client-key-file`),
    skipSanVerification: prefix === '' || settings.bool('peer-skip-client-san-verification'),
    auto: settings.bool(`${prefix}auto-tls`),
  };
  if ((files.certFile === '') !== (files.keyFile === '')) {
    throw new SettingsError(`--${prefix}cert-file and --${prefix}key-file must be given together`);
  }
  if ((files.clientCertFile === '') !== (files.clientKeyFile === '')) {
    throw new SettingsError(
      `--${prefix}client-cert-file and --${prefix}client-key-file must be given together`,
    );
  }
  if (files.allowedCns.length > 0 && files.allowedHostnames.length > 0) {
    const option = prefix === '' ? '--client-cert-allowed' : '--peer-cert-allowed';
    throw new SettingsError(`${option}-cn and ${option}-hostname are mutually exclusive`);
  }
  return files;
}

const MISSING_CERTIFICATE = {
  client: 'KeyFile and CertFile are not presented; set --cert-file and --key-file, or --auto-tls',
  peer: 'KeyFile and CertFile are not presented; set --peer-cert-file and --peer-key-file, or --peer-auto-tls',
  metrics: 'client TLS key/cert (--cert-file, --key-file) must be provided for metrics secure url',
} as const;

/** @throws SettingsError if a URL needs a certificate and none is configured */
export function requireCertificate(
  urls: readonly ListenUrl[],
  files: TlsFiles,
  listener: keyof typeof MISSING_CERTIFICATE,
): void {
  const secure = urls.find(isTlsUrl);
  if (secure !== undefined && files.certFile === '' && !files.auto) {
    throw new SettingsError(`cannot listen on TLS for ${secure.url}: ${MISSING_CERTIFICATE[listener]}`);
  }
}
