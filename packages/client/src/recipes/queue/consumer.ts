/** Runs a handler on a queue's jobs, and decides what becomes of a job that fails. */
import { setTimeout as delay } from 'node:timers/promises';
import { backoffMs } from '@quorate/base';
import { linkedController, onAbort, waitBriefly } from '../../common/abort.ts';
import { type OptionNames, warnOfIgnoredOptions } from '../../common/ignored-options.ts';
import { JOB_RETRY_DELAY_MS, MAX_CONCURRENCY, MAX_TIMER_MS, SLOW_HANDLER_MS } from '../../common/limits.ts';
import { labelOf, Reporter } from '../../connection/reporter.ts';
import { ValidationError } from '../../keyspace/codec.ts';
import { atMost, duration, positiveInteger, type Scope } from '../../keyspace/scope.ts';
import { type OnObstacle, ttlOf } from '../acquire.ts';
import {
  type DrainableTask,
  isCausedByAbort,
  startTask,
  TASK_OPTIONS,
  type TaskOptions,
  withTimeout,
} from '../background-task.ts';
import { DeliveryWithheldError } from './claim-job.ts';
import { bury } from './dead-letters.ts';
import type { Delivery } from './delivery.ts';
import { Dispatcher } from './dispatcher.ts';
import { Isolation, type Turn } from './isolation.ts';
import { type Job, jobOf, PermanentJobError } from './job.ts';
import { publicId } from './job-id.ts';
import { JobLeases } from './job-lease.ts';
import { delayedKey, dueAfter } from './layout.ts';
import { acknowledge, setAside, type Writer } from './outcome.ts';

/** `signal` aborts when the job's claim is lost, its time is up, or the consumer is stopped without draining. */
export type JobHandler<T> = (job: Job<T>, signal: AbortSignal) => unknown;

export interface ConsumeOptions extends TaskOptions {
  /** How many jobs run at a time. Default: 1. */
  readonly concurrency?: number | undefined;
  /** The wait before a failed job is delivered again. Default: 1000. */
  readonly retryDelayMs?: number | undefined;
  /** The wait doubles with each delivery, up to this limit. Default: `retryDelayMs`, so that it does not grow. */
  readonly maxRetryDelayMs?: number | undefined;
  /** A job that is not done after this many deliveries becomes a dead letter. Default: no limit. */
  readonly maxDeliveries?: number | undefined;
  /** A job that runs longer has failed. Its handler is aborted and no longer awaited. Default: no limit. */
  readonly jobTimeoutMs?: number | undefined;
}

const CONSUME_OPTIONS: OptionNames<ConsumeOptions> = {
  concurrency: true,
  retryDelayMs: true,
  maxRetryDelayMs: true,
  maxDeliveries: true,
  jobTimeoutMs: true,
  ...TASK_OPTIONS,
};

export function consume<T>(
  scope: Scope<T, never>,
  handler: JobHandler<T>,
  options: ConsumeOptions,
): DrainableTask {
  if (typeof handler !== 'function') throw new TypeError('the handler of consume() must be a function');
  const reporter = new Reporter(
    scope.client,
    labelOf('consume', scope.key('').subarray(0, -1)),
    options.onError,
  );
  warnOfIgnoredOptions(reporter.label, options, CONSUME_OPTIONS);
  reporter.poll(({ clockSetBackMs }) => {
    if (clockSetBackMs === 0) return;
    const jump = `the clock was set back by ${Math.round(clockSetBackMs / 1000)} s`;
    reporter.notice(`${jump}; jobs that are already delayed wait that much longer`);
  });
  const consumer = new Consumer(scope, handler, options, reporter);
  return startTask(scope.client, options, {
    reporter,
    concurrency: consumer.concurrency,
    round: (stopping, draining, startNext) => consumer.handleOne(stopping, draining, startNext),
    cleanUp: () => consumer.dispatcher.close(),
  });
}

interface Failure {
  /** Those that ran the handler. */
  readonly deliveries: number;
  readonly error: unknown;
  /** Whether the job becomes a dead letter. */
  readonly isLast: boolean;
}

/** Whether another delivery would fail in the same way. */
function isHopeless(job: Job<unknown>, error: unknown): boolean {
  try {
    void job.value;
  } catch (invalid) {
    if (invalid instanceof ValidationError) return true;
  }
  return error instanceof PermanentJobError;
}

class Consumer<T> {
  readonly concurrency: number;
  readonly dispatcher: Dispatcher;
  readonly #leases: JobLeases;
  readonly #onObstacle: OnObstacle = (error) => this.#reporter.obstacle(error);
  /** The rounds that have given up their slot, and wait for their acknowledgment. */
  #finishing = 0;
  readonly #scope: Scope<T, never>;
  readonly #handler: JobHandler<T>;
  readonly #options: ConsumeOptions;
  readonly #reporter: Reporter;
  readonly #retryDelayMs: number;
  readonly #maxRetryDelayMs: number;
  readonly #maxDeliveries: number;
  /** Runs a job's last delivery alone after a crash. Undefined if jobs run one at a time, or if `maxDeliveries` is unset or 1. */
  readonly #isolation: Isolation | undefined;

  constructor(scope: Scope<T, never>, handler: JobHandler<T>, options: ConsumeOptions, reporter: Reporter) {
    const {
      retryDelayMs = JOB_RETRY_DELAY_MS,
      maxRetryDelayMs = retryDelayMs,
      maxDeliveries,
      jobTimeoutMs,
    } = options;
    this.#scope = scope;
    this.#handler = handler;
    this.#options = options;
    this.#reporter = reporter;
    this.#retryDelayMs = duration('retryDelayMs', retryDelayMs);
    this.#maxRetryDelayMs = duration('maxRetryDelayMs', maxRetryDelayMs);
    if (maxRetryDelayMs < retryDelayMs)
      throw new RangeError(`maxRetryDelayMs must be at least retryDelayMs, which is ${retryDelayMs}`);
    this.#maxDeliveries =
      maxDeliveries === undefined
        ? Number.POSITIVE_INFINITY
        : positiveInteger('maxDeliveries', maxDeliveries);
    if (jobTimeoutMs !== undefined) atMost('jobTimeoutMs', jobTimeoutMs, MAX_TIMER_MS);
    this.concurrency = atMost('concurrency', options.concurrency ?? 1, MAX_CONCURRENCY);
    if (this.concurrency > 1 && (maxDeliveries ?? 0) > 1) this.#isolation = new Isolation();
    this.#leases = new JobLeases(scope.client, ttlOf(options));
    this.dispatcher = Dispatcher.open(scope);
  }

  /** After a crash, a job's last delivery runs alone, so that only the job that causes the crashes becomes a dead letter. */
  async handleOne(stopping: AbortSignal, draining: AbortSignal, startNext: () => void): Promise<void> {
    const turn = await this.#isolation?.enter(draining);
    let timer: NodeJS.Timeout | undefined;
    let ignoreDraining: (() => void) | undefined;
    let returned: (() => void) | undefined;
    try {
      const delivery = await this.#take(turn, stopping, draining);
      if (delivery === undefined) return;
      if (!delivery.job.mustRunAlone) turn?.share();
      // Limit how long other rounds wait for this job. It may never end, or may wait for another job of this queue, which must
      // then start before this one times out.
      const { jobTimeoutMs } = this.#options;
      if (turn !== undefined) {
        timer = setTimeout(turn.end, jobTimeoutMs === undefined ? SLOW_HANDLER_MS : jobTimeoutMs / 2);
        // Until the consumer stops, the rounds that wait for this turn have nothing else that keeps the process alive.
        ignoreDraining = onAbort([draining], () => timer?.unref?.());
        returned = this.#reporter.expect(
          `no job starts because an interrupted one must run alone, and job ${publicId(delivery.job.id)}`,
          SLOW_HANDLER_MS,
          () => turn.isAwaited() && !draining.aborted,
        );
      }
      await this.#handle(delivery, stopping, draining, startNext);
    } finally {
      returned?.();
      ignoreDraining?.();
      clearTimeout(timer);
      turn?.end();
    }
  }

  /** Undefined if a round must run alone first. */
  async #take(
    turn: Turn | undefined,
    stopping: AbortSignal,
    draining: AbortSignal,
  ): Promise<Delivery | undefined> {
    try {
      return await this.dispatcher.take(this.#leases, stopping, {
        draining: [draining, turn?.yielding],
        onObstacle: this.#onObstacle,
        isolatedDelivery: turn === undefined ? undefined : this.#maxDeliveries,
        isAlone: turn?.isAlone,
      });
    } catch (error) {
      if (error instanceof DeliveryWithheldError)
        this.#isolation?.request((signal) => error.isWaiting(this.#scope, signal));
      else if (turn?.yielding?.aborted !== true || error !== turn.yielding.reason) throw error;
      return undefined;
    }
  }

  async #handle(
    delivery: Delivery,
    stopping: AbortSignal,
    draining: AbortSignal,
    startNext: () => void,
  ): Promise<void> {
    const { id, deliveries } = delivery.job;
    const writer: Writer = {
      client: this.#scope.client,
      ttlMs: this.#leases.ttlSeconds * 1000,
      stopping,
      draining,
      onObstacle: this.#onObstacle,
    };
    if (deliveries > this.#maxDeliveries) {
      const error = new Error(`job ${publicId(id)} was not acknowledged in ${deliveries - 1} deliveries`);
      return this.#fail(delivery, { deliveries: deliveries - 1, error, isLast: true }, writer);
    }
    const job = await jobOf(this.#scope, delivery);
    try {
      await this.#run(job, delivery, stopping);
    } catch (error) {
      if (!stopping.aborted) {
        const isLast = deliveries >= this.#maxDeliveries || isHopeless(job, error);
        return this.#fail(delivery, { deliveries, error, isLast }, writer);
      }
      if (!isCausedByAbort(error, stopping)) this.#reporter.failure('a job failed', error);
      return delivery.release();
    }
    const acknowledged = acknowledge(job, delivery, writer);
    // The slot is free, so its next claim can share a request with this acknowledgment.
    if (++this.#finishing <= this.concurrency) startNext();
    await acknowledged.finally(() => this.#finishing--);
  }

  async #run(job: Job<T>, delivery: Delivery, stopping: AbortSignal): Promise<void> {
    const { jobTimeoutMs } = this.#options;
    const { controller, unlink } = linkedController([stopping]);
    if (!delivery.held) controller.abort(delivery.claim.signal.reason);
    delivery.onEnd = (reason) => controller.abort(reason);
    const returned = this.#reporter.expect(
      `the handler of job ${job.id}, which has no jobTimeoutMs,`,
      SLOW_HANDLER_MS,
      () => jobTimeoutMs === undefined,
    );
    try {
      controller.signal.throwIfAborted();
      await withTimeout(this.#reporter, `job ${job.id}`, jobTimeoutMs, controller, () =>
        this.#handler(job, controller.signal),
      );
    } finally {
      returned();
      unlink();
      delivery.onEnd = undefined;
    }
  }

  async #fail(delivery: Delivery, { deliveries, error, isLast }: Failure, writer: Writer): Promise<void> {
    const { claim } = delivery;
    this.#reporter.failure('a job failed', error);
    const delayMs = backoffMs(this.#retryDelayMs, this.#maxRetryDelayMs, deliveries - 1);
    const key = delayedKey(this.#scope, delivery.job.id, dueAfter(delayMs));
    const move = (signal: AbortSignal): Promise<void> =>
      isLast
        ? bury(this.#scope, delivery, deliveries, error, signal)
        : delivery.move([{ requestPut: { key, value: delivery.job.bytes } }], signal);
    try {
      await setAside(claim, move, writer);
    } catch (cause) {
      if (claim.held) {
        // The job may be too large to move, or the store full. Hold its claim for the retry delay instead, so that it is not
        // redelivered at once.
        this.#reporter.failure('a failed job could not be set aside', cause);
        const holdMs = Math.min(Math.max(delayMs, JOB_RETRY_DELAY_MS), MAX_TIMER_MS);
        void delay(holdMs, undefined, { signal: writer.stopping })
          .catch(() => {})
          .then(() => claim.release());
        return;
      }
      return waitBriefly(claim.release());
    }
    await claim.release();
  }
}
