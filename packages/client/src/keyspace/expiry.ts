/** The leases behind `ttlSeconds`. Each is granted just before its write, and revoked if that write is not applied. */
import { waitBriefly } from '../common/abort.ts';
import type { OptionNames } from '../common/ignored-options.ts';
import { RELEASE_TIMEOUT_MS } from '../common/limits.ts';
import type { Leases } from '../connection/lease.ts';
import { OutcomeUnknownError } from '../connection/request-error.ts';
import { positiveInteger, type RequestOptions } from './scope.ts';

export interface ExpiryOptions {
  /** Attach the key to this lease. */
  readonly lease?: bigint | undefined;
  /** Attach the key to a new lease that is not renewed. */
  readonly ttlSeconds?: number | undefined;
}

export const EXPIRY_OPTIONS: OptionNames<ExpiryOptions> = { ttlSeconds: true, lease: true };

/** Throws TypeError or RangeError. Returns a copy. */
export function checkedExpiry({ lease, ttlSeconds }: ExpiryOptions = {}): ExpiryOptions {
  if (ttlSeconds === undefined) return { lease };
  if (lease !== undefined) throw new TypeError('set either lease or ttlSeconds, not both');
  return { ttlSeconds: positiveInteger('ttlSeconds', ttlSeconds) };
}

/** The leases of one request, or of one branch of a transaction. Keys with the same TTL share a lease. */
export class WriteLeases {
  readonly #leases: Leases;
  readonly #options: RequestOptions | undefined;
  readonly #byTtl = new Map<number, bigint>();

  constructor(leases: Leases, options: RequestOptions | undefined) {
    this.#leases = leases;
    this.#options = options;
  }

  /** The lease to put a key with. Call it for one key at a time. */
  async leaseFor({ lease, ttlSeconds }: ExpiryOptions): Promise<bigint | undefined> {
    if (ttlSeconds === undefined) return lease;
    const id = this.#byTtl.get(ttlSeconds) ?? (await this.#leases.grant(ttlSeconds, 0n, this.#options)).ID;
    this.#byTtl.set(ttlSeconds, id);
    return id;
  }

  /** Never rejects: a lease that cannot be revoked expires. */
  async revoke(): Promise<void> {
    if (this.#byTtl.size === 0) return;
    const settings = { timeoutMs: RELEASE_TIMEOUT_MS, idempotent: true };
    await waitBriefly(
      Promise.allSettled([...this.#byTtl.values()].map((id) => this.#leases.revoke(id, settings))),
    );
  }

  /** Keeps the leases if the write may have been applied, because revoking them would delete its keys. */
  async revokeAfter(error: unknown): Promise<void> {
    if (!(error instanceof OutcomeUnknownError)) await this.revoke();
  }
}
