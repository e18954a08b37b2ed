// Chooses the member for each connection or HTTP request and remembers which members have failed.
import type { Endpoint } from '@quorate/client';
import type { ProxyLogger } from './logger.ts';

/** An endpoint with the priority and weight of its SRV record (RFC 2782), if it has one. */
export interface PoolEndpoint extends Endpoint {
  readonly priority?: number;
  readonly weight?: number;
}

interface Slot {
  readonly endpoint: PoolEndpoint;
  retryAtMs: number;
  /** False from a failed health check until the next one that does not fail. */
  healthy: boolean;
  /** Smooth weighted round-robin: grows by the weight on every pick, and the highest wins. */
  credit: number;
}

export class EndpointPool {
  readonly #retryDelayMs: number;
  readonly #logger: ProxyLogger;
  #slots: readonly Slot[] = [];
  /** The endpoint that `pickCurrent` returns until it fails. */
  #current: Slot | undefined;

  constructor(retryDelayMs: number, logger: ProxyLogger) {
    this.#retryDelayMs = retryDelayMs;
    this.#logger = logger;
  }

  get endpoints(): readonly PoolEndpoint[] {
    return this.#slots.map(({ endpoint }) => endpoint);
  }

  /** Replaces the endpoints. Those that stay keep their failure state. */
  set(endpoints: readonly PoolEndpoint[]): void {
    this.#slots = endpoints.map(
      (endpoint) => this.#find(endpoint) ?? { endpoint, retryAtMs: 0, healthy: true, credit: 0 },
    );
    this.#current &&= this.#find(this.#current.endpoint);
  }

  /** The next endpoint that is not in `tried`. One that failed recently is used only if no other is left. */
  pick(tried: readonly Endpoint[]): PoolEndpoint | undefined {
    const candidates = this.#candidates(tried);
    const priority = Math.min(...candidates.map(({ endpoint }) => endpoint.priority ?? 0));
    let best: Slot | undefined;
    let totalWeight = 0;
    for (const slot of candidates) {
      if ((slot.endpoint.priority ?? 0) !== priority) continue;
      const weight = slot.endpoint.weight || 1;
      totalWeight += weight;
      slot.credit += weight;
      if (best === undefined || slot.credit > best.credit) best = slot;
    }
    if (best !== undefined) best.credit -= totalWeight;
    return best?.endpoint;
  }

  /** Like `pick`, but keeps one endpoint until it fails. The choice is random, to spread many proxies across the members. */
  pickCurrent(tried: readonly Endpoint[]): PoolEndpoint | undefined {
    if (this.#current === undefined || tried.includes(this.#current.endpoint)) {
      const candidates = this.#candidates(tried);
      const slot = candidates[Math.floor(Math.random() * candidates.length)];
      this.#current ??= slot;
      return slot?.endpoint;
    }
    return this.#current.endpoint;
  }

  /** Stops avoiding an endpoint that has just passed a health check, and makes it the current endpoint if there is none. */
  prefer(endpoint: Endpoint): void {
    const slot = this.#find(endpoint);
    if (slot !== undefined) slot.retryAtMs = 0;
    this.#current ??= slot;
  }

  isHealthy(endpoint: Endpoint): boolean {
    return this.#find(endpoint)?.healthy ?? true;
  }

  markUnhealthy(endpoint: Endpoint): void {
    const slot = this.#find(endpoint);
    if (slot === this.#current) this.#current = undefined;
    if (slot?.healthy !== true) return;
    slot.healthy = false;
    this.#logger.warn('endpoint failed its health check', { endpoint: endpoint.text });
  }

  clearUnhealthy(endpoint: Endpoint): void {
    const slot = this.#find(endpoint);
    if (slot !== undefined) slot.healthy = true;
  }

  markFailed(endpoint: Endpoint, error: Error): void {
    const slot = this.#find(endpoint);
    if (slot === this.#current) this.#current = undefined;
    const nowMs = performance.now();
    if (slot === undefined || slot.retryAtMs > nowMs) return;
    slot.retryAtMs = nowMs + this.#retryDelayMs;
    this.#logger.warn('avoiding an endpoint that failed', { endpoint: endpoint.text, error: error.message });
  }

  /**
   * Prefers healthy endpoints. A refused connection does not make an endpoint unhealthy, and retrying it is quick, whereas an
   * unhealthy endpoint may hang.
   */
  #candidates(tried: readonly Endpoint[]): readonly Slot[] {
    const nowMs = performance.now();
    const untried = this.#slots.filter(({ endpoint }) => !tried.includes(endpoint));
    const healthy = untried.filter((slot) => slot.healthy);
    const available = healthy.filter(({ retryAtMs }) => retryAtMs <= nowMs);
    return [available, healthy].find((slots) => slots.length > 0) ?? untried;
  }

  #find({ text }: Endpoint): Slot | undefined {
    return this.#slots.find(({ endpoint }) => endpoint.text === text);
  }
}
