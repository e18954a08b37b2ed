// Tells members from clients on the peer port. One CA often signs the certificates of both, as in kubeadm's clusters.
import { RejectedHandshake } from '@quorate/tls';
import { type HttpHandler, isFromClientOnlyCertificate } from '@quorate/wire';
import { isTlsUrl, type ServerConfig } from '../../config/index.ts';
import { MEMBERS_PATH, PROBING_PATH, VERSION_PATH } from '../../peer/http/paths.ts';
import { fail } from '../../peer/http/respond.ts';

type Settings = Pick<ServerConfig, 'peerTls' | 'clientTls' | 'listenPeerUrls'>;

/** The client port tells these to anybody too. */
const PUBLIC_PATHS: readonly unknown[] = [MEMBERS_PATH, PROBING_PATH, VERSION_PATH];

const NOT_A_MEMBER =
  "the certificate is only for clients; a member's certificate needs a SAN and the serverAuth usage, or a name in --peer-cert-allowed-cn or --peer-cert-allowed-hostname";

/** Whether the handshake admits only certificates that the operator has named. */
function namesMembers({ peerTls }: Settings): boolean {
  return peerTls.allowedCns.length + peerTls.allowedHostnames.length > 0;
}

/** Whether the members dial each other with certificates that may be only for clients. */
function dialsAsClient({ peerTls }: Settings): boolean {
  return peerTls.clientCertFile !== '';
}

/** Whether every caller that `refusingClients` lets through is a member. */
export function admitsOnlyMembers(settings: Settings): boolean {
  const { peerTls, clientTls, listenPeerUrls } = settings;
  if (peerTls.trustedCaFile === '' || !listenPeerUrls.every(isTlsUrl)) return false;
  return (
    namesMembers(settings) || !dialsAsClient(settings) || peerTls.trustedCaFile !== clientTls.trustedCaFile
  );
}

/** Keeps clients' certificates from the peer protocol, in which any caller can read and write everything. */
export function refusingClients(
  settings: Settings,
  peers: HttpHandler,
  report: (error: Error, remoteAddress: string) => void,
): HttpHandler {
  if (namesMembers(settings) || dialsAsClient(settings)) return peers;
  return (request, response) => {
    if (!isFromClientOnlyCertificate(request) || PUBLIC_PATHS.includes(request.url))
      return peers(request, response);
    report(new RejectedHandshake(NOT_A_MEMBER), request.socket.remoteAddress ?? '');
    request.resume();
    // A member would take 403 for its removal, and exit.
    fail(response, 401, NOT_A_MEMBER);
  };
}
