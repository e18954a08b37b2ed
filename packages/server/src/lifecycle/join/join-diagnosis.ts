// Finds out why a client URL does not respond to gRPC, with a plain HTTP request whose failure says more.
import type { ClientTlsOptions } from '@quorate/tls';
import type { JoinCredentials } from '../../config/join-settings.ts';
import { PeerHttpClient } from '../../peer/http/client.ts';
import { MEMBERS_PATH } from '../../peer/http/paths.ts';

export interface Diagnosis {
  readonly message: string;
  /** Whether only a change of the flags helps. */
  readonly isPermanent: boolean;
}

const PROBE_TIMEOUT_MS = 3000;

/** Undefined if the URL responds like a client port. Never rejects. */
export async function diagnose(
  url: string,
  tls: ClientTlsOptions,
  credentials: JoinCredentials,
): Promise<Diagnosis | undefined> {
  const client = new PeerHttpClient(tls);
  try {
    const request = { method: 'GET', url, path: MEMBERS_PATH, timeoutMs: PROBE_TIMEOUT_MS } as const;
    const { status, headers } = await client.fetch(request);
    if (status !== 200 || headers['x-etcd-cluster-id'] === undefined) return undefined;
    return {
      message: `${url} is a peer URL, but a client URL is needed (usually port 2379)`,
      isPermanent: true,
    };
  } catch (cause) {
    const error = cause as NodeJS.ErrnoException;
    const reason = /:SSL routines:[^:]*:([^:]+)/.exec(error.message)?.[1] ?? (error.message || error.code);
    return {
      message: `cannot connect to ${url}: ${reason}${advice(url, error, credentials)}`,
      isPermanent: false,
    };
  } finally {
    client.close();
  }
}

function advice(
  url: string,
  { code = '', message }: NodeJS.ErrnoException,
  { certFile }: JoinCredentials,
): string {
  if (/^(ECONNREFUSED|ENOENT)$/.test(code)) return '; check that a member serves clients there';
  if (/^(ENOTFOUND|EAI_AGAIN)$/.test(code)) return '; the name does not resolve';
  if (/UNREACH|TIMEDOUT/.test(code) || message.startsWith('no response'))
    return '; check the address and firewalls';
  if (!/^\w+s:/.test(url)) return '; if it serves TLS, use https';
  if (/wrong version number|packet length too long/.test(message)) return '; it does not seem to serve TLS';
  if (!/alert/.test(message) && /certificate|x509/i.test(message))
    return '; check --join-cacert and the host name';
  return certFile === ''
    ? '; it seems to require a client certificate: set --join-cert and --join-key'
    : '; it seems to reject the certificate in --join-cert';
}
