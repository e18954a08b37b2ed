// The metrics of a v2 proxy, under etcd's names.
import { Counter, exponentialBuckets, Histogram, Registry } from 'prom-client';
import type { Outcome } from './forward.ts';

/** The HTTP methods that have their own label value. All others share one, so that clients cannot create time series. */
const METHODS: ReadonlySet<string> = new Set(['GET', 'HEAD', 'PUT', 'POST', 'DELETE']);

export class V2Metrics {
  readonly registry: Registry = new Registry();
  readonly #requests = this.#counter('requests_total', 'Requests received.', []);
  readonly #handled = this.#counter('handled_total', 'Requests to which a member responded.', ['code']);
  readonly #dropped = this.#counter('dropped_total', 'Requests to which no member responded.', [
    'proxying_error',
  ]);
  readonly #duration = new Histogram({
    name: 'etcd_proxy_handling_duration_seconds',
    help: 'Time until a member sent the response headers.',
    labelNames: ['method'],
    buckets: exponentialBuckets(0.0005, 2, 13),
    registers: [this.registry],
  });

  /** Counts a request and returns the function that records its outcome. */
  begin(requestMethod: string): (outcome: Outcome) => void {
    const method = METHODS.has(requestMethod) ? requestMethod : 'OTHER';
    const startMs = performance.now();
    this.#requests.inc({ method });
    return (outcome) => {
      if (typeof outcome === 'number') {
        this.#handled.inc({ method, code: outcome });
        this.#duration.observe({ method }, (performance.now() - startMs) / 1000);
      } else this.#dropped.inc({ method, proxying_error: outcome });
    };
  }

  #counter(name: string, help: string, labels: readonly string[]): Counter {
    return new Counter({
      name: `etcd_proxy_${name}`,
      help,
      labelNames: ['method', ...labels],
      registers: [this.registry],
    });
  }
}
