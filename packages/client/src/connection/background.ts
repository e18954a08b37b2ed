/** What a client does for its background tasks: it watches over them, retries their watches, and gives up their places in a queue when it closes. */
import { services } from '@quorate/proto';
import type { GrpcChannel } from '@quorate/wire';
import { waitBriefly } from '../common/abort.ts';
import { CLEANUP_WAIT_MS, MAX_KEY_WARNINGS, REPORT_INTERVAL_MS } from '../common/limits.ts';
import { type Bytes, quoted } from '../common/range.ts';
import type { Caller } from './caller.ts';
import type { Detour } from './detour.ts';
import { RetryRounds } from './retry-rounds.ts';
import type { Services } from './services.ts';
import { Watchdog, warn } from './watchdog.ts';

/** Keeps these out of the client's public members. */
const byClient = new WeakMap<Services, Background>();

export class Background {
  readonly watchdog: Watchdog;
  /** Leases that protect no work, so that revoking them is safe at any time. */
  readonly revokedOnClose = new Set<bigint>();
  readonly watchRetries = new RetryRounds();
  readonly detour: Detour | undefined;
  readonly #caller: Caller;
  readonly #warned = new Set<string>();
  #refusalWarnedMs = Number.NEGATIVE_INFINITY;

  constructor(client: Services, caller: Caller, detour?: Detour) {
    this.detour = detour;
    this.#caller = caller;
    this.watchdog = new Watchdog(caller);
    byClient.set(client, this);
  }

  static of(client: Services): Background {
    return byClient.get(client) as Background;
  }

  /** For recipes without a `Reporter`, such as locks. There can be any number of them, so they share one warning. */
  warnOfRefusal(key: Bytes, error: unknown): void {
    if (performance.now() - this.#refusalWarnedMs < REPORT_INTERVAL_MS) return;
    this.#refusalWarnedMs = performance.now();
    warn(`a request for ${quoted(key)} was refused and is being retried: ${error}`);
  }

  warnOnce(message: string): void {
    if (this.#warned.has(message) || this.#warned.size >= MAX_KEY_WARNINGS) return;
    this.#warned.add(message);
    warn(message);
  }

  /** Closes the connection at once. The revocations use a new one, so that no other request outlives the client. Never rejects. */
  async close(): Promise<void> {
    const { connection, lastMetadata: metadata } = this.#caller;
    const leases = [...this.revokedOnClose];
    if (leases.length === 0) return connection.close();
    const { path, request } = services.Lease.LeaseRevoke;
    let channel: GrpcChannel | undefined;
    const revoke = async (): Promise<void> => {
      channel = connection.closeAndRedial(CLEANUP_WAIT_MS);
      await channel?.ready();
      await Promise.allSettled(
        leases.map((ID) => channel?.unary(path, request.encode({ ID }), { metadata })),
      );
    };
    await waitBriefly(revoke().catch(() => {}));
    channel?.close({ force: true });
  }
}
