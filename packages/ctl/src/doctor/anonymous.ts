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

/** A member on a busy host loses about a third of its alerts. */
const MAX_HANDSHAKES = 12;

/**
 * Whether a server responds at a URL. A certificate error also counts as a response. With TLS 1.3, a server rejects a client only
 * after the handshake, and its alert may be lost. A TLS proxy without a backend closes the connection then too, but never sends
 * an alert, so the request is repeated.
 */
export async function responds(url: string, timeoutMs: number): Promise<boolean> {
  const tls = parseEndpoint(url).secure ? unverifiedTls() : undefined;
  const startedMs = performance.now();
  for (let attempts = 1; ; attempts++) {
    let handshakes = 0;
    try {
      await httpGet(url, '/version', { tls, timeoutMs, onSecure: () => handshakes++ });
      return true;
    } catch (error) {
      if (describeTlsError(error as Error).startsWith('remote error: tls:')) return true;
      const isLate = timeoutMs > 0 && performance.now() - startedMs >= timeoutMs / 2;
      if (handshakes === 0 || attempts === MAX_HANDSHAKES || isLate) return false;
    }
  }
}
