// Outgoing TLS connections, with the server's certificate verified by Go's rules.
import { X509Certificate } from 'node:crypto';
import { Agent, type AgentOptions } from 'node:https';
import { isIP } from 'node:net';
import {
  type ConnectionOptions,
  checkServerIdentity,
  connect,
  createSecureContext,
  type SecureContext,
  type SecureContextOptions,
  type TLSSocket,
} from 'node:tls';
import { alternativeNames, matchesHost } from './names.ts';
import { hasSystemRootsOverride } from './system-roots.ts';
import { TrustStore } from './trust-store.ts';

/** Options of `node:tls`. The hooks are set by `clientTls` and called by `connectTls`. */
export interface ClientTlsOptions extends SecureContextOptions {
  readonly servername?: string;
  readonly rejectUnauthorized?: boolean;
  /** Called for every connection; takes precedence over `cert`, `key` and `ca`. */
  readonly currentContext?: () => ClientContext;
  /** Replaces the host name check: why the server's trusted certificate is refused, or undefined. */
  readonly verifyServer?: (leaf: X509Certificate, host: string) => string | undefined;
}

export interface ClientContext {
  readonly secureContext: SecureContext;
  readonly trust: TrustStore;
}

type ConnectOptions = ConnectionOptions & Pick<ClientTlsOptions, 'currentContext' | 'verifyServer'>;

export function clientContext(options: ConnectionOptions): ClientContext {
  // Loading the system's roots blocks the process for some 100 ms, and is of no use without verification.
  const ca = options.ca || (options.rejectUnauthorized === false ? [] : undefined);
  const bundles = ca ? [ca].flat().map((pem) => Buffer.from(pem).toString()) : undefined;
  const trust = new TrustStore(bundles, 'serverAuth');
  return { trust, secureContext: createSecureContext({ ...options, ca: trust.ca }) };
}

/** Why the certificate is not for this host. The common name counts only if it has no DNS names (RFC 6125 §6.4.4). */
export function hostMismatch(leaf: X509Certificate, host: string): string | undefined {
  if (matchesHost(leaf, host)) return undefined;
  const { hosts, addresses } = alternativeNames(leaf);
  if (
    hosts.length === 0 &&
    isIP(host) === 0 &&
    checkServerIdentity(host, leaf.toLegacyObject()) === undefined
  ) {
    return undefined;
  }
  const names = [...hosts, ...addresses].join(', ') || 'no subject alternative names';
  return `tls: failed to verify certificate: x509: certificate is valid for ${names}, not ${host}`;
}

/** Like `tls.connect`. If verification fails, the socket emits `error` and no application data has been sent. */
export function connectTls(options: ConnectOptions): TLSSocket {
  const context = options.currentContext?.() ?? (usesNodeTrust(options) ? undefined : clientContext(options));
  const { verifyServer = hostMismatch } = options;
  const checkName =
    options.checkServerIdentity ??
    ((host, { raw }): Error | undefined =>
      refusal(verifyServer(new X509Certificate(raw), host), 'ERR_TLS_CERT_ALTNAME_INVALID'));
  // SNI cannot carry an IP address (RFC 6066 §3), and Node.js 26 throws on one. The certificate must still name it.
  const sent = isIP(options.servername ?? '') === 0 ? options : { ...options, servername: '' };
  if (context === undefined)
    return connect({
      ...sent,
      checkServerIdentity: (host, leaf) => checkName(options.servername || host, leaf),
    });

  // Node.js only records OpenSSL's verdict; `verify` decides, at the moment when Node.js would.
  const socket = connect({
    ...sent,
    secureContext: context.secureContext,
    session: undefined,
    rejectUnauthorized: false,
    checkServerIdentity: () => undefined,
  });
  if (options.rejectUnauthorized === false) return socket;
  const verify = (): Error | undefined => {
    try {
      return (
        refusal(context.trust.verify(socket), String(socket.authorizationError ?? 'CERT_UNTRUSTED')) ??
        checkName(options.servername || options.host || 'localhost', socket.getPeerCertificate(true))
      );
    } catch (error) {
      return error as Error;
    }
  };
  // Intercept `emit`, because a listener could not hide the event from other listeners, which would assume that the server is
  // trusted.
  const emit = socket.emit.bind(socket);
  socket.emit = (event: string, ...values: unknown[]): boolean => {
    if (event !== 'secureConnect') return emit(event, ...values);
    const error = verify();
    socket.authorized = !error;
    if (error) socket.destroy(error);
    return socket.authorized && emit(event);
  };
  return socket;
}

/** Whether trust is configured by means that only Node.js can evaluate. */
function usesNodeTrust({ ca, crl, pfx, secureContext }: ConnectOptions): boolean {
  if (process.env['NODE_TLS_REJECT_UNAUTHORIZED'] === '0') return true;
  return Boolean(crl || pfx || secureContext) || (!ca && !hasSystemRootsOverride());
}

function refusal(reason: string | undefined, code: string): Error | undefined {
  return reason === undefined ? undefined : Object.assign(new Error(reason), { code });
}

/** An agent for `node:https` that connects with `connectTls` and never resumes a session. */
export function createTlsAgent(options?: AgentOptions): Agent {
  // This is not a subclass, which would make every command load `node:https`.
  return Object.assign(new Agent(options), { createConnection: connectTls });
}
