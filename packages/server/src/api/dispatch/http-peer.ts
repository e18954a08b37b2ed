// Describes the connection of an HTTP request as a `PeerInfo`, like that of a gRPC call.
import type { HttpRequest, PeerInfo } from '@quorate/wire';

/** Makes a lookup that returns one object for each connection, because the fair queues tell connections apart by it. */
export function peerLookup(
  commonNameOf: (request: HttpRequest) => string | undefined,
): (request: HttpRequest) => PeerInfo {
  const peers = new WeakMap<HttpRequest['socket'], PeerInfo>();
  return (request) => {
    let peer = peers.get(request.socket);
    if (peer === undefined) {
      const {
        remoteAddress = '',
        remotePort = 0,
        localAddress,
        localPort,
        encrypted = false,
      } = request.socket;
      peer = {
        remoteAddress,
        remotePort,
        localAddress,
        localPort,
        encrypted,
        tlsCommonName: commonNameOf(request),
      };
      peers.set(request.socket, peer);
    }
    return peer;
  };
}
