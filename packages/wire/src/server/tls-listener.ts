// TLS for a listener, with certificate reloading and custom verification of client certificates.

import { createServer, type SecureContextOptions, type TLSSocket, type Server as TlsServer } from 'node:tls';
import { deferChainVerdict } from '@quorate/host/sockets';
import { describeTlsError, RejectedHandshake } from '@quorate/tls';
import type { WireLimits } from '../limits.ts';
import type { ServerTlsOptions } from '../types.ts';
import type { AcceptedSockets } from './accepted-sockets.ts';
import type { ReportError, Served } from './context.ts';

export interface TlsListenerOptions {
  readonly tls: ServerTlsOptions;
  readonly served: Served;
  readonly limits: WireLimits;
  readonly sockets: AcceptedSockets;
  readonly reportError: ReportError;
  readonly onSecure: (socket: TLSSocket) => void;
}

/** The TLS side of a listener: it does not listen itself, but is given sockets with the event 'connection'. */
export function createTlsListener(options: TlsListenerOptions): TlsServer {
  const { tls, served, limits, sockets, reportError } = options;
  const { refresh, verifyChain, verifyPeer, ...rest } = tls;
  const check: ServerTlsOptions['verifyPeer'] = (socket) => {
    const distrust = verifyChain?.(socket);
    if (verifyChain !== undefined) socket.authorized = distrust === undefined;
    return distrust ?? verifyPeer?.(socket);
  };
  const server = createServer(
    {
      ALPNProtocols: ['h2', 'http/1.1'],
      handshakeTimeout: limits.handshakeTimeoutMs,
      ...rest,
      ...(served === 'grpc' ? { ALPNProtocols: ['h2'] } : {}),
    },
    (socket) => verify(socket, check, options),
  );
  const addresses = new WeakMap<TLSSocket, string | undefined>();
  // Record the client's address for error reports. `keylog` is the only event that exposes a socket during its handshake; the key
  // material is not used.
  server.on('keylog', (_line, socket: TLSSocket) => {
    addresses.set(socket, socket.remoteAddress);
    // OpenSSL still demands a certificate, with the proper alert, but Node.js leaves the verdict on it to `check`.
    if (verifyChain !== undefined) deferChainVerdict(socket);
  });
  if (refresh !== undefined) {
    let used: SecureContextOptions | undefined;
    server.prependListener('connection', () => {
      const present = refresh();
      if (present === used) return;
      used = present;
      server.setSecureContext(present);
    });
  }
  server.on('tlsClientError', (error: NodeJS.ErrnoException, socket: TLSSocket) => {
    const cause =
      error.code === 'ECONNRESET'
        ? "EOF (the client closed the connection during the handshake; it may not trust this server's certificate)"
        : describeTlsError(error);
    // A server that stops cuts handshakes itself.
    if (!sockets.isClosing)
      reportError(
        new RejectedHandshake(cause, { cause: error }),
        socket.remoteAddress ?? addresses.get(socket) ?? '',
      );
    socket.destroy();
  });
  return server;
}

/**
 * Accepts the connection if `verifyPeer` accepts its certificate. An exception rejects it. Nothing is read until then.
 */
function verify(
  socket: TLSSocket,
  verifyPeer: NonNullable<ServerTlsOptions['verifyPeer']>,
  { sockets, reportError, onSecure }: TlsListenerOptions,
): void {
  const decide = (reason: string | undefined): void => {
    if (reason === undefined) {
      onSecure(socket);
      return;
    }
    reportError(new RejectedHandshake(reason), socket.remoteAddress ?? '');
    socket.destroy();
  };
  let reason: ReturnType<typeof verifyPeer>;
  try {
    reason = verifyPeer(socket);
  } catch (error) {
    reason = (error as Error).message;
  }
  if (!(reason instanceof Promise)) {
    decide(reason);
    return;
  }
  const onError = (): void => {
    socket.destroy();
  };
  socket.on('error', onError);
  sockets.awaitPeer(socket);
  void reason
    .catch((error: Error) => error.message)
    .then((text) => {
      sockets.peerKnown(socket);
      socket.off('error', onError);
      if (!socket.destroyed) decide(text);
    });
}
