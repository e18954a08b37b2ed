// When a leader checkpoints a lease, and what it records.
import type { Lease } from './lease.ts';
import { INHERITED_CHECKPOINTS_PER_TTL, MAX_EAGER_CHECKPOINTS } from './limits.ts';

/** Undefined for a lease that was just renewed or is being renewed. */
export function secondsToCheckpoint(
  { inherited, reset, expiryMs, ttlSeconds }: Lease,
  nowMs: number,
  extendMs: number,
): number | undefined {
  if (inherited === 'renewed' || reset !== undefined) return undefined;
  // Exclude `extendMs`: every new leader adds it to the deadlines, so it would accumulate in the checkpoints.
  if (inherited === 'idle')
    return Math.min(ttlSeconds, Math.max(1, Math.ceil((expiryMs - extendMs - nowMs) / 1000)));
  const seconds = Math.ceil((expiryMs - nowMs) / 1000);
  return seconds < ttlSeconds ? seconds : undefined;
}

/**
 * The delay before checkpointing a lease inherited from the previous leader. Without a checkpoint, the next leader
 * change would restart its TTL again. But a checkpoint makes the next renewal a log write, so with many leases and
 * stable leadership, clients first get half a TTL to renew.
 */
export function inheritedDelayMs(lease: Lease, leaseCount: number, previousTermMs: number): number {
  const ttlMs = lease.ttlSeconds * 1000;
  if (lease.shortening) return Math.max(1000, ttlMs / INHERITED_CHECKPOINTS_PER_TTL);
  const isUnstable = previousTermMs < ttlMs;
  return isUnstable || leaseCount <= MAX_EAGER_CHECKPOINTS ? 0 : ttlMs / 2;
}
