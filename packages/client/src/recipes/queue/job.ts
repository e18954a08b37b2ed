/** One delivery of a work queue's job. */
import type { RequestOptions, Scope } from '../../keyspace/scope.ts';
import { type Claim, ClaimLostError } from '../claim.ts';
import type { Delivery } from './delivery.ts';
import { publicId } from './job-id.ts';
import { keyIn, lazyValue } from './layout.ts';

/** A handler throws it to make its job a dead letter at once, whatever `maxDeliveries` is. */
export class PermanentJobError extends Error {
  override readonly name: string = 'PermanentJobError';
}

export async function jobOf<T>(scope: Scope<T, never>, delivery: Delivery): Promise<Job<T>> {
  const { id, bytes } = delivery.job;
  return new Job(delivery, await lazyValue(scope, bytes, keyIn(scope, 'jobs', id)));
}

/** Delivered again unless it is acknowledged before its claim ends. */
export class Job<T> implements AsyncDisposable {
  /** What `push` returned. */
  readonly id: string;
  /** 1 for the first delivery. */
  readonly deliveries: number;
  readonly #delivery: Delivery;
  readonly #value: () => T;

  constructor(delivery: Delivery, value: () => T) {
    this.id = publicId(delivery.job.id);
    this.deliveries = delivery.job.deliveries;
    this.#delivery = delivery;
    this.#value = value;
  }

  /** For `ifHeld`, and for its `signal`. */
  get claim(): Claim {
    return this.#delivery.claim;
  }

  /** Throws ValidationError for an invalid value. Such a job is still delivered, and becomes a dead letter if its handler throws. */
  get value(): T {
    return this.#value();
  }

  get held(): boolean {
    return this.#delivery.held;
  }

  /** Removes the job from the queue. Throws ClaimLostError if the claim has ended, so that it may be delivered again. */
  async ack(options?: RequestOptions): Promise<void> {
    if (!(await this.#delivery.acknowledge(options)))
      throw new ClaimLostError(this.claim.key, 'it ended before the job was acknowledged');
  }

  /** Returns the job to the queue, unless it is acknowledged. Never rejects. */
  release(): Promise<void> {
    return this.#delivery.release();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }
}
