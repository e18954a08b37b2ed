/** Connections that carry no password. */
import { type ClientTlsOptions, EtcdClient, parseEndpoint } from '@quorate/client';
import { describeTlsError } from '@quorate/tls';
import { type GetSettings, httpGet } from '../http-get.ts';
import { loadTls } from '../v3/client-factory.ts';

export const anonymousClient = (url: string, { tls, timeoutMs }: GetSettings): EtcdClient =>
  new EtcdClient({ endpoints: [url], tls, dialTimeoutMs: timeoutMs });

/** TLS without verification, for probes that send no secret. Peer ports often have their own CA. */
export function unverifiedTls(): ClientTlsOptions | undefined {
  const files = { cert: '', key: '', cacert: '', serverName: '' };
  return loadTls({ ...files, insecureTransport: false, insecureSkipVerify: true });
}

/**
 * Whether a server responds at a URL. A certificate error also counts as a response. So does a connection that is closed after the
 * handshake, because with TLS 1.3 the server rejects a client only then, and its alert may be lost. A TLS proxy without a backend
 * also does that, and `countsHandshake: false` excludes both.
 */
export async function responds(
  url: string,
  timeoutMs: number,
  { countsHandshake = true } = {},
): Promise<boolean> {
  let hasHandshake = false;
  const onSecure = (): void => {
    hasHandshake = true;
  };
  try {
    await httpGet(url, '/version', {
      tls: parseEndpoint(url).secure ? unverifiedTls() : undefined,
      timeoutMs,
      onSecure,
    });
    return true;
  } catch (error) {
    if (countsHandshake && hasHandshake && (error as NodeJS.ErrnoException).code !== 'ETIMEDOUT') return true;
    return describeTlsError(error as Error).startsWith('remote error: tls:');
  }
}
