// Forwards many lease renewals to the leader in one request. This is an addition to etcd's peer protocol.
//
// The request is a sequence of lease ids and the response has a TTL for each, all 64-bit big-endian integers.
import { type Clock, coverageMark, type Timer, tunable } from '@quorate/base';
import { DecodeError } from '@quorate/proto';
import type { Forwarder, LeaseApi } from '../../contracts/member-api.ts';
import { MAX_ROUNDS_IN_FLIGHT } from '../../member/limits.ts';
import { RoundPacer } from '../../member/requests/round-pacer.ts';
import {
  MAX_LEASE_REQUEST_BYTES,
  MAX_RENEWAL_BATCH_WAIT_MS,
  MAX_SINGLE_RETRIES,
  RENEWAL_BATCH_RETRY_MS,
  RENEWAL_BATCH_WAIT_MS,
} from '../limits.ts';

const FIELD_BYTES = 8;
let MAX_BATCH_RENEWALS = MAX_LEASE_REQUEST_BYTES / FIELD_BYTES;
tunable({ MAX_BATCH_RENEWALS }, (value) => (MAX_BATCH_RENEWALS = value));
/** In place of a TTL: the follower must send this renewal again. */
const UNDECIDED = -1;

/**
 * The leader's side. Live leases are all renewed in the same turn, when leadership is confirmed. The response does not
 * wait for the rest, such as an expired lease whose revocation is pending.
 * @throws DecodeError
 */
export function renewBatch(
  leases: Pick<LeaseApi, 'keepAlive'>,
  clock: Clock,
  ids: Buffer,
  respond: (ttls: Buffer) => void,
  forwarder?: Forwarder,
): void {
  if (ids.length === 0 || ids.length % FIELD_BYTES !== 0) throw new DecodeError('not a list of lease ids');
  const ttls = Buffer.alloc(ids.length);
  const arrivedMs = clock.nowMs();
  let isResponding = false;
  for (let at = 0; at < ids.length; at += FIELD_BYTES) {
    const renewed = (ttl: number): void => {
      ttls.writeBigInt64BE(BigInt(ttl), at);
      if (!isResponding) queueMicrotask(() => respond(Buffer.from(ttls)));
      isResponding = true;
    };
    ttls.writeBigInt64BE(BigInt(UNDECIDED), at);
    leases.keepAlive(
      ids.readBigInt64BE(at),
      { cancelled: false, renewed, failed: () => renewed(UNDECIDED) },
      arrivedMs,
      forwarder,
    );
  }
}

export interface RenewalLeader {
  renewOne(id: bigint): Promise<number>;
  /** Resolves to undefined if the leader does not support batches. */
  renewMany(ids: Buffer): Promise<Buffer | undefined>;
}

interface Renewal {
  readonly id: bigint;
  readonly resolve: (ttl: number | Promise<number>) => void;
  readonly reject: (error: unknown) => void;
}

/** The follower's side. Renewals that arrive while one batch is in flight form the next, which waits only briefly for it. */
export class RenewalBatcher {
  readonly #leader: RenewalLeader;
  readonly #clock: Clock;
  readonly #pacer: RoundPacer;
  readonly #waiting: Renewal[] = [];
  /** Set while the waiting renewals are held back for a batch in flight. */
  #hold: Timer | undefined;
  /** When each batch in flight was sent, oldest first. */
  readonly #sentMs: number[] = [];
  #unsupportedUntilMs = Number.NEGATIVE_INFINITY;

  constructor(leader: RenewalLeader, clock: Clock) {
    this.#leader = leader;
    this.#clock = clock;
    this.#pacer = new RoundPacer(clock);
  }

  /** False for a leader that takes no batches. */
  get isOverLongLink(): boolean {
    return Number.isFinite(this.#pacer.spacingMs);
  }

  /** The TTL in seconds, or 0 if the lease does not exist. */
  renew(id: bigint): Promise<number> {
    if (this.#clock.nowMs() < this.#unsupportedUntilMs) return this.#leader.renewOne(id);
    return new Promise((resolve, reject) => {
      if (this.#waiting.push({ id, resolve, reject }) === 1) this.#clock.defer(() => this.#flush());
    });
  }

  #flush(): void {
    if (this.#hold !== undefined || this.#waiting.length === 0) return;
    const release = (): void => {
      if (this.#hold !== hold) return;
      if (this.#waiting.length > 0)
        coverageMark('real member: forwarded renewals wait for the previous batch');
      hold.cancel();
      this.#hold = undefined;
      this.#clock.defer(() => this.#flush());
    };
    const nowMs = this.#clock.nowMs();
    this.#sentMs.push(nowMs);
    const batch = this.#waiting.splice(0, MAX_BATCH_RENEWALS);
    const hold = this.#clock.setTimer(this.#holdMs(nowMs), release);
    this.#hold = hold;
    const ended = (): void => {
      this.#sentMs.splice(this.#sentMs.indexOf(nowMs), 1);
      release();
    };
    this.#send(batch).then(ended, (error: unknown) => {
      for (const { reject } of batch) reject(error);
      ended();
    });
  }

  /**
   * Each batch in flight needs a connection, whose handshake would slow a busy leader down further. So the next batch waits for as long
   * as the oldest is overdue: a silent leader gets batches after 0, 10, 20, 40 and 80 ms. The rest of a full batch does not wait longer.
   */
  #holdMs(nowMs: number): number {
    const spacingMs = this.isOverLongLink ? Math.ceil(this.#pacer.spacingMs) : RENEWAL_BATCH_WAIT_MS;
    if (this.#waiting.length > 0) return Math.min(spacingMs, RENEWAL_BATCH_WAIT_MS);
    const roundTripMs = this.isOverLongLink ? spacingMs * MAX_ROUNDS_IN_FLIGHT : 0;
    const overdueMs = nowMs - (this.#sentMs[0] as number) - roundTripMs;
    return Math.min(Math.max(spacingMs, overdueMs), MAX_RENEWAL_BATCH_WAIT_MS);
  }

  async #send(batch: readonly Renewal[]): Promise<void> {
    const ids = Buffer.allocUnsafe(batch.length * FIELD_BYTES);
    for (const [index, { id }] of batch.entries()) ids.writeBigInt64BE(id, index * FIELD_BYTES);
    const start = this.#pacer.start();
    const ttls = await this.#leader.renewMany(ids);
    if (ttls === undefined) this.#unsupportedUntilMs = this.#clock.nowMs() + RENEWAL_BATCH_RETRY_MS;
    else if (ttls.length !== ids.length) throw new Error('lease: batch response has the wrong length');
    else this.#pacer.finish(start);
    const undecided: Renewal[] = [];
    for (const [index, renewal] of batch.entries()) {
      const ttl = Number(ttls?.readBigInt64BE(index * FIELD_BYTES) ?? UNDECIDED);
      if (ttl === UNDECIDED) undecided.push(renewal);
      else renewal.resolve(ttl);
    }
    // At a new leader, many renewals wait until their checkpoints are reset. Singly, each would take a connection.
    if (undecided.length > 1 && undecided.length < batch.length) await this.#send(undecided);
    else if (ttls === undefined || undecided.length <= MAX_SINGLE_RETRIES)
      for (const { id, resolve } of undecided) resolve(this.#leader.renewOne(id));
    else throw new Error('lease: the leader renewed none of a batch');
  }
}
