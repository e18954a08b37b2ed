// The certificates that the other side of a connection has presented. Node.js has two views of them, and neither suffices alone.
import { X509Certificate } from 'node:crypto';
import type { DetailedPeerCertificate, TLSSocket } from 'node:tls';
import { MAX_CHAIN_LENGTH } from './limits.ts';

/**
 * The peer's certificate and its issuers, which Node.js orders by name without checking signatures. It takes the first of two
 * issuers with one name, and may stop early if they were sent out of order.
 * @param peer from `getPeerCertificate(true)`
 */
export function presumedChain(peer: DetailedPeerCertificate): X509Certificate[] {
  const chain = new Set<DetailedPeerCertificate>();
  let next: DetailedPeerCertificate | undefined = peer;
  while (next?.raw !== undefined && !chain.has(next) && chain.size < MAX_CHAIN_LENGTH) {
    chain.add(next);
    next = next.issuerCertificate;
  }
  return [...chain].map(({ raw }) => new X509Certificate(raw));
}

/** All certificates, in the order sent. */
export function sentChain(socket: TLSSocket): readonly X509Certificate[] {
  const chain: X509Certificate[] = [];
  for (let next = socket.getPeerX509Certificate(); next !== undefined; next = next.issuerCertificate)
    chain.push(next);
  return chain;
}
