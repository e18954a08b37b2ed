// Finds members that accept connections but cannot serve: frozen, or partitioned from their peers. Only endpoints that
// are in use or known to be unhealthy are checked, so an idle proxy sends nothing.
import { type Clock, systemClock } from '@quorate/base';
import type { Endpoint } from '@quorate/client';
import { type Evict, HealthMonitor } from '@quorate/client/internal';
import type { EndpointPool } from '../endpoint-pool.ts';
import { HEALTH_INTERVAL_MS } from '../limits.ts';
import type { Health, Probe } from './probe.ts';

export interface PoolHealthOptions {
  readonly pool: EndpointPool;
  readonly probe: Probe;
  /** 0 disables the checks. */
  readonly intervalMs?: number | undefined;
  readonly clock?: Pick<Clock, 'nowMs' | 'setTimer'>;
}

export class PoolHealth {
  readonly #pool: EndpointPool;
  readonly #probe: Probe;
  readonly #intervalMs: number;
  readonly #clock: Pick<Clock, 'nowMs' | 'setTimer'>;
  readonly #monitors = new WeakMap<Endpoint, HealthMonitor<Health>>();
  #isEnabled: boolean;

  constructor({ pool, probe, intervalMs = HEALTH_INTERVAL_MS, clock = systemClock }: PoolHealthOptions) {
    this.#pool = pool;
    this.#probe = probe;
    this.#intervalMs = intervalMs;
    this.#clock = clock;
    this.#isEnabled = intervalMs > 0;
  }

  /** Keeps an endpoint under observation until the returned function is called. */
  use(endpoint: Endpoint, evict: Evict): () => void {
    return this.#isEnabled ? this.#monitorOf(endpoint).use(evict) : () => {};
  }

  /** Checks an endpoint that has no recent result, so that the pool can avoid it before a client is committed to it. */
  async refresh(endpoint: Endpoint): Promise<void> {
    const monitor = this.#monitorOf(endpoint);
    if (!this.#isEnabled || monitor.resultAgeMs < 2 * this.#intervalMs) return;
    if (!this.#pool.isHealthy(endpoint) || this.#others(endpoint).length === 0) return;
    if ((await monitor.check()) !== 'unhealthy') return;
    this.#pool.markUnhealthy(endpoint);
    monitor.start();
  }

  close(): void {
    this.#isEnabled = false;
  }

  async #review(endpoint: Endpoint, wasUsed: boolean): Promise<boolean> {
    const monitor = this.#monitorOf(endpoint);
    if (!this.#isEnabled) monitor.stop();
    const recovery = this.#pool.isHealthy(endpoint) ? undefined : monitor.check();
    if (wasUsed && (await this.#shouldLeave(endpoint)))
      monitor.evict(new Error('the member failed its health checks'));
    await recovery;
    return !this.#pool.isHealthy(endpoint);
  }

  /**
   * Whether to move clients off an endpoint. An election makes every member fail briefly, so the endpoint must still fail after
   * another one has passed its check. Without a quorum, no member passes, and no client moves.
   */
  async #shouldLeave(endpoint: Endpoint): Promise<boolean> {
    const others = this.#others(endpoint);
    if (others.length === 0 || (await this.#check(endpoint)) !== 'unhealthy') return false;
    const replacement = await this.#firstHealthy(others);
    if (replacement === undefined || (await this.#check(endpoint)) !== 'unhealthy') return false;
    this.#pool.markUnhealthy(endpoint);
    this.#pool.prefer(replacement);
    return true;
  }

  #firstHealthy(endpoints: readonly Endpoint[]): Promise<Endpoint | undefined> {
    return new Promise((resolve) => {
      const checks = endpoints.map(async (endpoint) => {
        if ((await this.#check(endpoint)) === 'healthy') resolve(endpoint);
      });
      void Promise.all(checks).then(() => resolve(undefined));
    });
  }

  #check(endpoint: Endpoint): Promise<Health> {
    return this.#monitorOf(endpoint).check();
  }

  #others({ text }: Endpoint): Endpoint[] {
    return this.#pool.endpoints.filter((other) => other.text !== text);
  }

  #monitorOf(endpoint: Endpoint): HealthMonitor<Health> {
    let monitor = this.#monitors.get(endpoint);
    if (monitor === undefined) {
      monitor = new HealthMonitor<Health>({
        intervalMs: this.#intervalMs,
        clock: this.#clock,
        probe: async () => {
          if (!this.#isEnabled) return 'unknown';
          const health = await this.#probe(endpoint);
          if (health !== 'unhealthy') this.#pool.clearUnhealthy(endpoint);
          return health;
        },
        review: (wasUsed) => this.#review(endpoint, wasUsed),
      });
      this.#monitors.set(endpoint, monitor);
    }
    return monitor;
  }
}
