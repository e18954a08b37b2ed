/** A queue with at-least-once delivery. `layout.ts` describes its keys. */

import { type OptionNames, warnOfIgnoredOptions } from '../../common/ignored-options.ts';
import type { Bytes } from '../../common/range.ts';
import {
  type KeyRange,
  REQUEST_OPTIONS,
  type RequestOptions,
  SCOPE,
  type Scope,
} from '../../keyspace/scope.ts';
import { JOB_OPTIONS, type JobOptions, NEW_JOB, type NewJob } from '../../keyspace/transaction.ts';
import { type ClaimOptions, ttlOf, withinLimit } from '../acquire.ts';
import type { DrainableTask } from '../background-task.ts';
import { queueOf } from '../coordination.ts';
import { createdAt } from '../lock-queue.ts';
import { type ConsumeOptions, consume, type JobHandler } from './consumer.ts';
import { DeadLetters, split } from './dead-letters.ts';
import { Dispatcher } from './dispatcher.ts';
import { type Job, jobOf } from './job.ts';
import { publicId } from './job-id.ts';
import { JobLeases } from './job-lease.ts';
import { delayedKey, deletion, keyIn, lazyValue, parseKey, traces } from './layout.ts';
import { locate, storedIdOf } from './locate.ts';
import { newJob, Producer } from './producer.ts';

export interface PushOptions extends RequestOptions, JobOptions {}

const PUSH_OPTIONS: OptionNames<PushOptions> = { ...JOB_OPTIONS, ...REQUEST_OPTIONS };

/** A job is `delayed` until it is due, also after a failure, and then `waiting` until a consumer claims it. */
export type JobState = 'delayed' | 'waiting' | 'running' | 'dead';

export interface JobInfo<T> {
  /** What `push` returned. */
  readonly id: string;
  readonly state: JobState;
  /** Throws ValidationError for an invalid value. */
  readonly value: T;
  /** How many deliveries have started. */
  readonly deliveries: number;
  /** Only for a delayed job. */
  readonly dueAt?: Date;
}

/** Delivers each job at least once, to one consumer at a time. */
export class WorkQueue<T, Input = T> {
  /** The jobs that a consumer has given up on. */
  readonly deadLetters: DeadLetters<T>;
  readonly #scope: Scope<T, Input>;
  readonly #producer: Producer;

  constructor(scope: Scope<T, Input>, name: Bytes) {
    this.#scope = scope.derive(scope.codec, queueOf(name));
    this.#producer = new Producer(this.#scope);
    this.deadLetters = new DeadLetters(this.#scope);
  }

  get [SCOPE](): Scope<T, Input> {
    return this.#scope;
  }

  [NEW_JOB](input: Input, options: JobOptions): Promise<NewJob> {
    return newJob(this.#scope, input, options);
  }

  /** The number of unacknowledged jobs, including those that are running or delayed, but not dead letters. */
  async size(options?: RequestOptions): Promise<number> {
    const scope = this.#scope;
    const [ready = 0, delayed = 0] = await this.#count(
      [scope.range('jobs/'), scope.range('delayed/')],
      options,
    );
    return ready + delayed;
  }

  /** The number of jobs in each state, at one revision. */
  async counts(options?: RequestOptions): Promise<Record<JobState, number>> {
    const scope = this.#scope;
    const [all, firstNotDue] = [scope.range('delayed/'), delayedKey(scope, '', Date.now() + 1)];
    const ranges = [
      ...['jobs/', 'claims/', 'dead/'].map((folder) => scope.range(folder)),
      { ...all, rangeEnd: firstNotDue },
      { ...all, key: firstNotDue },
    ];
    const [ready = 0, claims = 0, dead = 0, due = 0, delayed = 0] = await this.#count(ranges, options);
    // A claim can outlast its job for a moment.
    const running = Math.min(claims, ready);
    return { delayed, waiting: ready - running + due, running, dead };
  }

  /** Enqueues a job once, also across a failover, and returns its ID. */
  async push(input: Input, options?: PushOptions): Promise<string> {
    warnOfIgnoredOptions('push()', options, PUSH_OPTIONS);
    const { delayMs, id, ...settings } = options ?? {};
    const job = await newJob(this.#scope, input, { delayMs, id }, settings);
    await this.#producer.push(job, settings);
    return job.id;
  }

  /** Undefined if there is no such job, as after its acknowledgment. */
  async get(id: string, options?: RequestOptions): Promise<JobInfo<T> | undefined> {
    const scope = this.#scope;
    const storedId = await storedIdOf(scope, id, options);
    const found = await locate(scope, storedId, options);
    if (found === undefined) return undefined;
    const { key, value: stored } = found.stored;
    const { folder, dueMs } = parseKey(scope, key);
    const letter = folder === 'dead' ? split(stored) : undefined;
    const value = await lazyValue(scope, letter?.bytes ?? stored, key);
    const isDelayed = dueMs > Date.now();
    const isRunning = folder === 'jobs' && found.isClaimed;
    return {
      id: publicId(storedId),
      state: letter ? 'dead' : isDelayed ? 'delayed' : isRunning ? 'running' : 'waiting',
      get value() {
        return value();
      },
      deliveries: letter?.header.deliveries ?? found.deliveries,
      ...(isDelayed && { dueAt: new Date(dueMs) }),
    };
  }

  /** Removes a job that is delayed or waiting. False if it is running or dead, or if there is no such job. */
  async cancel(id: string, options?: RequestOptions): Promise<boolean> {
    const scope = this.#scope;
    const storedId = await storedIdOf(scope, id, options);
    for (;;) {
      const found = await locate(scope, storedId, options);
      if (found === undefined) return false;
      const { key, createRevision } = found.stored;
      const { folder } = parseKey(scope, key);
      if (folder === 'dead' || (folder === 'jobs' && found.isClaimed)) return false;
      const compare = [createdAt(key, createRevision)];
      if (folder === 'jobs') compare.push(createdAt(keyIn(scope, 'claims', storedId), 0));
      const success = [deletion(key), ...traces(scope, storedId)];
      if ((await scope.client.kv.txn({ compare, success }, options)).succeeded) return true;
    }
  }

  async #count(ranges: readonly KeyRange[], options?: RequestOptions): Promise<number[]> {
    const success = ranges.map((range) => ({ requestRange: { ...range, countOnly: true } }));
    const { responses } = await this.#scope.client.kv.txn({ success }, options);
    return responses.map(({ responseRange }) => responseRange?.count ?? 0);
  }

  /**
   * Waits for the oldest job that no consumer has, through any outage.
   * @example
   * await using job = await etcd.queue('emails').take();
   * console.log(job.value);
   * await job.ack();
   */
  take(options: ClaimOptions = {}): Promise<Job<T>> {
    return withinLimit(options, async (signal) => {
      const leases = new JobLeases(this.#scope.client, ttlOf(options));
      const dispatcher = Dispatcher.open(this.#scope);
      const delivery = await dispatcher.take(leases, signal).finally(() => dispatcher.close());
      return jobOf(this.#scope, delivery);
    });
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
