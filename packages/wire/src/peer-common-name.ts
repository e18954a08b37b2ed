// The TLS identity behind an HTTP request, whichever HTTP version carried it.
import { hasClientOnlyCertificate, verifiedCommonName } from '@quorate/tls';
import type { HttpRequest, PeerInfo } from './types.ts';

/** The common name of the request's verified client certificate, if there is one. */
export function peerCommonName({ socket }: Pick<HttpRequest, 'socket'>): string | undefined {
  return 'tlsCommonName' in socket ? (socket as PeerInfo).tlsCommonName : verifiedCommonName(socket);
}

/** Whether the request came with a verified certificate that no server can use. */
export function isFromClientOnlyCertificate({ socket }: Pick<HttpRequest, 'socket'>): boolean {
  return (socket as PeerInfo).hasClientOnlyCertificate ?? hasClientOnlyCertificate(socket);
}
