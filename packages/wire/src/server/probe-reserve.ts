// Connections beyond the limit. A server keeps a few of them for a short time, and serves only probes on them, so that health
// checks and diagnostic tools still work when clients have taken all other connections.

import type { Socket } from 'node:net';
import type { Clock } from '@quorate/base';
import { PROBE_CONNECTION_MS } from '../limits.ts';

export interface ProbeOptions {
  /** How many connections are accepted beyond the limit. */
  readonly connections: number;
  /** Whether a gRPC method or an HTTP path, without its query, is served on them. */
  readonly isProbe: (path: string) => boolean;
}

interface Remote {
  readonly remoteAddress?: string | undefined;
  readonly remotePort?: number | undefined;
}

interface ProbeConnection {
  readonly socket: Socket;
  readonly sinceMs: number;
  /** It has been served a probe, or has been counted as refused. */
  isSettled: boolean;
}

export class ProbeReserve {
  readonly #options: ProbeOptions | undefined;
  readonly #clock: Clock;
  readonly #onRefused: () => void;
  /** Oldest first. The key is the remote address, because a TLS request has no reference to the accepted TCP socket. */
  readonly #connections = new Map<string, ProbeConnection>();

  constructor(options: ProbeOptions | undefined, clock: Clock, onRefused: () => void) {
    this.#options = options;
    this.#clock = clock;
    this.#onRefused = onRefused;
  }

  get size(): number {
    return this.#connections.size;
  }

  /** Takes a connection beyond the limit, if necessary in place of the oldest. False if it is refused. */
  admit(socket: Socket): boolean {
    const capacity = this.#options?.connections ?? 0;
    if (capacity === 0 || socket.remotePort === undefined) {
      this.#onRefused();
      return false;
    }
    const [oldest] = this.#connections;
    if (oldest !== undefined && this.#connections.size >= capacity) this.#evict(...oldest);
    const key = keyOf(socket);
    this.#connections.set(key, { socket, sinceMs: this.#clock.nowMs(), isSettled: false });
    socket.once(
      'close',
      () => this.#connections.get(key)?.socket === socket && this.#connections.delete(key),
    );
    return true;
  }

  /** Whether a request must be refused, and its connection closed. */
  refuses(remote: Remote, target: string): boolean {
    const connection = this.#connections.size === 0 ? undefined : this.#connections.get(keyOf(remote));
    if (connection === undefined) return false;
    const isProbe = this.#options?.isProbe(target.split('?', 1)[0] as string) === true;
    if (!isProbe && !connection.isSettled) this.#onRefused();
    connection.isSettled = true;
    return !isProbe;
  }

  sweep(nowMs: number): void {
    for (const [key, connection] of this.#connections)
      if (nowMs - connection.sinceMs > PROBE_CONNECTION_MS) this.#evict(key, connection);
  }

  #evict(key: string, { socket, isSettled }: ProbeConnection): void {
    if (!isSettled) this.#onRefused();
    this.#connections.delete(key);
    socket.destroy();
  }
}

function keyOf({ remoteAddress, remotePort }: Remote): string {
  return `${remoteAddress} ${remotePort}`;
}
