/**
 * The leases behind `ttlSeconds`. Each is granted just before its write. It is revoked if that write is not applied, or when
 * later writes with `ttlSeconds` have taken all its keys.
 */

import type { KeyValue, PutResponse } from '@quorate/proto';
import { waitBriefly } from '../common/abort.ts';
import type { OptionNames } from '../common/ignored-options.ts';
import { RELEASE_TIMEOUT_MS } from '../common/limits.ts';
import { hasReason, NotAppliedError, OutcomeUnknownError } from '../connection/request-error.ts';
import type { Services } from '../connection/services.ts';
import { LeaseOrigins, leaseIdFor } from './lease-origins.ts';
import { positiveInteger, type RequestOptions, revisionOf } from './scope.ts';

export interface ExpiryOptions {
  /** Attach the key to this lease. */
  readonly lease?: bigint | undefined;
  /** Attach the key to a new lease that is not renewed. */
  readonly ttlSeconds?: number | undefined;
}

export const EXPIRY_OPTIONS: OptionNames<ExpiryOptions> = { ttlSeconds: true, lease: true };

const CLEANUP = { timeoutMs: RELEASE_TIMEOUT_MS, idempotent: true };

interface Put {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  readonly lease: bigint | undefined;
  prevKv?: boolean;
}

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
  readonly #byTtl = new Map<number, bigint>();
  readonly #expiring: Put[] = [];

  constructor(client: Services, options: RequestOptions | undefined) {
    this.#client = client;
    this.#options = options;
  }

  /** Sends the write. A user who may not read its keys sends it again without asking for what it replaces. */
  static async send<Response>(
    branches: readonly WriteLeases[],
    write: () => Promise<Response>,
  ): Promise<Response> {
    try {
      return await write();
    } catch (error) {
      const puts = branches.flatMap((branch) => branch.#expiring);
      if (puts.length === 0 || !(error instanceof NotAppliedError) || error.reason !== 'permissionDenied')
        throw error;
      for (const put of puts) put.prevKv = false;
      return write();
    }
  }

  /** Call it for one key at a time. `keptLease` applies without an expiry. */
  async putOf(
    key: Uint8Array,
    value: Uint8Array,
    { lease, ttlSeconds }: ExpiryOptions,
    keptLease?: bigint,
  ): Promise<Put> {
    if (lease !== undefined) LeaseOrigins.of(this.#client).remember(lease, 'application');
    if (ttlSeconds === undefined) return { key, value, lease: lease ?? keptLease };
    const id = this.#byTtl.get(ttlSeconds) ?? (await this.#grant(ttlSeconds, key));
    this.#byTtl.set(ttlSeconds, id);
    const put = { key, value, lease: id, prevKv: true };
    this.#expiring.push(put);
    return put;
  }

  async #grant(ttlSeconds: number, key: Uint8Array): Promise<bigint> {
    for (;;) {
      try {
        return (await this.#client.lease.grant(ttlSeconds, leaseIdFor(key), this.#options)).ID;
      } catch (error) {
        if (!hasReason(error, 'leaseExists')) throw error;
      }
    }
  }

  /** Revokes the leases that the write at `revision` has left without keys. Never rejects. */
  async revokeReplaced(responses: readonly (PutResponse | undefined)[], revision: number): Promise<void> {
    if (this.#expiring.length === 0) return;
    const origins = LeaseOrigins.of(this.#client);
    const replaced = new Map<bigint, KeyValue>();
    for (const kv of responses.flatMap((response) => response?.prevKv ?? []))
      if (origins.isForExpiry(kv)) replaced.set(kv.lease, kv);
    const revokeIfEmpty = async (kv: KeyValue): Promise<void> => {
      origins.remember(kv.lease, 'expiry');
      const state = await this.#client.lease.timeToLive(kv.lease, true, CLEANUP);
      // A member that lags may not know the lease's other keys yet.
      if (state.keys.length > 0 || state.TTL < 0 || revisionOf(state) < revision || !origins.isForExpiry(kv))
        return;
      origins.forget(kv.lease);
      await this.#client.lease.revoke(kv.lease, CLEANUP);
    };
    await waitBriefly(Promise.allSettled([...replaced.values()].map(revokeIfEmpty)));
  }

  /** Never rejects: a lease that cannot be revoked expires. */
  async revoke(): Promise<void> {
    if (this.#byTtl.size === 0) return;
    await waitBriefly(
      Promise.allSettled([...this.#byTtl.values()].map((id) => this.#client.lease.revoke(id, CLEANUP))),
    );
  }

  /** Keeps the leases if the write may have been applied, because revoking them would delete its keys. */
  async revokeAfter(error: unknown): Promise<void> {
    if (!(error instanceof OutcomeUnknownError)) await this.revoke();
  }
}
