// The names in a certificate, read and matched by Go's rules.
import type { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import type { PeerCertificate, TLSSocket } from 'node:tls';
import { isTlsSocket } from '@quorate/base';

/** Restricts which certificates are accepted. An absent or empty list allows any name. */
export interface AllowedNames {
  readonly allowedCns?: readonly string[] | undefined;
  readonly allowedHostnames?: readonly string[] | undefined;
}

function lastCommonName({ subject }: PeerCertificate): string | undefined {
  return [subject?.CN].flat().at(-1);
}

/** The subject's common name, the last one if there are several; empty if there is none. */
export function commonName(certificate: X509Certificate): string {
  return lastCommonName(certificate.toLegacyObject()) ?? '';
}

interface Verified {
  readonly commonName: string | undefined;
  readonly isOnlyClient: boolean;
}

/** The extended key usages `serverAuth` and `anyExtendedKeyUsage`. */
const SERVER_USAGES = ['1.3.6.1.5.5.7.3.1', '2.5.29.37.0'];
const verifiedPeers = new WeakMap<TLSSocket, Verified>();

function verifiedPeer(socket: object): Verified | undefined {
  if (!isTlsSocket(socket) || !socket.authorized) return undefined;
  if (!verifiedPeers.has(socket) && !socket.destroyed) {
    const certificate = socket.getPeerCertificate();
    const { ext_key_usage: usages = SERVER_USAGES, subjectaltname: names = '' } = certificate;
    const hasHost = /(^|, )(DNS|IP Address):/.test(names);
    verifiedPeers.set(socket, {
      commonName: lastCommonName(certificate),
      isOnlyClient: !hasHost || !usages.some((usage) => SERVER_USAGES.includes(usage)),
    });
  }
  return verifiedPeers.get(socket);
}

/** The common name of a socket's verified peer certificate; undefined without TLS, verification or a name. */
export function verifiedCommonName(socket: object): string | undefined {
  return verifiedPeer(socket)?.commonName;
}

/** Whether a socket's verified peer certificate is one that no server can use, because of its usages or for lack of a host. */
export function hasClientOnlyCertificate(socket: object): boolean {
  return isTlsSocket(socket) && socket.authorized && verifiedPeer(socket)?.isOnlyClient !== false;
}

/** The subject alternative names as Node.js lists them. Empty if they are malformed, for which it throws. */
export function alternativeNamesText(certificate: X509Certificate): string {
  try {
    return certificate.subjectAltName ?? '';
  } catch {
    return '';
  }
}

/** The DNS names and IP addresses among the subject alternative names. */
export function alternativeNames(certificate: X509Certificate): { hosts: string[]; addresses: string[] } {
  // Node.js escapes commas inside a name, so one name cannot pose as two.
  const entries = alternativeNamesText(certificate).split(', ');
  const ofType = (prefix: string): string[] =>
    entries.filter((entry) => entry.startsWith(prefix)).map((entry) => entry.slice(prefix.length));
  return { hosts: ofType('DNS:'), addresses: ofType('IP Address:') };
}

/** Whether an alternative name covers the host. A wildcard stands for one whole label, or for itself. */
export function matchesHost(certificate: X509Certificate, host: string): boolean {
  const address = host.replace(/^\[(.*)\]$/, '$1').replace(/^::ffff:(?=\d+\.)|%.*$/g, '');
  if (isIP(address) !== 0) return certificate.checkIP(address) !== undefined;
  const name = host.toLowerCase().replace(/\.$/, '');
  const wildcard = name.replace(/^[^.]+\./, '*.');
  return alternativeNames(certificate).hosts.some((entry) => [name, wildcard].includes(entry.toLowerCase()));
}

/** Why the certificate's names are not allowed; undefined if they are. The text starts with etcd's. */
export function disallowedName(certificate: X509Certificate, allowed: AllowedNames): string | undefined {
  const { allowedCns = [], allowedHostnames = [] } = allowed;
  const failed = 'client certificate authentication failed';
  if (allowedCns.length > 0 && !allowedCns.includes(commonName(certificate))) {
    return `${failed}: the common name ${JSON.stringify(commonName(certificate))} is not allowed`;
  }
  if (allowedHostnames.length > 0 && !allowedHostnames.some((host) => matchesHost(certificate, host))) {
    return `${failed}: the certificate is not valid for any allowed hostname`;
  }
  return undefined;
}
