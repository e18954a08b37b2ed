/** One attempt of a waiting `take` call or consumer to claim a job. */
import { abortable } from '../../common/abort.ts';
import { isTransient, NotAppliedError } from '../../connection/request-error.ts';
import { persevere } from '../acquire.ts';
import { SessionExpiredError } from '../lock-queue.ts';
import { type ClaimedJob, type ClaimSettings, claimJob } from './claim-job.ts';
import { Delivery } from './delivery.ts';
import type { Hold, JobLease, JobLeases } from './job-lease.ts';
import type { QueueScope } from './layout.ts';
import type { Candidate } from './survey.ts';

export interface Claimant extends ClaimSettings {
  readonly leases: JobLeases;
  /** Called with true when a claim is sent, and with false when that has failed. */
  setClaiming(isClaiming: boolean): void;
}

export class Attempt {
  /** Undefined if another consumer was faster. */
  readonly delivery: Promise<Delivery | undefined>;
  readonly #lease: JobLease;
  readonly #hold: Hold;

  constructor(scope: QueueScope, candidate: Candidate, claimant: Claimant) {
    this.#hold = { id: candidate.id };
    this.#lease = claimant.leases.hold(this.#hold);
    this.delivery = this.#run(scope, candidate, claimant);
  }

  /**
   * For a claimant that has left. If no other job needs the lease, revoking it undoes the claim, even one that is still in flight.
   * Otherwise the attempt goes on, and its job must be released.
   */
  abandon(): Promise<void> | undefined {
    this.#hold.isAbandoned = true;
    return this.#lease.endIfAbandoned();
  }

  /** Ends an attempt that has claimed nothing. If the next one has started, that keeps the lease. Never rejects. */
  end(): Promise<void> | undefined {
    return this.#lease.drop(this.#hold);
  }

  async #run(scope: QueueScope, candidate: Candidate, claimant: Claimant): Promise<Delivery | undefined> {
    const [lease, hold] = [this.#lease, this.#hold];
    const { leases, onObstacle } = claimant;
    try {
      const session = await lease.opened;
      if (hold.isAbandoned === true) return undefined;
      const job = await this.#claim(scope, session.leaseId, candidate, claimant);
      if (job === undefined) return undefined;
      if (session.lost || lease.signal.aborted) throw new SessionExpiredError();
      return new Delivery(job, { scope, leases, lease, session, hold, onObstacle });
    } catch (error) {
      lease.retire();
      throw error;
    }
  }

  /** Once a request may have been applied, only a response or the end of the lease tells that the job is not left claimed. */
  #claim(
    scope: QueueScope,
    leaseId: bigint,
    candidate: Candidate,
    claimant: Claimant,
  ): Promise<ClaimedJob | undefined> {
    const { signal } = this.#lease;
    let isInDoubt = false;
    const send = (): Promise<ClaimedJob | undefined> => {
      claimant.setClaiming(true);
      return abortable(signal, claimJob(scope, leaseId, candidate, claimant));
    };
    const mayRetry = (error: unknown): boolean => {
      claimant.setClaiming(false);
      isInDoubt ||= !(error instanceof NotAppliedError);
      return isInDoubt && isTransient(error);
    };
    return persevere(scope.client, signal, send, mayRetry, claimant.onObstacle).catch((error: unknown) => {
      throw signal.aborted ? signal.reason : error;
    });
  }
}
