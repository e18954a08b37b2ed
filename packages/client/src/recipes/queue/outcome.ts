/**
 * Stores the outcome of a job. While the consumer runs, a write is repeated for as long as the job's claim lasts. A claim can
 * outlast any number of refusals, so a stop limits the repetition.
 */
import { systemClock, type Timer } from '@quorate/base';
import { linkedController, onAbort, waitBriefly } from '../../common/abort.ts';
import { CLEANUP_WAIT_MS, RELEASE_TIMEOUT_MS } from '../../common/limits.ts';
import { hasKind, isOverload, isTransient } from '../../connection/request-error.ts';
import type { Services } from '../../connection/services.ts';
import { type OnObstacle, persevere } from '../acquire.ts';
import { type Claim, ClaimLostError } from '../claim.ts';
import type { Delivery } from './delivery.ts';
import type { Job } from './job.ts';

/** What a write needs of its consumer. */
export interface Writer {
  readonly client: Services;
  readonly ttlMs: number;
  /** Aborts on a stop that does not drain. */
  readonly stopping: AbortSignal;
  /** Aborts on any stop. */
  readonly draining: AbortSignal;
  readonly onObstacle: OnObstacle;
}

/**
 * Acknowledges the job and releases it. Does nothing if the handler has released it. Throws ClaimLostError if its claim was lost.
 *
 * After the first failure, a drain waits out an outage for one TTL. A stop without a drain waits only as long as the release of the
 * job would have. Neither waits for a refusal that an operator must resolve, such as an alarm.
 */
export async function acknowledge(job: Job<unknown>, delivery: Delivery, writer: Writer): Promise<void> {
  if (!delivery.held) return finish(job, lossOf(job));
  const ending = delivery.signal;
  try {
    // The first attempt has no signal of its own, so that it can share a request.
    await new Promise<void>((resolve, reject) => {
      delivery.onEnd = (reason) => reason instanceof ClaimLostError && reject(reason);
      job.ack().then(resolve, reject);
    });
  } catch (error) {
    await finish(job, await repeatAck(job, ending, error, writer));
  }
}

/** @returns the error that ends the attempts, if any */
async function repeatAck(
  job: Job<unknown>,
  ending: AbortSignal,
  firstError: unknown,
  { client, ttlMs, stopping, draining, onObstacle }: Writer,
): Promise<unknown> {
  const { controller, unlink } = linkedController([ending]);
  const { signal } = controller;
  let failedMs: number | undefined;
  let timer: Timer | undefined;
  let ignoreStop: (() => void) | undefined;
  const mayRetry = (error: unknown): boolean => {
    if (isOverload(error)) return !stopping.aborted;
    const sinceMs = failedMs ?? performance.now();
    failedMs = sinceMs;
    ignoreStop ??= onAbort([stopping], () => {
      const leftMs = sinceMs + RELEASE_TIMEOUT_MS - CLEANUP_WAIT_MS - performance.now();
      timer = systemClock.setTimer(Math.max(leftMs, 0), () => controller.abort());
    });
    if (!draining.aborted) return isTransient(error);
    return hasKind(error, 'outage', 'sentElsewhere') && performance.now() < sinceMs + ttlMs;
  };
  let attempts = 0;
  const attempt = (): Promise<void> => (attempts++ === 0 ? Promise.reject(firstError) : job.ack({ signal }));
  try {
    return await persevere(client, signal, attempt, mayRetry, onObstacle);
  } catch (error) {
    return ending.aborted && !(error instanceof ClaimLostError) ? lossOf(job) : error;
  } finally {
    ignoreStop?.();
    timer?.cancel();
    unlink();
  }
}

function lossOf({ claim }: Job<unknown>): ClaimLostError | undefined {
  return claim.signal.reason instanceof ClaimLostError ? claim.signal.reason : undefined;
}

async function finish(job: Job<unknown>, error: unknown): Promise<void> {
  await waitBriefly(job.release());
  if (error !== undefined) throw error;
}

/** Moves a failed job with `write`, or throws the error of its last complete attempt. Any stop waits only for the first attempt. */
export async function setAside(
  claim: Claim,
  write: (signal: AbortSignal) => Promise<void>,
  { client, draining, onObstacle }: Writer,
): Promise<void> {
  const { controller, unlink } = linkedController([claim.signal, draining]);
  const { signal } = controller;
  let failure: unknown;
  const mayRetry = (error: unknown): boolean => {
    failure = error;
    return isTransient(error) && !hasKind(error, 'storeFull');
  };
  try {
    await persevere(
      client,
      signal,
      () => write(failure === undefined ? claim.signal : signal),
      mayRetry,
      onObstacle,
    );
  } catch (error) {
    throw failure ?? error;
  } finally {
    unlink();
  }
}
