/**
 * A key that is rewritten with `ttlSeconds` alternates between two leases. Any client derives one ID from the other, so
 * nothing else is stored. From its high bits down, an ID holds a random number, a hash of that and the key, the TTL and the side.
 */
import { createHash, randomInt } from 'node:crypto';
import { linkedController } from '../common/abort.ts';
import { LEASE_REUSE_MIN_SECONDS, LEASE_REUSE_TIMEOUT_MS } from '../common/limits.ts';
import { ReplacedLeases } from '../connection/replaced-leases.ts';
import { hasReason } from '../connection/request-error.ts';
import type { Services } from '../connection/services.ts';
import type { RequestOptions } from './scope.ts';

const RANDOM_VALUES = 2 ** 19;
const HASH_BITS = 28n;
const TTL_AND_SIDE_BITS = 16n;

function idOf(key: Uint8Array, random: bigint, ttlSeconds: number, side: bigint): bigint {
  const hash = createHash('sha256').update(`${random}/`).update(key).digest().readBigUInt64BE();
  const high = (random << HASH_BITS) | (hash >> (64n - HASH_BITS));
  return (high << TTL_AND_SIDE_BITS) | ((BigInt(ttlSeconds) * 2n + side) % (1n << TTL_AND_SIDE_BITS));
}

function partnerOf(lease: bigint, key: Uint8Array, ttlSeconds: number): bigint | undefined {
  const partner = idOf(key, lease >> (HASH_BITS + TTL_AND_SIDE_BITS), ttlSeconds, ~lease & 1n);
  return partner >> TTL_AND_SIDE_BITS === lease >> TTL_AND_SIDE_BITS ? partner : undefined;
}

export interface WriteLease {
  readonly id: bigint;
  /** No other writer knows the lease, so it can be revoked if the write is not applied. */
  readonly isPrivate: boolean;
}

/** A lease that expires `ttlSeconds` from now. The expiry that the key has now does not change. */
export async function leaseForWrite(
  client: Services,
  key: Uint8Array,
  ttlSeconds: number,
  options: RequestOptions | undefined,
): Promise<WriteLease> {
  const replaced = ReplacedLeases.of(client.lease);
  let current = 0n;
  if (!replaced.areRevokedByApplication) {
    const { controller, unlink } = linkedController([options?.signal]);
    const timer = setTimeout(() => controller.abort(), LEASE_REUSE_TIMEOUT_MS);
    const settings = { ...options, signal: controller.signal };
    try {
      // With `keysOnly`, etcd 3.7 omits the lease.
      current = (await client.kv.range({ key }, settings)).kvs[0]?.lease ?? 0n;
      const id = partnerOf(current, key, ttlSeconds);
      replaced.note(current, id);
      if (id !== undefined && (await restart(client, id, key, ttlSeconds, settings)))
        return { id, isPrivate: false };
    } catch (error) {
      // The write needs none of this. For example, its user may not be allowed to read the key.
      if (hasReason(error, 'deadlineExceeded')) throw error;
    } finally {
      clearTimeout(timer);
      unlink();
    }
  }
  for (;;) {
    // A key that is written once gets no pair, so that refused writes to it leave nothing behind.
    const id = current === 0n ? 0n : idOf(key, BigInt(randomInt(1, RANDOM_VALUES)), ttlSeconds, 0n);
    try {
      return { id: (await client.lease.grant(ttlSeconds, id, options)).ID, isPrivate: true };
    } catch (error) {
      if (!hasReason(error, 'leaseExists')) throw error;
    }
  }
}

/** Grants or renews the lease. Returns false if it has another TTL or other keys, or is about to expire. */
async function restart(
  { lease }: Services,
  id: bigint,
  key: Uint8Array,
  ttlSeconds: number,
  settings: RequestOptions,
): Promise<boolean> {
  const { TTL, grantedTTL, keys } = await lease.timeToLive(id, true, settings);
  // If the key is among them, a concurrent write has only just renewed the lease.
  if (keys.length > 0 && !keys.some((each) => Buffer.compare(each, key) === 0)) return false;
  if (grantedTTL === 0) {
    try {
      await lease.grant(ttlSeconds, id, settings);
      return true;
    } catch (error) {
      if (!hasReason(error, 'leaseExists')) throw error;
    }
  } else if (TTL < LEASE_REUSE_MIN_SECONDS) return false;
  return (await lease.keepAliveOnce(id, settings)).TTL === ttlSeconds;
}
