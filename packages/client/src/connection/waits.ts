/** What the waiting recipes of one client share: the retries of their watches, and the limits on their warnings. */
import { Throttle } from '@quorate/base';
import { MAX_KEY_WARNINGS, REPORT_INTERVAL_MS } from '../common/limits.ts';
import { type Bytes, quoted } from '../common/range.ts';
import type { Detour } from './detour.ts';
import { RetryRounds } from './retry-rounds.ts';
import type { Services } from './services.ts';
import { warn } from './watchdog.ts';

const byClient = new WeakMap<Services, Waits>();

export class Waits {
  readonly watchRetries = new RetryRounds();
  /** Only an `EtcdClient` has one. It is absent if a `Session` was given an application's wrapper of the client. */
  detour: Detour | undefined;
  readonly #warned = new Set<string>();
  readonly #refusalWarnings = new Throttle(REPORT_INTERVAL_MS);

  static of(client: Services): Waits {
    const waits = byClient.get(client) ?? new Waits();
    byClient.set(client, waits);
    return waits;
  }

  /** For recipes without a `Reporter`, such as locks. There can be any number of them, so they share one warning. */
  warnOfRefusal(key: Bytes, error: unknown): void {
    if (!this.#refusalWarnings.allows(performance.now())) return;
    warn(`a request for ${quoted(key)} was refused and is being retried: ${error}`);
  }

  warnOnce(message: string): void {
    if (this.#warned.has(message) || this.#warned.size >= MAX_KEY_WARNINGS) return;
    this.#warned.add(message);
    warn(message);
  }
}
