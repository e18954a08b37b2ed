/** The client's support for its background tasks: it monitors them, and releases their places in a queue when it closes. */
import { services } from '@quorate/proto';
import type { GrpcChannel } from '@quorate/wire';
import { waitBriefly } from '../common/abort.ts';
import { CLEANUP_WAIT_MS } from '../common/limits.ts';
import type { Caller } from './caller.ts';
import type { Services } from './services.ts';
import { Watchdog } from './watchdog.ts';

/** A WeakMap instead of a property, so that it is not part of the client's public API. */
const byClient = new WeakMap<Services, Background>();

export class Background {
  readonly watchdog: Watchdog;
  /** Leases that protect no work, so that revoking them is safe at any time. */
  readonly revokedOnClose = new Set<bigint>();
  readonly #caller: Caller;

  constructor(client: Services, caller: Caller) {
    this.#caller = caller;
    this.watchdog = new Watchdog(caller);
    byClient.set(client, this);
  }

  static of(client: Services): Background {
    return byClient.get(client) as Background;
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
