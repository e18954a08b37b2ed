/** A lease that is kept alive while its holder runs. Locks and elections attach their keys to it. */

import { DEFAULT_SESSION_TTL_SECONDS } from '../common/limits.ts';
import { sharedController } from '../common/shared-controller.ts';
import type { CallSettings } from '../connection/caller.ts';
import type { LeaseKeeper } from '../connection/lease-keeper.ts';
import { repeatRelease, sendRelease } from '../connection/release.ts';
import { isTransient } from '../connection/request-error.ts';
import type { Services } from '../connection/services.ts';

export class Session<Client extends Services = Services> {
  readonly client: Client;
  readonly leaseId: bigint;
  readonly #keeper: LeaseKeeper;
  readonly #loss = sharedController();
  readonly #end = sharedController();
  /** Resolves when the lease is gone without having been given up. */
  readonly expired: Promise<void>;

  private constructor(client: Client, leaseId: bigint, expiresMs: number) {
    this.client = client;
    this.leaseId = leaseId;
    let signal: () => void = () => undefined;
    this.expired = new Promise((resolve) => {
      signal = resolve;
    });
    this.#keeper = client.lease.keepAlive(leaseId, {
      expiresMs,
      onLost: () => {
        this.#loss.abort();
        this.#end.abort();
        signal();
      },
    });
  }

  /** Grants a lease and begins to renew it. */
  static async open<Client extends Services>(
    client: Client,
    ttlSeconds: number = DEFAULT_SESSION_TTL_SECONDS,
    settings?: CallSettings,
  ): Promise<Session<Client>> {
    let askedMs = performance.now();
    // A grant whose response is lost leaves a lease without keys, which expires.
    let { ID, TTL } = await client.lease.grant(ttlSeconds, 0n, { ...settings, idempotent: true });
    if (performance.now() - askedMs >= TTL * 1000) {
      // It is unknown how much of this time was spent connecting, so the lease may be new or nearly expired.
      askedMs = performance.now();
      ({ TTL } = await client.lease.keepAliveOnce(ID, settings));
    }
    return new Session(client, ID, askedMs + TTL * 1000);
  }

  /** True once the lease is gone, or must be assumed gone because its TTL has passed without an acknowledged renewal. */
  get lost(): boolean {
    return this.#loss.signal.aborted || this.#keeper.isOverdue;
  }

  /** Aborts when the lease is gone. Like `expired`, but a listener can be removed. */
  get lostSignal(): AbortSignal {
    return this.#loss.signal;
  }

  /** Aborts when the lease is no longer renewed: it is gone, or `close()` or `orphan()` was called. */
  get endSignal(): AbortSignal {
    return this.#end.signal;
  }

  /** Stops renewing. The lease expires when its TTL has passed. */
  orphan(): void {
    this.#keeper.stop();
    this.#end.abort();
  }

  /** Stops renewing and revokes the lease. */
  async close(): Promise<void> {
    this.orphan();
    await this.client.lease.revoke(this.leaseId);
  }

  /** Like `close()`, but never rejects: a lease that cannot be revoked is gone already, or expires by itself. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.orphan();
    await this.#revoke();
  }

  /** Other clients wait for the lease's keys, so a failed revocation is retried in the background. */
  async #revoke(): Promise<void> {
    const isNeeded = (): boolean => !this.lost && !this.client.closeSignal.aborted;
    try {
      await sendRelease((settings) => this.client.lease.revoke(this.leaseId, settings));
    } catch (error) {
      if (isTransient(error) && isNeeded())
        repeatRelease(this.client, async () => (isNeeded() ? this.#revoke() : undefined));
    }
  }
}
