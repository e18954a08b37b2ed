// Outgoing TLS connections, with the server's certificate verified by Go's rules.
import { X509Certificate } from 'node:crypto';
import { Agent, type AgentOptions } from 'node:https';
import { isIP } from 'node:net';
import {
  type ConnectionOptions,
  connect,
  createSecureContext,
  type DetailedPeerCertificate,
  type SecureContext,
  type SecureContextOptions,
  type TLSSocket,
} from 'node:tls';
import { alternativeNames, matchesHost } from './names.ts';
import { presumedChain } from './peer-chain.ts';
import { DEFAULT_CIPHERS } from './protocol.ts';
import { hasSystemRootsOverride, systemRoots } from './system-roots.ts';
import { TrustStore } from './trust-store.ts';
import { namesIssuer, verifyChain } from './verify-chain.ts';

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

/** PEM texts. Loading the system's roots blocks the process for some 100 ms, and is of no use without verification. */
function trustedBundles({ ca, rejectUnauthorized }: ConnectionOptions): string[] {
  if (ca) return [ca].flat().map((pem) => Buffer.from(pem).toString());
  return rejectUnauthorized === false ? [] : systemRoots();
}

export function clientContext(options: ConnectionOptions): ClientContext {
  const ca = trustedBundles(options);
  return { trust: new TrustStore(ca, 'serverAuth'), secureContext: createSecureContext({ ...options, ca }) };
}

/** Why the certificate is not for this host. */
export function hostMismatch(leaf: X509Certificate, host: string): string | undefined {
  if (matchesHost(leaf, host)) return undefined;
  const { hosts, addresses } = alternativeNames(leaf);
  const names = [...hosts, ...addresses].join(', ');
  const problem =
    names === ''
      ? `certificate has no subject alternative names, and its common name does not count; reissue it with ${host} as a SAN`
      : `certificate is valid for ${names}, not ${host}`;
  return `tls: failed to verify certificate: x509: ${problem}`;
}

/** Like `tls.connect`. If verification fails, the socket emits `error` and no application data has been sent. */
export function connectTls(given: ConnectOptions): TLSSocket {
  const options = { ...given, ciphers: given.ciphers ?? DEFAULT_CIPHERS };
  const context = options.currentContext?.() ?? (usesNodeTrust(options) ? undefined : clientContext(options));
  const { verifyServer = hostMismatch } = options;
  const checkName =
    options.checkServerIdentity ??
    ((host, { raw }): Error | undefined =>
      refusal(verifyServer(new X509Certificate(raw), host), 'ERR_TLS_CERT_ALTNAME_INVALID'));
  // SNI cannot carry an IP address (RFC 6066 §3), and Node.js 26 throws on one. The certificate must still name it.
  const sent = isIP(options.servername ?? '') === 0 ? options : { ...options, servername: '' };
  if (context === undefined) {
    const socket: TLSSocket = connect({
      ...sent,
      checkServerIdentity: (host, leaf) =>
        refusal(recheck(socket, leaf as DetailedPeerCertificate, options), 'CERT_UNTRUSTED') ??
        checkName(options.servername || host, leaf),
    });
    return socket;
  }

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
      const peer = socket.getPeerCertificate(true);
      const distrust = context.trust.verify(socket, presumedChain(peer), {
        hasPassedOpenSsl: socket.authorized,
      });
      return (
        refusal(distrust, String(socket.authorizationError ?? 'CERT_UNTRUSTED')) ??
        checkName(options.servername || options.host || 'localhost', peer)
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

/**
 * Applies Go's rules to a chain that Node.js has accepted. Node.js does not say which anchor it used, so the chain's end stands
 * in for it. The anchors that are known here decide if that fails, or if the chain is incomplete.
 */
function recheck(
  socket: TLSSocket,
  peer: DetailedPeerCertificate,
  options: ConnectOptions,
): string | undefined {
  const passed = { hasPassedOpenSsl: true };
  try {
    const chain = presumedChain(peer);
    const end = chain.at(-1) as X509Certificate;
    const problem = verifyChain(chain, [end], 'serverAuth', passed);
    const hasHiddenAnchors = Boolean(options.secureContext || options.pfx);
    if (problem === undefined && (namesIssuer(end, end) || hasHiddenAnchors)) return undefined;
    const distrust = new TrustStore(trustedBundles(options), 'serverAuth').verify(socket, chain, passed);
    return distrust && problem ? `tls: failed to verify certificate: ${problem}` : distrust;
  } catch (error) {
    return (error as Error).message;
  }
}

function refusal(reason: string | undefined, code: string): Error | undefined {
  return reason === undefined ? undefined : Object.assign(new Error(reason), { code });
}

/** An agent for `node:https` that connects with `connectTls` and never resumes a session. */
export function createTlsAgent(options?: AgentOptions): Agent {
  // This is not a subclass, which would make every command load `node:https`.
  return Object.assign(new Agent(options), { createConnection: connectTls });
}
