// Loopback ports for tests, which run in several processes at a time.
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type Server } from 'node:net';

/** The ports lie below the ephemeral range, in which an outgoing connection could take a port between the probe and its use. */
const FIRST_PORT = 11_000;
const PORT_BLOCKS = 420;
const PORTS_PER_BLOCK = 50;
const ports = freePorts();

/** A TCP port of 127.0.0.1 that was free a moment ago. No test process that runs meanwhile gets the same one. */
export async function freePort(): Promise<number> {
  return (await ports.next()).value;
}

/** A process reserves a block of ports by listening on the first, so a member's ports stay free while it is stopped. */
async function* freePorts(): AsyncGenerator<number, never> {
  for (;;) {
    const first = FIRST_PORT + PORTS_PER_BLOCK * randomInt(PORT_BLOCKS);
    const reservation = await tryListen(first);
    if (reservation === undefined) continue;
    reservation.unref();
    for (let port = first + 1; port < first + PORTS_PER_BLOCK; port++) {
      const probe = await tryListen(port);
      if (probe === undefined) continue;
      await once(probe.close(), 'close');
      yield port;
    }
  }
}

/** @returns undefined if the port is in use */
function tryListen(port: number): Promise<Server | undefined> {
  return new Promise((resolve, reject) => {
    const server = createServer((socket) => socket.destroy());
    server.once('error', (error: NodeJS.ErrnoException) => {
      if (error.code === 'EADDRINUSE') resolve(undefined);
      else reject(error);
    });
    server.listen(port, '127.0.0.1', () => resolve(server));
  });
}
