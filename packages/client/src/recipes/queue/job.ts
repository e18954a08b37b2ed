/** One delivery of a work queue's job. */
import type { RequestOptions, Scope } from '../../keyspace/scope.ts';
import { stillHeld } from '../../keyspace/transaction.ts';
import { type Claim, ClaimLostError } from '../claim.ts';
import type { Delivery } from './delivery.ts';
import { keyIn, lazyValue, type QueueScope } from './layout.ts';

export async function jobOf<T>(scope: Scope<T, never>, delivery: Delivery): Promise<Job<T>> {
  return new Job(scope, delivery, await lazyValue(scope, delivery.bytes, keyIn(scope, 'jobs', delivery.id)));
}

/** Delivered again unless it is acknowledged before its claim ends. */
export class Job<T> implements AsyncDisposable {
  /** What `push` returned. */
  readonly id: string;
  /** 1 for the first delivery. */
  readonly deliveries: number;
  /** For `ifHeld`, and for its `signal`. */
  readonly claim: Claim;
  readonly #scope: QueueScope;
  readonly #value: () => T;
  #isAcknowledged = false;

  constructor(scope: QueueScope, delivery: Delivery, value: () => T) {
    this.id = delivery.id;
    this.deliveries = delivery.deliveries;
    this.claim = delivery.claim;
    this.#scope = scope;
    this.#value = value;
  }

  /** Throws ValidationError for an invalid value. Such a job is still delivered, so that it can be acknowledged. */
  get value(): T {
    return this.#value();
  }

  get held(): boolean {
    return this.claim.held;
  }

  /** Removes the job from the queue. Throws ClaimLostError if the claim has ended, so that it may be delivered again. */
  async ack(options?: RequestOptions): Promise<void> {
    if (this.#isAcknowledged) return;
    // The claim's key stays until the release, so a repeated request succeeds too.
    const { succeeded } = await this.#scope.client.kv.txn(
      {
        compare: [stillHeld(this.claim)],
        success: (['jobs', 'deliveries'] as const).map((folder) => ({
          requestDeleteRange: { key: keyIn(this.#scope, folder, this.id) },
        })),
      },
      { ...options, idempotent: true },
    );
    this.#isAcknowledged ||= succeeded;
    await this.release();
    if (!this.#isAcknowledged)
      throw new ClaimLostError(this.claim.key, 'it ended before the job was acknowledged');
  }

  /** Returns the job to the queue, unless it is acknowledged. Never rejects. */
  release(): Promise<void> {
    return this.claim.release();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }
}
