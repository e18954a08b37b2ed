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
  /** Smooth weighted round-robin: grows by the weight on every pick, and the highest wins. */
  credit: number;
}

export class EndpointPool {
  readonly #retryDelayMs: number;
  readonly #logger: ProxyLogger;
  #slots: readonly Slot[] = [];

  constructor(retryDelayMs: number, logger: ProxyLogger) {
    this.#retryDelayMs = retryDelayMs;
    this.#logger = logger;
  }

  get endpoints(): readonly PoolEndpoint[] {
    return this.#slots.map(({ endpoint }) => endpoint);
  }

  /** Replaces the endpoints. Those that stay keep their failure state. */
  set(endpoints: readonly PoolEndpoint[]): void {
    this.#slots = endpoints.map((endpoint) => this.#find(endpoint) ?? { endpoint, retryAtMs: 0, credit: 0 });
  }

  /** The next endpoint that is not in `tried`. One that failed recently is used only if no other is left. */
  pick(tried: readonly Endpoint[]): PoolEndpoint | undefined {
    const nowMs = performance.now();
    const untried = this.#slots.filter(({ endpoint }) => !tried.includes(endpoint));
    const available = untried.filter(({ retryAtMs }) => retryAtMs <= nowMs);
    const candidates = available.length > 0 ? available : untried;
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

  markFailed(endpoint: Endpoint, error: Error): void {
    const slot = this.#find(endpoint);
    const nowMs = performance.now();
    if (slot === undefined || slot.retryAtMs > nowMs) return;
    slot.retryAtMs = nowMs + this.#retryDelayMs;
    this.#logger.warn('marked endpoint unavailable', { endpoint: endpoint.text, error: error.message });
  }

  #find({ text }: Endpoint): Slot | undefined {
    return this.#slots.find(({ endpoint }) => endpoint.text === text);
  }
}
