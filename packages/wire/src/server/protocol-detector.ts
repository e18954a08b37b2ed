// Detects a new connection's protocol from ALPN or from its first bytes, and reads nothing else.

import type { Server, Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { schedulerOf, systemClock } from '@quorate/base';
import { MAX_EARLY_HANDSHAKES } from '../limits.ts';
import type { AcceptedSockets } from './accepted-sockets.ts';
import type { Connections } from './connections.ts';
import type { Served } from './context.ts';
import { PacedWork } from './paced-work.ts';
import { sniff } from './sniff.ts';

/** First byte of a TLS connection. */
const TLS_HANDSHAKE_RECORD = 22;

export class ProtocolDetector {
  readonly #sockets: AcceptedSockets;
  readonly #connections: Connections;
  /**
   * The queued TLS handshakes. Each server has its own queue, so that a storm of clients does not keep the peers from
   * connecting.
   */
  readonly #handshakes = new PacedWork(systemClock);

  constructor(sockets: AcceptedSockets, connections: Connections) {
    this.#sockets = sockets;
    this.#connections = connections;
  }

  acceptPlain(socket: Socket, served: Served): void {
    if (this.#accept(socket)) this.#sniff(socket, served);
  }

  /**
   * Accepts a socket on a TLS listener. Handshakes are paced, because each blocks the event loop for milliseconds. With
   * `plainToo`, plaintext is served as well: only TLS begins with the byte 22 (RFC 8446 §5.1).
   */
  acceptSecure(socket: Socket, served: Served, secure: Server, plainToo: boolean): void {
    if (!this.#accept(socket)) return;
    this.#sockets.awaitPeer(socket);
    const onError = (): void => {
      socket.destroy();
    };
    const goOn = (): void => {
      socket.off('error', onError);
      this.#sockets.peerKnown(socket);
    };
    socket.on('error', onError);
    socket.once('data', (chunk: Buffer) => {
      socket.pause();
      socket.unshift(chunk);
      if (plainToo && chunk[0] !== TLS_HANDSHAKE_RECORD) {
        goOn();
        this.#sniff(socket, served);
        socket.resume();
        return;
      }
      this.#handshakes.add(() => {
        if (socket.destroyed) return;
        goOn();
        secure.emit('connection', socket);
      });
    });
  }

  /** Called after the handshake and the certificate checks have succeeded. */
  acceptTls(socket: TLSSocket, served: Served): void {
    if (socket.alpnProtocol === 'h2') this.#connections.startHttp2(socket, served, undefined);
    else if (socket.alpnProtocol === 'http/1.1') this.#connections.startHttp1(socket, served, undefined);
    else this.#sniff(socket, served);
  }

  #accept(socket: Socket): boolean {
    if (!this.#sockets.accept(socket)) return false;
    if (this.#handshakes.length < MAX_EARLY_HANDSHAKES) schedulerOf(systemClock).pacer.accepted();
    return true;
  }

  #sniff(socket: Socket, served: Served): void {
    this.#sockets.awaitPeer(socket);
    let seen: Buffer | undefined;
    const onError = (): void => {
      socket.destroy();
    };
    const onEnd = (): void => {
      socket.destroy();
    };
    const onData = (chunk: Buffer): void => {
      seen = seen === undefined ? chunk : Buffer.concat([seen, chunk]);
      const protocol = sniff(seen);
      if (protocol === 'undecided') return;
      socket.off('data', onData);
      socket.off('end', onEnd);
      socket.off('error', onError);
      this.#sockets.peerKnown(socket);
      if (protocol === 'http2') this.#connections.startHttp2(socket, served, seen);
      else this.#connections.startHttp1(socket, served, seen);
    };
    socket.on('data', onData);
    socket.on('end', onEnd);
    socket.on('error', onError);
  }
}
