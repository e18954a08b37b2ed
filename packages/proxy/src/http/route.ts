// The members to which HTTP requests are forwarded. One of them gets all requests until it fails, so that a client
// reads its own writes.
import type { ClientTlsOptions } from '@quorate/wire';
import { EndpointPool } from '../endpoint-pool.ts';
import { PoolHealth } from '../health/pool-health.ts';
import { probeHttp } from '../health/probe.ts';
import type { ProxyLogger } from '../logger.ts';
import { HttpTransport } from './transport.ts';

/** Timeouts of a connection to a member; 0 disables one. */
export interface HttpTimeouts {
  readonly dialTimeoutMs: number;
  readonly writeTimeoutMs: number;
  readonly readTimeoutMs: number;
}

export interface RouteOptions extends HttpTimeouts {
  /** How long a member is avoided after it has failed. */
  readonly failureWaitMs: number;
  /** TLS settings for the members' client ports. */
  readonly clientTls?: ClientTlsOptions | undefined;
  readonly logger: ProxyLogger;
}

export class Route {
  readonly timeouts: HttpTimeouts;
  readonly pool: EndpointPool;
  readonly transport: HttpTransport;
  readonly health: PoolHealth;

  constructor(options: RouteOptions) {
    this.timeouts = options;
    this.pool = new EndpointPool(options.failureWaitMs, options.logger);
    this.transport = new HttpTransport(options.clientTls);
    this.health = new PoolHealth({
      pool: this.pool,
      probe: async (endpoint) => {
        const result = await probeHttp(this.transport, endpoint);
        return result === 'rejected' ? 'unknown' : result;
      },
    });
  }

  close(): void {
    this.health.close();
    this.transport.close();
  }
}
