import type { TLSSocket } from 'node:tls';

/** Tests for a TLS socket without `instanceof TLSSocket`, which would make every command load `node:tls`. */
export function isTlsSocket(socket: unknown): socket is TLSSocket {
  return (socket as Partial<TLSSocket> | undefined)?.encrypted === true;
}
