// The lessor. Grants, revocations and attached keys are replicated; expiry and renewal happen only on the primary,
// which is the leader. The lessor only reports expired leases, and the member revokes them through the log.

import { assert, type Clock, coverageMark, errors } from '@quorate/base';
import { Lease as LeaseRecord } from '@quorate/proto';
import { NO_ROW } from '../tables/column.ts';
import { NEVER } from '../tables/deadlines.ts';
import { inheritedDelayMs, secondsToCheckpoint } from './checkpoint-timing.ts';
import { Countdown } from './countdown.ts';
import { ExpirySpread } from './expiry-spread.ts';
import { Lease, type RenewSink } from './lease.ts';
import { Epoch, LeaseTable } from './lease-table.ts';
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
} from './limits.ts';
import { PauseGrace } from './pause-grace.ts';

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
  #table = new LeaseTable();
  /** Renewals that wait for the revocation or the checkpoint of a lease, by its row. */
  readonly #waiters = new Map<number, RenewSink[]>();
  #primary = false;
  /** After a promotion, the scan that gives all leases their deadlines. They are too many to update at once. */
  #entering: Iterator<Lease> | undefined;
  /** The time of the last promotion, plus the `extendMs` that `promote` adds to every lease. */
  #epochStartMs = 0;
  #extendMs = 0;
  readonly #countdown: Countdown;
  readonly #grace: PauseGrace;
  /** The countdown's elapsed time at the last promotion. */
  #countedMs = 0;
  #hasLeader = false;
  /** When the current leader was first seen, and the time between that and the previous leader's election. */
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
    return this.#table.index.size;
  }

  /** Reloads all leases from the backend. The MVCC store attaches their keys afterwards, when it is restored. */
  restore(): void {
    assert(!this.#primary, 'leases are restored before promotion');
    this.#search = undefined;
    this.#table = new LeaseTable();
    this.#countdown.cancelAll();
    for (const [key, value] of this.#bucket.entries()) {
      assert(key.length === 8, 'a lease key has 8 bytes');
      const record = LeaseRecord.decode(value);
      this.#table.add(record.ID, Math.max(record.TTL, this.minTtlSeconds), record.remainingTTL);
    }
  }

  /** Creates a lease. @throws EtcdError leaseNotFound (id 0), leaseTtlTooLarge, leaseExists */
  grant(id: bigint, ttlSeconds: number): Lease {
    if (id === 0n) throw errors.leaseNotFound;
    if (ttlSeconds > MAX_LEASE_TTL_SECONDS) throw errors.leaseTtlTooLarge;
    if (this.has(id)) throw errors.leaseExists;
    const lease = new Lease(this.#table, this.#table.add(id, Math.max(ttlSeconds, this.minTtlSeconds), 0));
    this.#save(lease);
    this.counters.granted++;
    this.#effects.granted?.(lease.ttlSeconds);
    if (this.#primary) {
      lease.expiryMs = this.#clock.nowMs() + lease.ttlSeconds * 1000;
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
    this.#table.delete(lease.row);
    this.#countdown.cancel(lease.row);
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
    if (remainingTtlSeconds > 0) this.#countdown.start(lease.row, remainingTtlSeconds);
    else this.#countdown.cancel(lease.row);
    if (persist || isReset) this.#save(lease);
    if (!this.#primary) return;
    this.#scheduleCheckpoint(lease);
    // This leader did not propose the checkpoint for this lease, but for an earlier one with the same ID, whose revocation was
    // already in the log. Only the leader can tell that, so every member applies it, and the leader resets it with another entry.
    if (remainingTtlSeconds > 0 && !lease.shortening && lease.inherited === undefined)
      this.#clock.defer(() => this.#proposeReset(id));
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
        const waiters = this.#waiters.get(lease.row);
        if (waiters === undefined || lease.expiryMs <= cutoffMs) continue;
        this.#refresh(lease);
        this.counters.renewed += waiters.length;
        this.#settle(lease, (waiter) => waiter.renewed(lease.ttlSeconds));
      }
    }
  }

  /** Whether these checkpoints may still be proposed. Those that were queued before the last promotion must not be. */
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
    return this.#table.find(id) !== NO_ROW;
  }

  get(id: bigint): Lease | undefined {
    const row = this.#table.find(id);
    return row === NO_ROW ? undefined : this.#leaseAt(row);
  }

  /** Whether the lease exists and is past its deadline; never where this member is not the primary. */
  isExpired(id: bigint): boolean {
    const lease = this.get(id);
    return this.#primary && lease !== undefined && lease.expiryMs <= this.#grace.cutoffMs();
  }

  /** The IDs of the leases at one moment, soonest expiry first. Each batch is a short step, and may be empty. */
  *idsByExpiry(): Generator<bigint[], void> {
    while (this.#enterBatch()) yield [];
    const { index, epoch } = this.#table;
    const order = epoch.expiries.copy();
    for (let row = 0; row < index.end; row++) {
      if (index.isUsed(row) && !Number.isFinite(this.#leaseAt(row).expiryMs))
        order.set(row, Number.NEGATIVE_INFINITY);
    }
    yield* this.#table.idsInOrder(order);
  }

  /** All leases in no particular order. Those that are granted during the iteration may be skipped. */
  *values(): Generator<Lease, void> {
    for (let row = 0; row < this.#table.index.end; row++)
      if (this.#table.index.isUsed(row)) yield this.#leaseAt(row);
  }

  setKeySource(keyOf: (slot: number) => string): void {
    this.#table.attached.keyOf = keyOf;
  }

  /** Ties a key to a lease. The store detaches it from its former lease first. */
  attach(id: bigint, _key: Uint8Array, slot: number): void {
    this.#table.attached.attach(this.#table.find(id), slot);
  }

  detach(id: bigint, _key: Uint8Array, slot: number): void {
    this.#table.attached.detach(this.#table.find(id), slot);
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
      this.#proposeReset(id);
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
    this.#epochStartMs = this.#clock.nowMs() + extendMs;
    this.#extendMs = extendMs;
    this.#countedMs = this.#countdown.elapsedMs();
    this.#spread = new ExpirySpread(LEASE_EXPIRIES_PER_SECOND_AFTER_PROMOTION);
    this.#entering = this.values();
    this.#enterAll(this.#table.epoch);
  }

  /** Steps down as the primary. No lease expires here until the next promotion. */
  demote(): void {
    if (!this.#primary) return;
    this.#primary = false;
    this.#entering = undefined;
    this.#table.epoch = new Epoch();
    for (const row of this.#waiters.keys()) this.#settle({ row }, (waiter) => waiter.notPrimary());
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
    // Call this on followers too. Otherwise the gap since the last call would look like a pause of the process after a promotion.
    this.#grace.cutoffMs();
    if (!this.#primary) return;
    this.expireDue();
    if (rule === 'made') this.#makeCheckpoints();
    else if (rule === 'taken back') this.#takeBackCheckpoints();
  }

  #updateCountdown(rule: CheckpointRule): void {
    this.#countdown.running = this.#hasLeader && rule === 'made';
    // Stop counting down, because a Go leader renews a lease without clearing its checkpoint.
    if (rule === 'taken back') this.#countdown.cancelAll();
  }

  #makeCheckpoints(): void {
    for (let entry = 0; entry < LEASE_CHECKPOINT_ENTRIES_PER_TICK; entry++) {
      const records = this.#takeDueCheckpoints(LEASE_CHECKPOINTS_PER_ENTRY);
      if (records.length > 0) this.#effects.checkpoint(records);
      if (records.length < LEASE_CHECKPOINTS_PER_ENTRY) break;
    }
  }

  #proposeReset(id: bigint): void {
    const lease = this.get(id);
    if (!this.#primary || lease === undefined || lease.reset !== undefined) return;
    const records = [{ id, remainingTtlSeconds: 0 }];
    lease.reset = records;
    this.#effects.checkpoint(records);
  }

  /** Resets checkpoints. Each tick scans one batch of leases, and the scan restarts when it reaches the end. */
  #takeBackCheckpoints(): void {
    this.#search ??= this.values();
    const records: LeaseCheckpointRecord[] = [];
    for (let seen = 0; seen < LEASE_CHECKPOINTS_PER_ENTRY; seen++) {
      const { value: lease, done } = this.#search.next();
      if (done === true) {
        this.#search = undefined;
        break;
      }
      if (!lease.mayBeShortened || lease.reset !== undefined) continue;
      lease.reset = records;
      records.push({ id: lease.id, remainingTtlSeconds: 0 });
    }
    if (records.length > 0) this.#effects.checkpoint(records);
  }

  #takeExpired(limit: number): bigint[] {
    const nowMs = this.#grace.cutoffMs();
    const expired: bigint[] = [];
    while (expired.length < limit) {
      const row = this.#table.epoch.expiries.earliest(nowMs);
      if (row === NO_ROW) break;
      const lease = this.#leaseAt(row);
      expired.push(lease.id);
      lease.markOverdue(nowMs + this.#revokeRetryMs);
    }
    return expired;
  }

  #takeDueCheckpoints(limit: number): LeaseCheckpointRecord[] {
    const nowMs = this.#clock.nowMs();
    const due: LeaseCheckpointRecord[] = [];
    const { checkpoints } = this.#table.epoch;
    while (due.length < limit) {
      const row = checkpoints.earliest(nowMs);
      if (row === NO_ROW) break;
      checkpoints.set(row, NEVER);
      const lease = this.#leaseAt(row);
      if (lease.expiryMs <= nowMs) continue;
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
  #enterAll(epoch: Epoch): void {
    if (epoch !== this.#table.epoch || !this.#enterBatch()) return;
    coverageMark('a new leader queues its leases over several turns');
    this.#clock.defer(() => this.#enterAll(epoch));
  }

  /** @returns whether leases may be left */
  #enterBatch(): boolean {
    for (let entered = 0; entered < LEASES_QUEUED_PER_TURN; entered++) {
      if (this.#entering?.next().done !== false) return false;
    }
    return true;
  }

  #leaseAt(row: number): Lease {
    const lease = new Lease(this.#table, row);
    if (this.#primary && lease.expiryMs === NEVER) this.#enter(lease);
    return lease;
  }

  /** Gives a lease from before the promotion its deadline on this primary. */
  #enter(lease: Lease): void {
    const remainingMs = Math.min(
      lease.effectiveTtlSeconds() * 1000,
      this.#countdown.deadlineMs(lease.row) - this.#countedMs,
    );
    const second = Math.ceil(remainingMs / 1000);
    lease.expiryMs = this.#epochStartMs + remainingMs + (this.#spread.take(second) - second) * 1000;
    lease.inherited = 'idle';
    this.#scheduleCheckpoint(lease);
  }

  /**
   * Restarts the TTL. An inherited lease keeps the extension from `promote`, because
   * the previous leader may have renewed it during that time.
   */
  #refresh(lease: Lease): void {
    const ttlMs = lease.ttlSeconds * 1000;
    if (lease.inherited === 'idle') lease.inherited = 'renewed';
    const keptMs = Math.min(lease.expiryMs, this.#epochStartMs + ttlMs);
    lease.expiryMs = Math.max(this.#clock.nowMs() + ttlMs, keptMs);
  }

  #scheduleCheckpoint(lease: Lease): void {
    const { checkpoints } = this.#table.epoch;
    if (checkpoints.get(lease.row) !== NEVER) return;
    let delayMs = this.#checkpointIntervalMs;
    if (lease.inherited === 'idle')
      delayMs = Math.min(delayMs, inheritedDelayMs(lease, this.size, this.#previousTermMs));
    else if (lease.effectiveTtlSeconds() * 1000 <= delayMs) return;
    checkpoints.set(lease.row, this.#clock.nowMs() + delayMs);
  }

  #save(lease: Lease): void {
    const record = LeaseRecord.create({
      ID: lease.id,
      TTL: lease.ttlSeconds,
      remainingTTL: lease.remainingTtlSeconds,
    });
    this.#bucket.put(leaseKey(lease.id), LeaseRecord.encode(record));
  }

  #wait({ row }: Lease, sink: RenewSink): void {
    const waiters = this.#waiters.get(row) ?? [];
    this.#waiters.set(row, waiters);
    if (waiters.length >= LEASE_WAITERS_PER_LEASE) sink.overloaded();
    else waiters.push(sink);
  }

  #settle({ row }: Pick<Lease, 'row'>, tell: (waiter: RenewSink) => void): void {
    const waiters = this.#waiters.get(row);
    if (waiters === undefined) return;
    this.#waiters.delete(row);
    for (const waiter of waiters) tell(waiter);
  }
}
