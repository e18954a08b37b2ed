/** A queue with at-least-once delivery. `layout.ts` describes its keys. */

import { type OptionNames, warnOfIgnoredOptions } from '../../common/ignored-options.ts';
import { PUSH_MARKER_TTL_SECONDS } from '../../common/limits.ts';
import type { Bytes } from '../../common/range.ts';
import { hasReason, NotAppliedError } from '../../connection/request-error.ts';
import { duration, REQUEST_OPTIONS, type RequestOptions, SCOPE, type Scope } from '../../keyspace/scope.ts';
import { DELAY_OPTION, type DelayOption, NEW_JOB } from '../../keyspace/transaction.ts';
import { type ClaimOptions, ttlOf, withinLimit } from '../acquire.ts';
import type { DrainableTask } from '../background-task.ts';
import { queueOf } from '../coordination.ts';
import { createdAt } from '../lock-queue.ts';
import { type ConsumeOptions, consume, type JobHandler } from './consumer.ts';
import { DeadLetters } from './dead-letters.ts';
import { takeJob } from './dispatcher.ts';
import { type Job, jobOf } from './job.ts';
import { delayedKey, keyIn, nextId } from './layout.ts';

export interface PushOptions extends RequestOptions, DelayOption {}

const PUSH_OPTIONS: OptionNames<PushOptions> = { ...DELAY_OPTION, ...REQUEST_OPTIONS };

/** Delivers each job at least once, to one consumer at a time. */
export class WorkQueue<T, Input = T> {
  /** The jobs that failed `maxDeliveries` times. */
  readonly deadLetters: DeadLetters<T>;
  readonly #scope: Scope<T, Input>;
  /** Shared by the markers of recent pushes. */
  #markerLease: { readonly id: bigint; readonly usableUntilMs: number } | undefined;

  constructor(scope: Scope<T, Input>, name: Bytes) {
    this.#scope = scope.derive(scope.codec, queueOf(name));
    this.deadLetters = new DeadLetters(this.#scope);
  }

  get [SCOPE](): Scope<T, Input> {
    return this.#scope;
  }

  async [NEW_JOB](
    input: Input,
    { delayMs = 0 }: DelayOption,
  ): Promise<{ readonly id: string; readonly key: Uint8Array; readonly value: Uint8Array }> {
    const id = nextId();
    const key =
      duration('delayMs', delayMs) > 0
        ? delayedKey(this.#scope, id, delayMs)
        : keyIn(this.#scope, 'jobs', id);
    return { id, key, value: await this.#scope.codec.encode(input, key) };
  }

  /** The number of unacknowledged jobs, including those that are running or delayed, but not dead letters. */
  async size(options?: RequestOptions): Promise<number> {
    const success = ['jobs/', 'delayed/'].map((folder) => ({
      requestRange: { ...this.#scope.range(folder), countOnly: true },
    }));
    const { responses } = await this.#scope.client.kv.txn({ success }, options);
    return responses.reduce((sum, { responseRange }) => sum + (responseRange?.count ?? 0), 0);
  }

  /** Enqueues a job once, also across a failover, and returns its ID. */
  async push(input: Input, options?: PushOptions): Promise<string> {
    warnOfIgnoredOptions('push()', options, PUSH_OPTIONS);
    const { client } = this.#scope;
    const { id, key, value } = await this[NEW_JOB](input, options ?? {});
    const marker = keyIn(this.#scope, 'pushed', id);
    const settings = { ...options, idempotent: true };
    for (;;) {
      const cached = this.#markerLease;
      let lease = cached;
      if (lease === undefined || performance.now() > lease.usableUntilMs) {
        const usableUntilMs = performance.now() + (PUSH_MARKER_TTL_SECONDS * 1000) / 2;
        lease = { id: (await client.lease.grant(PUSH_MARKER_TTL_SECONDS, 0n, settings)).ID, usableUntilMs };
        this.#markerLease = lease;
      }
      try {
        // A duplicate finds the marker or, once that has expired, fails for lack of the lease.
        const success = [{ requestPut: { key: marker, lease: lease.id } }, { requestPut: { key, value } }];
        await client.kv.txn({ compare: [createdAt(marker, 0)], success }, settings);
        return id;
      } catch (error) {
        if (!hasReason(error, 'leaseNotFound')) throw error;
        this.#markerLease = undefined;
        if (lease !== cached || !(error instanceof NotAppliedError)) throw error;
      }
    }
  }

  /**
   * Waits for the oldest job that no consumer has, through any outage.
   * @example
   * await using job = await etcd.queue('emails').take();
   * console.log(job.value);
   * await job.ack();
   */
  take(options: ClaimOptions = {}): Promise<Job<T>> {
    return withinLimit(options, async (signal) =>
      jobOf(this.#scope, await takeJob(this.#scope, ttlOf(options), signal)),
    );
  }

  /**
   * Handles jobs until stopped, and acknowledges each when `handler` returns. If it throws, the error goes to `onError`, or
   * else becomes a process warning, and the job is delivered again later.
   * @example
   * const consumer = etcd.queue('emails').consume((job) => console.log(job.value), { concurrency: 10 });
   * process.once('SIGTERM', () => consumer.stop({ drain: true }));
   */
  consume(handler: JobHandler<T>, options: ConsumeOptions = {}): DrainableTask {
    return consume(this.#scope, handler, options);
  }
}
