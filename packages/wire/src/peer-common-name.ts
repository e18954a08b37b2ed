// The TLS identity behind an HTTP request, whichever HTTP version carried it.
import { verifiedCommonName } from '@quorate/tls';
import type { HttpRequest, PeerInfo } from './types.ts';

/** The common name of the request's verified client certificate, if there is one. */
export function peerCommonName({ socket }: Pick<HttpRequest, 'socket'>): string | undefined {
  return 'tlsCommonName' in socket ? (socket as PeerInfo).tlsCommonName : verifiedCommonName(socket);
}
