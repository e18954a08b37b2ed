// A TCP relay on loopback, for tests that disturb or distribute connections.
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';

export interface RelayOptions {
  /** Default: any free port. */
  readonly port?: number;
  /** Receives each accepted socket. A `data` listener that destroys it keeps that data from the target. */
  readonly onConnection?: (socket: Socket) => void;
  /** Sees the data of both directions. */
  readonly onData?: (chunk: Buffer) => void;
}

export class Relay {
  readonly #server = createServer({ noDelay: true });
  readonly #sockets = new Set<Socket>();
  #isDead = false;

  /** @param target a port of 127.0.0.1, or a function that chooses one for each connection */
  static async start(target: number | (() => number), options: RelayOptions = {}): Promise<Relay> {
    const relay = new Relay();
    relay.#server.on('connection', (inbound) => {
      options.onConnection?.(inbound);
      const port = typeof target === 'number' ? target : target();
      const outbound = connect({ host: '127.0.0.1', port, noDelay: true });
      if (options.onData) for (const socket of [inbound, outbound]) socket.on('data', options.onData);
      relay.#forward(inbound, outbound);
      relay.#forward(outbound, inbound);
    });
    await once(relay.#server.listen(options.port ?? 0, '127.0.0.1'), 'listening');
    return relay;
  }

  get endpoint(): string {
    return `127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  /** Discards all further data and keeps the connections open, as when a host loses power. */
  die(): void {
    this.#isDead = true;
  }

  /** Delays all data, as when a process is suspended. @returns the function that ends it */
  freeze(): () => void {
    const sockets = [...this.#sockets];
    for (const socket of sockets) socket.pause();
    return () => {
      for (const socket of sockets) socket.resume();
    };
  }

  stop(): void {
    this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
  }

  #forward(from: Socket, to: Socket): void {
    this.#sockets.add(from);
    from.on('data', (chunk) => {
      if (!this.#isDead && !from.destroyed) to.write(chunk);
    });
    from.on('error', () => to.destroy());
    from.on('close', () => {
      this.#sockets.delete(from);
      to.destroySoon();
    });
  }
}
