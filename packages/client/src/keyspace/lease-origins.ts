/**
 * Tells the leases behind `ttlSeconds` from those that an application manages, which must never be revoked. The ID of such a
 * lease ends in a hash of its random part and its first key, so any client recognizes it, and nothing else is stored.
 */
import { createHash, randomInt } from 'node:crypto';
import type { KeyValue } from '@quorate/proto';
import { REMEMBERED_LEASES } from '../common/limits.ts';
import type { Services } from '../connection/services.ts';

const HASH_BITS = 40n;
const RANDOM_VALUES = 2 ** 23;

export function leaseIdFor(key: Uint8Array, random = BigInt(randomInt(1, RANDOM_VALUES))): bigint {
  const hash = createHash('sha256').update(`${random}/`).update(key).digest().readBigUInt64BE();
  return (random << HASH_BITS) | (hash >> (64n - HASH_BITS));
}

type Origin = 'expiry' | 'application';

const byClient = new WeakMap<Services, LeaseOrigins>();

/** What a client has learned beyond the IDs: leases that have lost their first key, and those that the application has used. */
export class LeaseOrigins {
  readonly #known = new Map<bigint, Origin>();

  static of(client: Services): LeaseOrigins {
    const origins = byClient.get(client) ?? new LeaseOrigins();
    byClient.set(client, origins);
    return origins;
  }

  isForExpiry({ key, lease }: KeyValue): boolean {
    const origin = this.#known.get(lease);
    return origin === undefined ? lease === leaseIdFor(key, lease >> HASH_BITS) : origin === 'expiry';
  }

  remember(lease: bigint, origin: Origin): void {
    this.#known.set(lease, origin);
    if (this.#known.size <= REMEMBERED_LEASES) return;
    const [oldest = lease] = this.#known.keys();
    this.forget(oldest);
  }

  forget(lease: bigint): void {
    this.#known.delete(lease);
  }
}
