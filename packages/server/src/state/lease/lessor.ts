// The lessor. Grants, revocations and attached keys are replicated; expiry and renewal happen only on the primary,
// which is the leader. The lessor only reports expired leases, and the member revokes them through the log.

import { assert, type Clock, coverageMark, errors, latin1Key } from '@quorate/base';
import { Lease as LeaseRecord } from '@quorate/proto';
import { inheritedDelayMs, secondsToCheckpoint } from './checkpoint-timing.ts';
import { Countdown } from './countdown.ts';
import { ExpirySpread } from './expiry-spread.ts';
import { LargeMap } from './large-map.ts';
import { Lease, type RenewSink } from './lease.ts';
import type {
  CheckpointRule,
  LeaseBucket,
  LeaseCheckpointRecord,
  LessorEffects,
  LessorOptions,
} from './lessor-options.ts';
import {
  LEASE_CHECKPOINT_ENTRIES_PER_TICK,
  LEASE_CHECKPOINT_INTERVAL_MS,
  LEASE_CHECKPOINTS_PER_ENTRY,
  LEASE_EXPIRIES_PER_SECOND_AFTER_PROMOTION,
  LEASE_REVOKE_RETRY_MS,
  LEASE_REVOKES_PER_BATCH,
  LEASE_WAITERS_PER_LEASE,
  LEASES_QUEUED_PER_TURN,
  MAX_LEASE_TTL_SECONDS,
  REVOKED_LEASES_KEPT,
} from './limits.ts';
import { PauseGrace } from './pause-grace.ts';
import { TimeHeap } from './time-heap.ts';

export type { CheckpointRule, LeaseBucket, LeaseCheckpointRecord };

export interface LessorCounters {
  granted: number;
  revoked: number;
  renewed: number;
}

/** The record key of a lease: its id as 8 bytes, big-endian. */
export function leaseKey(id: bigint): Uint8Array {
  const key = Buffer.allocUnsafe(8);
  key.writeBigInt64BE(id);
  return key;
}

export class Lessor {
  readonly counters: LessorCounters = { granted: 0, revoked: 0, renewed: 0 };
  readonly #clock: Clock;
  readonly #bucket: LeaseBucket;
  /** Shorter TTLs are raised to this. */
  readonly minTtlSeconds: number;
  readonly #effects: LessorEffects;
  readonly #checkpointRule: () => CheckpointRule;
  /** The cursor of the scan for checkpoints to reset. */
  #search: Iterator<Lease> | undefined;
  readonly #checkpointIntervalMs: number;
  readonly #revokeRetryMs: number;
  #leases = new LargeMap<bigint, Lease>();
  readonly #expiryHeap = new TimeHeap<Lease>();
  readonly #checkpointHeap = new TimeHeap<Lease>();
  /** The number of revoked leases that are still in each heap. */
  #revokedInExpiryHeap = 0;
  #revokedInCheckpointHeap = 0;
  /** Leases with pending renewals. */
  readonly #awaited = new Set<Lease>();
  #primary = false;
  /**
   * Counts promotions and demotions. Each invalidates the deadlines of all leases, which are too many to update at
   * once.
   */
  #epoch = 0;
  /** The time of the last promotion, plus the extension. */
  #epochStartMs = 0;
  #extendMs = 0;
  readonly #countdown: Countdown;
  readonly #grace: PauseGrace;
  /** The countdown's elapsed time at the last promotion. */
  #countedMs = 0;
  #hasLeader = false;
  /** When the current leader was first seen, and how long after the one before. */
  #electedMs = Number.NEGATIVE_INFINITY;
  #previousTermMs = Number.POSITIVE_INFINITY;
  /** Spreads the expiry of inherited leases. */
  #spread = new ExpirySpread(LEASE_EXPIRIES_PER_SECOND_AFTER_PROMOTION);

  constructor(options: LessorOptions) {
    this.#clock = options.clock;
    this.#countdown = new Countdown(options.clock);
    this.#grace = new PauseGrace(options.clock, options.pauseMs ?? Number.POSITIVE_INFINITY);
    this.#bucket = options.bucket;
    this.minTtlSeconds = options.minTtlSeconds;
    this.#effects = options.effects;
    this.#checkpointRule = options.checkpoints;
    this.#checkpointIntervalMs = options.checkpointIntervalMs ?? LEASE_CHECKPOINT_INTERVAL_MS;
    this.#revokeRetryMs = options.revokeRetryMs ?? LEASE_REVOKE_RETRY_MS;
  }

  get isPrimary(): boolean {
    return this.#primary;
  }

  get size(): number {
    return this.#leases.size;
  }

  /** Reloads all leases from the backend. The MVCC store attaches their keys afterwards, when it is restored. */
  restore(): void {
    assert(!this.#primary, 'leases are restored before promotion');
    this.#search = undefined;
    this.#leases = new LargeMap();
    for (const [key, value] of this.#bucket.entries()) {
      assert(key.length === 8, 'a lease key has 8 bytes');
      const record = LeaseRecord.decode(value);
      const lease = new Lease(record.ID, Math.max(record.TTL, this.minTtlSeconds));
      lease.remainingTtlSeconds = record.remainingTTL;
      this.#leases.add(lease.id, lease);
    }
  }

  /** Creates a lease. @throws EtcdError leaseNotFound (id 0), leaseTtlTooLarge, leaseExists */
  grant(id: bigint, ttlSeconds: number): Lease {
    if (id === 0n) throw errors.leaseNotFound;
    if (ttlSeconds > MAX_LEASE_TTL_SECONDS) throw errors.leaseTtlTooLarge;
    if (this.has(id)) throw errors.leaseExists;
    const lease = new Lease(id, Math.max(ttlSeconds, this.minTtlSeconds));
    lease.epoch = this.#epoch;
    this.#leases.add(id, lease);
    this.#save(lease);
    this.counters.granted++;
    this.#effects.granted?.(lease.ttlSeconds);
    if (this.#primary) {
      lease.expiryMs = this.#clock.nowMs();
      this.#refresh(lease);
      this.#scheduleCheckpoint(lease);
    }
    return lease;
  }

  /**
   * Removes a lease. `deleteKeys` gets its keys in byte order, so that every member deletes in the same order, and runs
   * in the backend transaction that deletes the lease's record.
   * @throws EtcdError leaseNotFound
   */
  revoke(id: bigint, deleteKeys: (keys: readonly string[]) => void): void {
    const lease = this.get(id);
    if (lease === undefined) throw errors.leaseNotFound;
    deleteKeys(lease.sortedKeys());
    this.#leases.delete(id);
    lease.alive = false;
    this.#countdown.cancel(id);
    this.#dropRevoked(lease);
    this.#bucket.delete(leaseKey(id));
    this.counters.revoked++;
    this.#settle(lease, (waiter) => waiter.notFound());
  }

  /** Applies a checkpoint, which sets the remaining TTL for the next leader. Unknown leases are ignored. */
  checkpoint(id: bigint, remainingTtlSeconds: number, persist: boolean): void {
    const lease = this.get(id);
    if (lease === undefined) return;
    // A reset is persisted even without `persist`. Otherwise a restart could restore an older, persisted checkpoint.
    const isReset = remainingTtlSeconds === 0 && lease.remainingTtlSeconds > 0;
    lease.remainingTtlSeconds = remainingTtlSeconds;
    if (remainingTtlSeconds > 0) this.#countdown.start(id, remainingTtlSeconds);
    else this.#countdown.cancel(id);
    if (persist || isReset) this.#save(lease);
    if (this.#primary) this.#scheduleCheckpoint(lease);
  }

  /**
   * Reports that a proposal from `effects.checkpoint` was applied or has failed. A failed one may still be applied
   * later. Renewals that waited for it succeed, or must be retried.
   */
  checkpointEnded(records: readonly LeaseCheckpointRecord[], isApplied: boolean): void {
    // The demotion has already failed the pending renewals, and the next promotion reinitializes every lease.
    if (!this.#primary) return;
    const cutoffMs = this.#grace.cutoffMs();
    for (const { id, remainingTtlSeconds } of records) {
      const lease = this.get(id);
      if (lease === undefined || remainingTtlSeconds > 0 || lease.reset !== records) continue;
      lease.reset = undefined;
      if (!isApplied) this.#settle(lease, (waiter) => waiter.notPrimary());
      else {
        // Every checkpoint that was proposed before this reset has been applied or dropped.
        lease.shortening = false;
        // Renewals of an expired lease keep waiting for its revocation.
        if (lease.waiters === undefined || lease.expiryMs <= cutoffMs) continue;
        this.#refresh(lease);
        this.counters.renewed += lease.waiters.length;
        this.#settle(lease, (waiter) => waiter.renewed(lease.ttlSeconds));
      }
    }
  }

  /** Whether these checkpoints may still be proposed. Those left over from an earlier epoch must not be. */
  isCheckpointDue(records: readonly LeaseCheckpointRecord[]): boolean {
    if (!this.#primary) return false;
    return records.every(({ id, remainingTtlSeconds }) => {
      const lease = this.get(id);
      return (
        lease === undefined || (remainingTtlSeconds === 0 ? lease.reset !== undefined : lease.shortening)
      );
    });
  }

  has(id: bigint): boolean {
    return this.#leases.get(id) !== undefined;
  }

  get(id: bigint): Lease | undefined {
    const lease = this.#leases.get(id);
    if (lease !== undefined && lease.epoch !== this.#epoch) this.#enter(lease);
    return lease;
  }

  /** Whether the lease exists and is past its deadline; never where this member is not the primary. */
  isExpired(id: bigint): boolean {
    const lease = this.get(id);
    return this.#primary && lease !== undefined && lease.expiryMs <= this.#grace.cutoffMs();
  }

  /** All leases, soonest expiry first. */
  leases(): Lease[] {
    const all = [...this.#leases.values()];
    if (!this.#primary) return all;
    for (const lease of all) if (lease.epoch !== this.#epoch) this.#enter(lease);
    all.sort((a, b) => a.expiryMs - b.expiryMs);
    return all;
  }

  /** All leases in no particular order, without a copy. */
  values(): Iterable<Lease> {
    return this.#leases.values();
  }

  /** Ties a key to a lease. The store detaches it from its former lease first. */
  attach(id: bigint, key: Uint8Array): void {
    // After a crash, a key may refer to a lease that was already revoked. This is not an error.
    this.#leases.get(id)?.attach(latin1Key(key));
  }

  detach(id: bigint, key: Uint8Array): void {
    this.#leases.get(id)?.detach(latin1Key(key));
  }

  /** Seconds left, whole and not negative; Infinity where this member is not the primary. */
  remainingSeconds(lease: Lease): number {
    return Math.max(0, Math.floor((lease.expiryMs - this.#clock.nowMs()) / 1000));
  }

  /** Extends a lease to its full TTL from now. */
  renew(id: bigint, sink: RenewSink): void {
    if (!this.#primary) {
      sink.notPrimary();
      return;
    }
    const lease = this.get(id);
    if (lease === undefined) {
      sink.notFound();
      return;
    }
    if (lease.expiryMs <= this.#grace.cutoffMs()) {
      // The revocation may already be proposed, so the response waits for it.
      this.#wait(lease, sink);
      return;
    }
    if (lease.mayBeShortened) {
      coverageMark('a renewal waits for a checkpoint to be reset');
      // Checkpoints, applied or in flight, must be reset before the client may rely on the full TTL.
      this.#refresh(lease);
      this.#wait(lease, sink);
      if (lease.reset !== undefined) return;
      const records = [{ id, remainingTtlSeconds: 0 }];
      lease.reset = records;
      this.#effects.checkpoint(records);
      return;
    }
    this.#refresh(lease);
    this.counters.renewed++;
    sink.renewed(lease.ttlSeconds);
  }

  /**
   * Makes this lessor the primary. Every lease gets its full or checkpointed TTL plus `extendMs`. Deadlines that fall
   * in the same second are spread out to limit the rate of revocations.
   */
  promote(extendMs: number): void {
    this.demote();
    this.#primary = true;
    this.#epoch++;
    this.#epochStartMs = this.#clock.nowMs() + extendMs;
    this.#extendMs = extendMs;
    this.#countedMs = this.#countdown.elapsedMs();
    this.#spread = new ExpirySpread(LEASE_EXPIRIES_PER_SECOND_AFTER_PROMOTION);
    this.#enterAll(this.#epoch, this.#leases.values());
  }

  /** Steps down as the primary. No lease expires here until the next promotion. */
  demote(): void {
    if (!this.#primary) return;
    this.#primary = false;
    this.#epoch++;
    this.#expiryHeap.clear();
    this.#revokedInExpiryHeap = 0;
    this.#checkpointHeap.clear();
    this.#revokedInCheckpointHeap = 0;
    for (const lease of this.#awaited) this.#settle(lease, (waiter) => waiter.notPrimary());
  }

  /** The cluster has another leader, or none (0n). Time without a leader does not count against leases. */
  leaderChanged(leaderId: bigint): void {
    this.#hasLeader = leaderId !== 0n;
    this.#updateCountdown(this.#checkpointRule());
    if (!this.#hasLeader) return;
    this.#previousTermMs = this.#clock.nowMs() - this.#electedMs;
    this.#electedMs = this.#clock.nowMs();
  }

  /** Reports the next batch of expired leases, if there are any. */
  expireDue(): void {
    const expired = this.#takeExpired(LEASE_REVOKES_PER_BATCH);
    if (expired.length > 0) this.#effects.expired(expired);
  }

  /** Looks for expired leases and due checkpoints; to be called every LEASE_TICK_MS on every member. */
  tick(): void {
    const rule = this.#checkpointRule();
    this.#updateCountdown(rule);
    // On followers too, or a promotion would look like the end of a pause.
    this.#grace.cutoffMs();
    if (!this.#primary) return;
    this.expireDue();
    if (rule === 'made') this.#makeCheckpoints();
    else if (rule === 'taken back') this.#takeBackCheckpoints();
  }

  #updateCountdown(rule: CheckpointRule): void {
    this.#countdown.running = this.#hasLeader && rule === 'made';
    // A Go leader renews without clearing the checkpoint.
    if (rule === 'taken back') this.#countdown.cancelAll();
  }

  #makeCheckpoints(): void {
    for (let entry = 0; entry < LEASE_CHECKPOINT_ENTRIES_PER_TICK; entry++) {
      const records = this.#takeDueCheckpoints(LEASE_CHECKPOINTS_PER_ENTRY);
      if (records.length > 0) this.#effects.checkpoint(records);
      if (records.length < LEASE_CHECKPOINTS_PER_ENTRY) break;
    }
  }

  /** Resets checkpoints. Each tick scans one batch of leases, and the scan restarts when it reaches the end. */
  #takeBackCheckpoints(): void {
    this.#search ??= this.#leases.values();
    const records: LeaseCheckpointRecord[] = [];
    for (let seen = 0; seen < LEASE_CHECKPOINTS_PER_ENTRY; seen++) {
      const { value: lease, done } = this.#search.next();
      if (done === true) {
        this.#search = undefined;
        break;
      }
      if (lease.epoch !== this.#epoch) this.#enter(lease);
      if (!lease.mayBeShortened || lease.reset !== undefined) continue;
      lease.reset = records;
      records.push({ id: lease.id, remainingTtlSeconds: 0 });
    }
    if (records.length > 0) this.#effects.checkpoint(records);
  }

  #takeExpired(limit: number): bigint[] {
    const nowMs = this.#grace.cutoffMs();
    const expired: bigint[] = [];
    while (expired.length < limit && this.#expiryHeap.soonestMs <= nowMs) {
      const queuedMs = this.#expiryHeap.soonestMs;
      const lease = this.#expiryHeap.pop() as Lease;
      if (queuedMs !== lease.queuedMs) continue; // queued again for an earlier time
      lease.queuedMs = Number.POSITIVE_INFINITY;
      if (!lease.alive) {
        this.#revokedInExpiryHeap--;
        continue;
      }
      if (lease.expiryMs > nowMs) {
        this.#queueExpiry(lease); // renewed since it was queued
        continue;
      }
      expired.push(lease.id);
      lease.queuedMs = nowMs + this.#revokeRetryMs;
      this.#expiryHeap.push(lease.queuedMs, lease);
    }
    return expired;
  }

  #takeDueCheckpoints(limit: number): LeaseCheckpointRecord[] {
    const nowMs = this.#clock.nowMs();
    const due: LeaseCheckpointRecord[] = [];
    while (due.length < limit && this.#checkpointHeap.soonestMs <= nowMs) {
      const lease = this.#checkpointHeap.pop() as Lease;
      lease.inCheckpointHeap = false;
      if (!lease.alive) this.#revokedInCheckpointHeap--;
      if (!lease.alive || lease.expiryMs <= nowMs) continue;
      const remainingTtlSeconds = secondsToCheckpoint(lease, nowMs, this.#extendMs);
      if (remainingTtlSeconds === undefined) {
        if (lease.inherited === 'renewed') lease.inherited = undefined;
        this.#scheduleCheckpoint(lease);
        continue;
      }
      lease.shortening = true;
      due.push({ id: lease.id, remainingTtlSeconds });
    }
    return due;
  }

  /**
   * Queues all leases for expiry, one batch per event loop turn. Until then a lease may expire late, but renews
   * normally.
   */
  #enterAll(epoch: number, leases: Iterator<Lease>): void {
    if (epoch !== this.#epoch) return;
    for (let entered = 0; entered < LEASES_QUEUED_PER_TURN; entered++) {
      const { value: lease, done } = leases.next();
      if (done === true) return;
      if (lease.epoch !== epoch) this.#enter(lease);
    }
    this.#clock.defer(() => this.#enterAll(epoch, leases));
  }

  /** Reinitializes a lease for the current epoch. */
  #enter(lease: Lease): void {
    lease.epoch = this.#epoch;
    lease.queuedMs = Number.POSITIVE_INFINITY;
    lease.inCheckpointHeap = false;
    lease.shortening = false;
    lease.reset = undefined;
    if (!this.#primary) {
      lease.expiryMs = Number.POSITIVE_INFINITY;
      return;
    }
    const remainingMs = Math.min(
      lease.effectiveTtlSeconds() * 1000,
      this.#countdown.deadlineMs(lease.id) - this.#countedMs,
    );
    const second = Math.ceil(remainingMs / 1000);
    lease.expiryMs = this.#epochStartMs + remainingMs + (this.#spread.take(second) - second) * 1000;
    lease.inherited = 'idle';
    this.#queueExpiry(lease);
    this.#scheduleCheckpoint(lease);
  }

  /**
   * Revoked leases stay in the heaps until they are due. Rebuilds a heap once they clearly outnumber the live leases.
   */
  #dropRevoked({ queuedMs, inCheckpointHeap }: Lease): void {
    const kept = this.#leases.size + REVOKED_LEASES_KEPT;
    if (Number.isFinite(queuedMs) && ++this.#revokedInExpiryHeap > kept) {
      this.#expiryHeap.retain((lease) => lease.alive);
      this.#revokedInExpiryHeap = 0;
    }
    if (inCheckpointHeap && ++this.#revokedInCheckpointHeap > kept) {
      this.#checkpointHeap.retain((lease) => lease.alive);
      this.#revokedInCheckpointHeap = 0;
    }
  }

  /** Restarts the TTL. An inherited lease keeps its extension, during which the previous leader may have renewed it. */
  #refresh(lease: Lease): void {
    const ttlMs = lease.ttlSeconds * 1000;
    if (lease.inherited === 'idle') lease.inherited = 'renewed';
    const keptMs = Math.min(lease.expiryMs, this.#epochStartMs + ttlMs);
    lease.expiryMs = Math.max(this.#clock.nowMs() + ttlMs, keptMs);
    this.#queueExpiry(lease);
  }

  // If the deadline moves later, the heap entry stays, and the lease is requeued when that entry is due. An earlier
  // deadline needs a new entry. That happens on the first renewal of a lease whose expiry a promotion has spread out.
  #queueExpiry(lease: Lease): void {
    if (lease.queuedMs <= lease.expiryMs) return;
    lease.queuedMs = lease.expiryMs;
    this.#expiryHeap.push(lease.expiryMs, lease);
  }

  #scheduleCheckpoint(lease: Lease): void {
    if (lease.inCheckpointHeap) return;
    let delayMs = this.#checkpointIntervalMs;
    if (lease.inherited === 'idle')
      delayMs = Math.min(delayMs, inheritedDelayMs(lease, this.size, this.#previousTermMs));
    else if (lease.effectiveTtlSeconds() * 1000 <= delayMs) return;
    lease.inCheckpointHeap = true;
    this.#checkpointHeap.push(this.#clock.nowMs() + delayMs, lease);
  }

  #save(lease: Lease): void {
    const record = LeaseRecord.create({
      ID: lease.id,
      TTL: lease.ttlSeconds,
      remainingTTL: lease.remainingTtlSeconds,
    });
    this.#bucket.put(leaseKey(lease.id), LeaseRecord.encode(record));
  }

  #wait(lease: Lease, sink: RenewSink): void {
    lease.waiters ??= [];
    if (lease.waiters.length >= LEASE_WAITERS_PER_LEASE) {
      sink.overloaded();
      return;
    }
    lease.waiters.push(sink);
    this.#awaited.add(lease);
  }

  #settle(lease: Lease, tell: (waiter: RenewSink) => void): void {
    const { waiters } = lease;
    if (waiters === undefined) return;
    lease.waiters = undefined;
    this.#awaited.delete(lease);
    for (const waiter of waiters) tell(waiter);
  }
}
