// The gateway forwards TCP connections to members. It does not interpret the bytes, so TLS ends at the member.
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { DIAL_OPTIONS } from '@quorate/wire';
import { AddressBook } from './addresses.ts';
import { EndpointPool, type PoolEndpoint } from './endpoint-pool.ts';
import { GatewayProbe } from './health/gateway-probe.ts';
import { PoolHealth } from './health/pool-health.ts';
import { DIAL_TIMEOUT_MS, RESOLVE_INTERVAL_MS, TCP_KEEPALIVE_MS } from './limits.ts';
import type { ProxyLogger } from './logger.ts';
import { repeat } from './repeat.ts';

export interface GatewayOptions {
  /** Empty for all addresses. */
  readonly host: string;
  readonly port: number;
  readonly endpoints: readonly PoolEndpoint[];
  /** How long an endpoint is avoided after a failed connection attempt. */
  readonly retryDelayMs: number;
  /** Interval between health checks; 0 disables them. */
  readonly healthIntervalMs?: number | undefined;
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
  const addresses = new AddressBook(options.endpoints);
  pool.set(addresses.endpoints);
  const probe = new GatewayProbe();
  const health = new PoolHealth({ pool, probe: probe.check, intervalMs: options.healthIntervalMs });
  const resolver = repeat(async () => {
    // Not awaited, so that a hanging DNS lookup does not delay the next round.
    void addresses.refresh(() => pool.set(addresses.endpoints));
    return RESOLVE_INTERVAL_MS;
  });
  const clients = new Set<Socket>();
  const server = createServer({ ...SOCKET_OPTIONS, pauseOnConnect: true }, (client) => {
    clients.add(client);
    client.on('close', () => clients.delete(client));
    client.on('error', () => client.destroy());
    void connectClient(client, pool, health);
  });
  const close = (): void => {
    server.close();
    resolver.cancel();
    health.close();
    probe.close();
    for (const client of clients) client.destroy();
  };
  try {
    await once(server.listen(host === '' ? { port } : { host, port }), 'listening');
  } catch (error) {
    close();
    throw error;
  }
  server.on('error', (error) => logger.warn('failed to accept a connection', { error: error.message }));
  return { port: (server.address() as AddressInfo).port, close };
}

/** Joins a client to the first endpoint that accepts. One that fails its health check is the last resort. */
async function connectClient(client: Socket, pool: EndpointPool, health: PoolHealth): Promise<void> {
  const tried: PoolEndpoint[] = [];
  const postponed = new Set<PoolEndpoint>();
  for (let endpoint = pool.pick(tried); endpoint !== undefined; endpoint = pool.pick(tried)) {
    await health.refresh(endpoint);
    if (client.destroyed) return;
    if (!pool.isHealthy(endpoint) && !postponed.has(endpoint)) {
      postponed.add(endpoint);
      continue;
    }
    tried.push(endpoint);
    const member = connect({
      ...SOCKET_OPTIONS,
      ...endpoint.target,
      ...DIAL_OPTIONS,
      timeout: DIAL_TIMEOUT_MS,
    });
    member.once('timeout', () => member.destroy(new Error('dial timeout')));
    try {
      await once(member, 'connect');
    } catch (error) {
      pool.markFailed(endpoint, error as Error);
      continue;
    }
    member.on(
      'close',
      health.use(endpoint, () => client.destroy()),
    );
    join(client, member.setTimeout(0));
    return;
  }
  client.destroy();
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
