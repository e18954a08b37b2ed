// Delays the new connections of a client that was sent GOAWAY, so that it uses other servers and none of its calls fail. A gRPC
// client sends nothing on a connection before the server's SETTINGS: it uses its other servers meanwhile, or queues its calls. A
// returning client is recognized by its address and its own SETTINGS, which differ between gRPC libraries.
import type { Socket } from 'node:net';
import type { Clock } from '@quorate/base';
import { PREFACE } from '../h2/frame.ts';
import { RECONNECT_DELAY_MS, RECONNECT_WINDOW_MS } from '../limits.ts';
import type { ServerConnection } from './server-connection.ts';

const FRAME_HEADER_BYTES = 9;
const MAX_SETTINGS_BYTES = 96;

type Start = (first: Buffer | undefined) => ServerConnection;

/** The client's SETTINGS frame, or an empty string unless the connection's first read contains the whole frame. */
function settingsIn(first: Buffer): string {
  if (first.length < PREFACE.length + FRAME_HEADER_BYTES) return '';
  const length = first.readUIntBE(PREFACE.length, 3);
  const end = PREFACE.length + FRAME_HEADER_BYTES + length;
  return length > MAX_SETTINGS_BYTES || end > first.length
    ? ''
    : first.toString('latin1', PREFACE.length, end);
}

export class DelayedReconnects {
  readonly #clock: Clock;
  readonly #settings = new WeakMap<ServerConnection, string>();
  /** The client that was drained last at each address. */
  readonly #clients = new Map<string, { readonly settings: string; isWanted(): boolean }>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  identify(connection: ServerConnection, first: Buffer): void {
    this.#settings.set(connection, settingsIn(first));
  }

  add(connection: ServerConnection, isWanted: () => boolean): void {
    const settings = this.#settings.get(connection) ?? '';
    if (settings !== '') this.#clients.set(connection.peer.remoteAddress, { settings, isWanted });
  }

  sweep(): void {
    for (const [address, client] of this.#clients) if (!client.isWanted()) this.#clients.delete(address);
  }

  /** Calls `start` now or after the delay, unless the socket is destroyed first. */
  accept(socket: Socket, first: Buffer | undefined, start: Start): void {
    const client = this.#clients.get(socket.remoteAddress ?? '');
    if (client?.isWanted() !== true) {
      start(first);
      return;
    }
    const dueMs = this.#clock.nowMs() + RECONNECT_DELAY_MS;
    let received: Buffer | undefined;
    const destroy = (): void => void socket.destroy();
    const release = (): ServerConnection => {
      timer.cancel();
      socket.off('data', read).off('error', destroy).off('end', destroy).resume();
      return start(received);
    };
    const read = (chunk: Buffer): void => {
      received = chunk;
      if (settingsIn(chunk) === client.settings) socket.pause();
      else release();
    };
    const poll = (): void => {
      if (socket.destroyed) return;
      if (!client.isWanted()) release();
      else if (this.#clock.nowMs() < dueMs) timer = this.#clock.setTimer(RECONNECT_WINDOW_MS, poll);
      else {
        const connection = release();
        this.#clock.setTimer(RECONNECT_WINDOW_MS, () => client.isWanted() && connection.drain());
      }
    };
    let timer = this.#clock.setTimer(RECONNECT_WINDOW_MS, poll);
    socket.on('error', destroy).on('end', destroy);
    if (first === undefined) socket.once('data', read);
    else read(first);
  }
}
