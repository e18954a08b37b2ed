// Tracks accepted sockets of any protocol. Enforces the connection limit, the handshake timeout and the write stall
// timeout.

import type { Socket } from 'node:net';
import type { Clock } from '@quorate/base';
import { SocketStallTimer } from '../h2/stall-timer.ts';
import type { WireLimits } from '../limits.ts';
import { setTcpKeepalive } from '../tcp-keepalive.ts';
import type { ProbeReserve } from './probe-reserve.ts';

/** Accepted by all servers of this process. */
let connectionsOfAll = 0;

export interface AcceptedSocketsOptions {
  readonly limits: WireLimits;
  readonly clock: Clock;
  readonly probeReserve: ProbeReserve;
  readonly onAccepted: () => void;
  /** Called when the last open socket closes. */
  readonly onAllClosed: () => void;
}

export class AcceptedSockets {
  readonly #options: AcceptedSocketsOptions;
  readonly #open = new Map<Socket, SocketStallTimer>();
  /** The sockets whose protocol is not known yet, with the time at which the wait began. */
  readonly #unknown = new Map<Socket, number>();
  #closing = false;

  constructor(options: AcceptedSocketsOptions) {
    this.#options = options;
  }

  get size(): number {
    return this.#open.size;
  }

  get isClosing(): boolean {
    return this.#closing;
  }

  /** Counts a socket until it closes; false if it was refused. */
  accept(socket: Socket): boolean {
    const { limits, probeReserve, onAccepted, onAllClosed } = this.#options;
    const isFull =
      this.#open.size - probeReserve.size >= limits.maxConnections ||
      connectionsOfAll - probeReserve.size >= limits.maxConnectionsOfAll;
    if (this.#closing || (isFull && !probeReserve.admit(socket))) {
      socket.destroy();
      return false;
    }
    setTcpKeepalive(socket);
    this.#open.set(socket, new SocketStallTimer(socket));
    connectionsOfAll++;
    onAccepted();
    socket.once('close', () => {
      connectionsOfAll--;
      this.#open.delete(socket);
      if (this.#open.size === 0) onAllClosed();
    });
    return true;
  }

  /**
   * Starts the handshake timeout. It adds its own `close` listener, because a TLS socket is not the accepted socket.
   */
  awaitPeer(socket: Socket): void {
    this.#unknown.set(socket, this.#options.clock.nowMs());
    socket.once('close', () => this.#unknown.delete(socket));
  }

  peerKnown(socket: Socket): void {
    this.#unknown.delete(socket);
  }

  /** Refuses new sockets, and destroys those whose protocol is not known yet. */
  close(): void {
    this.#closing = true;
    for (const socket of this.#unknown.keys()) socket.destroy();
  }

  destroy(): void {
    this.#closing = true;
    for (const socket of [...this.#open.keys()]) socket.destroy();
  }

  sweep(nowMs: number): void {
    const { handshakeTimeoutMs, writeStallTimeoutMs } = this.#options.limits;
    this.#options.probeReserve.sweep(nowMs);
    for (const [socket, sinceMs] of this.#unknown) {
      if (nowMs - sinceMs > handshakeTimeoutMs) socket.destroy();
    }
    // Checked per socket, because after a half-close the pending output can outlive the protocol's connection object.
    for (const [socket, stall] of this.#open) {
      if (stall.stalledMs(nowMs) > writeStallTimeoutMs) socket.destroy();
    }
  }
}
