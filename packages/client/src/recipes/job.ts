/** One delivery of a work queue's job. */
import type { Services } from '../connection/services.ts';
import type { RequestOptions } from '../keyspace/scope.ts';
import { stillHeld } from '../keyspace/transaction.ts';
import { type Claim, ClaimLostError } from './claim.ts';

interface Delivery<T> {
  readonly id: string;
  readonly deliveries: number;
  readonly claim: Claim;
  /** Returns the decoded value, or throws why there is none. */
  readonly value: () => T;
  /** What an acknowledgement deletes. */
  readonly keys: readonly Uint8Array[];
}

/** Delivered again unless it is acknowledged before its claim ends. */
export class Job<T> implements AsyncDisposable {
  /** What `push` returned. */
  readonly id: string;
  /** 1 for the first delivery. */
  readonly deliveries: number;
  /** For `ifHeld`, and for its `signal`. */
  readonly claim: Claim;
  readonly #client: Services;
  readonly #delivery: Delivery<T>;
  #isAcknowledged = false;

  constructor(client: Services, delivery: Delivery<T>) {
    this.id = delivery.id;
    this.deliveries = delivery.deliveries;
    this.claim = delivery.claim;
    this.#client = client;
    this.#delivery = delivery;
  }

  /** Throws ValidationError for an invalid value. Such a job is still delivered, so that it can be acknowledged. */
  get value(): T {
    return this.#delivery.value();
  }

  get held(): boolean {
    return this.claim.held;
  }

  /** Removes the job from the queue. Throws ClaimLostError if the claim has ended, so that it may be delivered again. */
  async ack(options?: RequestOptions): Promise<void> {
    if (this.#isAcknowledged) return;
    // The claim's key stays until the release, so a repeated request succeeds too.
    const { succeeded } = await this.#client.kv.txn(
      {
        compare: [stillHeld(this.claim)],
        success: this.#delivery.keys.map((key) => ({ requestDeleteRange: { key } })),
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
