/**
 * A claimed job. Most deliveries are short and end with an acknowledgment, so the `Claim`, with its watch and its signal, is made
 * only when something needs it.
 */
import type { Compare, MessageInit, RequestOp } from '@quorate/proto';
import { onAbort } from '../../common/abort.ts';
import { WATCH_JOB_AFTER_MS } from '../../common/limits.ts';
import { repeatRelease, sendRelease } from '../../connection/release.ts';
import { hasKind, isTransient } from '../../connection/request-error.ts';
import { bytesCodec } from '../../keyspace/codec.ts';
import type { RequestOptions } from '../../keyspace/scope.ts';
import { stillHeld } from '../../keyspace/transaction.ts';
import type { OnObstacle } from '../acquire.ts';
import { Claim, type ClaimLease } from '../claim.ts';
import type { Session } from '../session.ts';
import type { ClaimedJob } from './claim-job.ts';
import { nameIn } from './job-id.ts';
import type { Hold, JobLease, JobLeases } from './job-lease.ts';
import { deletion, exists, keyIn, type QueueScope, traces } from './layout.ts';
import { sharedTxn } from './shared-txn.ts';

export interface DeliveryParts {
  readonly scope: QueueScope;
  readonly leases: JobLeases;
  readonly lease: JobLease;
  readonly session: Session;
  readonly hold: Hold;
  readonly onObstacle: OnObstacle | undefined;
}

export class Delivery {
  readonly job: ClaimedJob;
  /** Called when the delivery ends, with the ClaimLostError if that is the reason. */
  onEnd: ((reason: unknown) => void) | undefined;
  readonly #parts: DeliveryParts;
  readonly #timer: NodeJS.Timeout;
  #claim: Claim | undefined;
  #isAcknowledged = false;
  /** Whether an acknowledgment that deletes the claim's key was sent, and no release since. */
  #mayHaveEndedClaim = false;
  /** Set if it has ended without a `Claim`. */
  #ended: Promise<void> | undefined;

  constructor(job: ClaimedJob, parts: DeliveryParts) {
    this.job = job;
    this.#parts = parts;
    const watch = (): unknown => this.claim;
    this.#timer = setTimeout(watch, WATCH_JOB_AFTER_MS);
    parts.hold.onLeaseLost = watch;
  }

  get claim(): Claim {
    this.#claim ??= this.#parts.leases.context.run(() => this.#newClaim());
    return this.#claim;
  }

  get held(): boolean {
    const isSound = this.#claim === undefined && !this.#parts.session.lost;
    return isSound ? this.#ended === undefined : this.claim.held;
  }

  /** Aborts when an acknowledgment can no longer succeed. */
  get signal(): AbortSignal {
    return this.#claim?.signal ?? this.#parts.lease.signal;
  }

  /** Removes the job from the queue, and ends the delivery. False if the claim had ended before. */
  async acknowledge(options?: RequestOptions): Promise<boolean> {
    if (this.#isAcknowledged) return true;
    clearTimeout(this.#timer);
    const { scope, session } = this.#parts;
    const { id, claimKey } = this.job;
    const jobKey = keyIn(scope, 'jobs', id);
    // A `Claim` would take the deletion of its key for a loss, so that waits for the release.
    const endsClaim = this.#claim === undefined;
    this.#mayHaveEndedClaim ||= endsClaim;
    let success = [deletion(jobKey), ...traces(scope, id)];
    if (endsClaim) success.push(deletion(claimKey));
    // While the claim's key stays, a resent request succeeds too. By then, the job's name may belong to a new job.
    else if (nameIn(id) !== undefined) success = [{ requestTxn: { compare: [exists(jobKey)], success } }];
    const txn = { compare: [this.#isHeld()], success };
    const { succeeded } = await sharedTxn(scope.client, txn, options).catch((error: unknown) => {
      // A full store accepts deletions, but fails their batch for another job's put. The outcome is unknown, so it is not halved.
      if (!hasKind(error, 'storeFull')) throw error;
      return scope.client.kv.txn(txn, { ...options, idempotent: true });
    });
    this.#isAcknowledged ||=
      succeeded || (this.#mayHaveEndedClaim && (await this.#wasResent(jobKey, session, options)));
    if (this.#isAcknowledged && this.#claim === undefined && this.#ended === undefined) {
      this.#ended = this.#parts.lease.drop(this.#parts.hold) ?? Promise.resolve();
      this.onEnd?.(undefined);
    }
    await this.release();
    return this.#isAcknowledged;
  }

  /** Takes the job out of `jobs/` together with `operations`. Does nothing if its claim has ended or it was acknowledged. */
  async move(operations: readonly MessageInit<RequestOp>[], signal: AbortSignal): Promise<void> {
    const { scope } = this.#parts;
    const key = keyIn(scope, 'jobs', this.job.id);
    const txn = { compare: [this.#isHeld(), exists(key)], success: [deletion(key), ...operations] };
    await sharedTxn(scope.client, txn, { signal });
  }

  /** Never rejects. */
  release(): Promise<void> {
    return this.#ended ?? this.claim.release();
  }

  #isHeld(): MessageInit<Compare> {
    return stillHeld({ key: this.job.claimKey, lease: this.#parts.session.leaseId });
  }

  /** While the lease lives, no other consumer can have had the job. If it is gone, an earlier copy of the request has deleted it. */
  async #wasResent(
    key: Uint8Array,
    { client, leaseId }: Session,
    options?: RequestOptions,
  ): Promise<boolean> {
    const { count } = await client.kv.range({ key, countOnly: true }, options);
    return count === 0 && (await client.lease.timeToLive(leaseId, false, options)).TTL >= 0;
  }

  #newClaim(): Claim {
    const { lease, session, hold, onObstacle } = this.#parts;
    clearTimeout(this.#timer);
    lease.retire();
    const share: ClaimLease = {
      client: session.client,
      leaseId: session.leaseId,
      lostSignal: session.lostSignal,
      get lost() {
        return session.lost;
      },
      orphan() {
        hold.isLost = true;
        lease.orphanIfLost();
      },
      [Symbol.asyncDispose]: () => this.#ended ?? this.#giveUp(),
    };
    const claim = new Claim(share, bytesCodec, this.job.claimKey, this.job.token, onObstacle);
    if (this.#ended === undefined) onAbort([claim.signal], (reason) => this.onEnd?.(reason));
    else void claim.release();
    return claim;
  }

  /** The revocation of the lease deletes the claim's key, unless other jobs still need that lease. */
  async #giveUp(): Promise<void> {
    const { lease, hold } = this.#parts;
    this.#mayHaveEndedClaim = false;
    await (lease.drop(hold) ?? this.#deleteClaim());
  }

  /** Other consumers wait for the job, so a failed request is repeated in the background. */
  async #deleteClaim(): Promise<void> {
    const { lease, session } = this.#parts;
    const txn = { compare: [this.#isHeld()], success: [deletion(this.job.claimKey)] };
    if (lease.signal.aborted) return;
    try {
      await sendRelease((settings) => session.client.kv.txn(txn, settings));
    } catch (error) {
      if (isTransient(error)) repeatRelease(session.client, () => this.#deleteClaim());
    }
  }
}
