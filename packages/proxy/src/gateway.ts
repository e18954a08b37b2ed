// The gateway forwards TCP connections to members. It does not interpret the bytes, so TLS ends at the member.
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { EndpointPool, type PoolEndpoint } from './endpoint-pool.ts';
import { DIAL_TIMEOUT_MS, TCP_KEEPALIVE_MS } from './limits.ts';
import type { ProxyLogger } from './logger.ts';

export interface GatewayOptions {
  /** Empty for all addresses. */
  readonly host: string;
  readonly port: number;
  readonly endpoints: readonly PoolEndpoint[];
  /** How long an endpoint is avoided after a failed connection attempt. */
  readonly retryDelayMs: number;
  readonly logger: ProxyLogger;
}

export interface Gateway {
  readonly port: number;
  /** Stops listening and closes every connection. */
  close(): void;
}

const SOCKET_OPTIONS = {
  allowHalfOpen: true,
  noDelay: true,
  keepAlive: true,
  keepAliveInitialDelay: TCP_KEEPALIVE_MS,
} as const;

/** Starts a gateway. Rejects with the system error if the address cannot be bound. */
export async function startGateway(options: GatewayOptions): Promise<Gateway> {
  const { host, port, logger } = options;
  const pool = new EndpointPool(options.retryDelayMs, logger);
  pool.set(options.endpoints);
  const clients = new Set<Socket>();
  const server = createServer({ ...SOCKET_OPTIONS, pauseOnConnect: true }, (client) => {
    clients.add(client);
    client.on('close', () => clients.delete(client));
    client.on('error', () => client.destroy());
    void dial(pool).then((member) => (member === undefined ? client.destroy() : join(client, member)));
  });
  await once(server.listen(host === '' ? { port } : { host, port }), 'listening');
  server.on('error', (error) => logger.warn('failed to accept a connection', { error: error.message }));
  return {
    port: (server.address() as AddressInfo).port,
    close: () => {
      server.close();
      for (const client of clients) client.destroy();
    },
  };
}

/** Connects to the first endpoint that accepts. */
async function dial(pool: EndpointPool): Promise<Socket | undefined> {
  const tried: PoolEndpoint[] = [];
  for (let endpoint = pool.pick(tried); endpoint !== undefined; endpoint = pool.pick(tried)) {
    tried.push(endpoint);
    const socket = connect({ ...SOCKET_OPTIONS, ...endpoint.target, timeout: DIAL_TIMEOUT_MS });
    socket.once('timeout', () => socket.destroy(new Error('dial timeout')));
    try {
      await once(socket, 'connect');
      return socket.setTimeout(0);
    } catch (error) {
      pool.markFailed(endpoint, error as Error);
    }
  }
  return undefined;
}

/** `pipe` stops reading while the other side is not writable, which bounds the memory of a slow client. */
function join(client: Socket, member: Socket): void {
  if (client.destroyed) {
    member.destroy();
    return;
  }
  member.on('error', () => client.destroy());
  member.on('end', () => client.destroySoon());
  client.on('close', () => member.destroy());
  client.pipe(member).pipe(client);
}
