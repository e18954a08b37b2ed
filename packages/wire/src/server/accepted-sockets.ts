// The sockets that a server has accepted, whatever is spoken on them: how many there may be, how long one may take to show
// what it is, and how long to take what was written.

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
  /** The last open one closed. */
  readonly onAllClosed: () => void;
}

export class AcceptedSockets {
  readonly #options: AcceptedSocketsOptions;
  readonly #open = new Map<Socket, SocketStallTimer>();
  /** Those whose protocol is not known yet, and since when. */
  readonly #unknown = new Map<Socket, number>();
  #closing = false;

  constructor(options: AcceptedSocketsOptions) {
    this.#options = options;
  }

  get size(): number {
    return this.#open.size;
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

  /** Gives a socket a while to show what it is. It tells of its own end: a TLS socket is not the one we accepted. */
  awaitPeer(socket: Socket): void {
    this.#unknown.set(socket, this.#options.clock.nowMs());
    socket.once('close', () => this.#unknown.delete(socket));
  }

  peerKnown(socket: Socket): void {
    this.#unknown.delete(socket);
  }

  /** Accepts no more, and ends those that have not said anything yet. */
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
    // Here and not by the protocols: what was written outlives them when a client has sent its last byte.
    for (const [socket, stall] of this.#open) {
      if (stall.stalledMs(nowMs) > writeStallTimeoutMs) socket.destroy();
    }
  }
}
