/** The leases behind `ttlSeconds`. Each is granted or renewed just before its write. */

import { waitBriefly } from '../common/abort.ts';
import type { OptionNames } from '../common/ignored-options.ts';
import { RELEASE_TIMEOUT_MS } from '../common/limits.ts';
import { OutcomeUnknownError } from '../connection/request-error.ts';
import type { Services } from '../connection/services.ts';
import { leaseForWrite, type WriteLease } from './lease-pairs.ts';
import { positiveInteger, type RequestOptions } from './scope.ts';

export interface ExpiryOptions {
  /** Attach the key to this lease. */
  readonly lease?: bigint | undefined;
  /** Attach the key to a new lease that is not renewed. */
  readonly ttlSeconds?: number | undefined;
}

export const EXPIRY_OPTIONS: OptionNames<ExpiryOptions> = { ttlSeconds: true, lease: true };

const CLEANUP = { timeoutMs: RELEASE_TIMEOUT_MS, idempotent: true };

/** Throws TypeError or RangeError. Returns a copy. */
export function checkedExpiry({ lease, ttlSeconds }: ExpiryOptions = {}): ExpiryOptions {
  if (ttlSeconds === undefined) return { lease };
  if (lease !== undefined) throw new TypeError('set either lease or ttlSeconds, not both');
  return { ttlSeconds: positiveInteger('ttlSeconds', ttlSeconds) };
}

/** The leases of one request, or of one branch of a transaction. Keys with the same TTL share a lease. */
export class WriteLeases {
  readonly #client: Services;
  readonly #options: RequestOptions | undefined;
  readonly #byTtl = new Map<number, WriteLease>();

  constructor(client: Services, options: RequestOptions | undefined) {
    this.#client = client;
    this.#options = options;
  }

  /** The lease to put a key with. Call it for one key at a time. */
  async leaseFor(key: Uint8Array, { lease, ttlSeconds }: ExpiryOptions): Promise<bigint | undefined> {
    if (ttlSeconds === undefined) return lease;
    const chosen =
      this.#byTtl.get(ttlSeconds) ?? (await leaseForWrite(this.#client, key, ttlSeconds, this.#options));
    this.#byTtl.set(ttlSeconds, chosen);
    return chosen.id;
  }

  /** For a write that was not applied. Never rejects: a lease that cannot be revoked expires. */
  async revoke(): Promise<void> {
    const unused = [...this.#byTtl.values()].filter(({ isPrivate }) => isPrivate);
    if (unused.length === 0) return;
    await waitBriefly(Promise.allSettled(unused.map(({ id }) => this.#client.lease.revoke(id, CLEANUP))));
  }

  /** Keeps the leases if the write may have been applied, because revoking them would delete its keys. */
  async revokeAfter(error: unknown): Promise<void> {
    if (!(error instanceof OutcomeUnknownError)) await this.revoke();
  }
}
