// Forwards many lease renewals to the leader in one request. This is an addition to etcd's peer protocol.
//
// The request is a sequence of lease ids and the response has a TTL for each, all 64-bit big-endian integers.
import { type Clock, coverageMark, type Timer, tunable } from '@quorate/base';
import { DecodeError } from '@quorate/proto';
import type { Forwarder, LeaseApi } from '../../contracts/member-api.ts';
import { RoundPacer, type RoundStart } from '../../member/requests/round-pacer.ts';
import {
  MANY_RENEWAL_BATCHES,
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

function rejectAll(batch: readonly Renewal[]): (error: unknown) => void {
  return (error) => {
    for (const { reject } of batch) reject(error);
  };
}

/** The follower's side. Renewals that arrive while one batch is in flight form the next, which waits only briefly for it. */
export class RenewalBatcher {
  readonly #leader: RenewalLeader;
  readonly #clock: Clock;
  readonly #pacer: RoundPacer;
  readonly #waiting: Renewal[] = [];
  /** Set while the waiting renewals are held back for a batch in flight. */
  #hold: Timer | undefined;
  #inFlight = 0;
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
    const batch = this.#waiting.splice(0, MAX_BATCH_RENEWALS);
    // Wait longer when many batches are in flight: each needs a connection, whose handshake would slow a busy
    // leader down further. If renewals did not fit into this batch, keep the short wait.
    const isSlow = ++this.#inFlight >= MANY_RENEWAL_BATCHES && this.#waiting.length === 0;
    const hold = this.#clock.setTimer(
      isSlow ? MAX_RENEWAL_BATCH_WAIT_MS : Math.min(RENEWAL_BATCH_WAIT_MS, Math.ceil(this.#pacer.spacingMs)),
      () => this.#release(),
    );
    this.#hold = hold;
    void this.#send(batch, this.#pacer.start())
      .catch(rejectAll(batch))
      .then(() => {
        if (this.#inFlight-- >= MANY_RENEWAL_BATCHES || this.#hold === hold) this.#release();
      });
  }

  #release(): void {
    if (this.#waiting.length > 0) coverageMark('real member: forwarded renewals wait for the previous batch');
    this.#hold?.cancel();
    this.#hold = undefined;
    this.#clock.defer(() => this.#flush());
  }

  /**
   * Resolves at the leader's first response. Retries are neither awaited nor timed, because they wait for an entry to be applied.
   */
  async #send(batch: readonly Renewal[], start?: RoundStart): Promise<void> {
    const ids = Buffer.allocUnsafe(batch.length * FIELD_BYTES);
    for (const [index, { id }] of batch.entries()) ids.writeBigInt64BE(id, index * FIELD_BYTES);
    const ttls = await this.#leader.renewMany(ids);
    if (ttls === undefined) this.#unsupportedUntilMs = this.#clock.nowMs() + RENEWAL_BATCH_RETRY_MS;
    else if (ttls.length !== ids.length) throw new Error('lease: batch response has the wrong length');
    else if (start !== undefined) this.#pacer.finish(start);
    const undecided: Renewal[] = [];
    for (const [index, renewal] of batch.entries()) {
      const ttl = Number(ttls?.readBigInt64BE(index * FIELD_BYTES) ?? UNDECIDED);
      if (ttl === UNDECIDED) undecided.push(renewal);
      else renewal.resolve(ttl);
    }
    // Retry as a batch, because single retries would take a connection each. At a new leader,
    // many renewals are undecided until their checkpoints are reset.
    if (undecided.length > 1 && undecided.length < batch.length)
      this.#send(undecided).catch(rejectAll(undecided));
    else if (ttls === undefined || undecided.length <= MAX_SINGLE_RETRIES)
      for (const { id, resolve } of undecided) resolve(this.#leader.renewOne(id));
    else throw new Error('lease: the leader renewed none of a batch');
  }
}
