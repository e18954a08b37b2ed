// The TLS options of a listener, made from files.
import { constants, type X509Certificate } from 'node:crypto';
import type { SecureContextOptions, TLSSocket, TlsOptions } from 'node:tls';
import { TlsError } from './errors.ts';
import { type FileSettings, reloading } from './files.ts';
import { RENEWAL_CHECK_INTERVAL_MS } from './limits.ts';
import { type AllowedNames, disallowedName } from './names.ts';
import { presumedChain, sentChain } from './peer-chain.ts';
import { type ProtocolSettings, protocolOptions } from './protocol.ts';
import { RevocationList } from './revocation.ts';
import { TrustStore } from './trust-store.ts';

/** Why a connection is refused, or undefined. */
type Refusal = string | undefined | Promise<string | undefined>;

/** TLS of a listener of @quorate/wire, which calls the hooks. */
export interface ServerTlsOptions extends TlsOptions {
  /** Called before every handshake. Returns the same object until the certificates change. */
  readonly refresh?: () => SecureContextOptions;
  /** Verifies the client's chain in place of OpenSSL. Returns why it is not trusted, or undefined. */
  readonly verifyChain?: (socket: TLSSocket) => string | undefined;
  /** Called once the chain is trusted, before anything is read. */
  readonly verifyPeer?: (socket: TLSSocket) => Refusal;
}

/** With a CA file, every client needs a certificate from it. */
export interface ServerTlsSettings extends FileSettings, ProtocolSettings, AllowedNames {
  readonly crlFile?: string | undefined;
  /** A further check of a certificate that has passed all others. */
  readonly verifyClient?: ((leaf: X509Certificate, socket: TLSSocket) => Refusal) | undefined;
  /** Renews a generated certificate if it is due; see `selfSignedFiles`. */
  readonly renew?: (() => Promise<void>) | undefined;
}

/** Starts a due renewal from a handshake. Unlike a timer, this needs no cleanup when the listener closes. */
function renewing<T>({ renew, logger }: ServerTlsSettings, current: () => T): () => T {
  if (renew === undefined) return current;
  let checkedAtMs = Date.now();
  return () => {
    if (Math.abs(Date.now() - checkedAtMs) >= RENEWAL_CHECK_INTERVAL_MS) {
      checkedAtMs = Date.now();
      renew().catch(({ message }: Error) =>
        logger?.warn('failed to renew a TLS certificate', { error: message }),
      );
    }
    return current();
  };
}

/** Changes to the files apply to the next connection. @throws TlsError naming the file or flag that cannot be used */
export function serverTls(settings: ServerTlsSettings): ServerTlsOptions {
  if (!settings.certFile) throw new TlsError('a TLS listener needs a certificate file and a key file');
  // Like Go, disable renegotiation. It would let a client force handshakes at will, and would bypass the certificate checks.
  const protocol = { ...protocolOptions(settings), secureOptions: constants.SSL_OP_NO_RENEGOTIATION };
  const revoked = settings.crlFile ? new RevocationList(settings.crlFile) : undefined;
  if (!settings.caFile) {
    const refresh = reloading(settings, ({ pair }) => ({ ...protocol, ...pair }));
    return { ...refresh(), refresh: renewing(settings, refresh) };
  }
  // Disable session tickets, because resumption would bypass the checks below.
  const secureOptions = protocol.secureOptions | constants.SSL_OP_NO_TICKET;
  const current = reloading(settings, ({ pair, ca = [] }) => ({
    trust: new TrustStore(ca, 'clientAuth'),
    context: { ...protocol, ...pair, ca, secureOptions },
  }));
  // Parsing a certificate takes longer than the checks, so `verifyChain` hands the leaf on to `verifyPeer`.
  const leaves = new WeakMap<TLSSocket, X509Certificate | undefined>();
  return {
    ...current().context,
    requestCert: true,
    rejectUnauthorized: true,
    refresh: renewing(settings, () => current().context),
    verifyChain: (socket) => {
      const chain = presumedChain(socket.getPeerCertificate(true));
      leaves.set(socket, chain[0]);
      return current().trust.verify(socket, chain, { hasPassedOpenSsl: socket.authorized });
    },
    verifyPeer: (socket) => {
      const leaf = leaves.get(socket);
      if (leaf === undefined) return "tls: client didn't provide a certificate";
      leaves.delete(socket);
      return (
        disallowedName(leaf, settings) ??
        revoked?.check(sentChain(socket)) ??
        settings.verifyClient?.(leaf, socket)
      );
    },
  };
}
