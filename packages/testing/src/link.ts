/** A loopback TCP relay. Its address stays the same while its target restarts, and it can be blocked. */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';

export class Link {
  readonly #server = createServer({ noDelay: true, allowHalfOpen: true }, (socket) => this.#accept(socket));
  readonly #sockets = new Set<Socket>();
  #isBlocked = false;
  #url = '';
  /** Undefined while the target is stopped. */
  targetPort: number | undefined;

  /** Known once `listen()` has resolved. */
  get url(): string {
    return this.#url;
  }

  async listen(): Promise<void> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening');
    this.#url = `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  /** Drops open connections and refuses new ones. */
  block(): void {
    this.#isBlocked = true;
    for (const socket of this.#sockets) socket.destroy();
  }

  unblock(): void {
    this.#isBlocked = false;
  }

  async close(): Promise<void> {
    this.block();
    await once(this.#server.close(), 'close');
  }

  #accept(inbound: Socket): void {
    if (this.#isBlocked || this.targetPort === undefined) {
      inbound.destroy();
      return;
    }
    const outbound = connect({
      host: '127.0.0.1',
      port: this.targetPort,
      noDelay: true,
      allowHalfOpen: true,
    });
    this.#forward(inbound, outbound);
    this.#forward(outbound, inbound);
  }

  #forward(from: Socket, to: Socket): void {
    this.#sockets.add(from);
    from.on('error', () => to.destroy());
    from.on('close', () => this.#sockets.delete(from));
    from.pipe(to);
  }
}
