import type { TLSSocket } from 'node:tls';

/** Unlike `instanceof`, this does not make a command load `node:tls`. */
export function isTlsSocket(socket: unknown): socket is TLSSocket {
  return (socket as Partial<TLSSocket> | undefined)?.encrypted === true;
}
