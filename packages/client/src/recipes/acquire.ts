/** What every acquisition shares: its time limit, its own lease, and waiting through outages. */
import { setTimeout as delay } from 'node:timers/promises';
import { systemClock } from '@quorate/base';
import { linkedController, waitBriefly } from '../common/abort.ts';
import { type OptionNames, warnOfIgnoredOptions } from '../common/ignored-options.ts';
import {
  DEFAULT_CLAIM_TTL_SECONDS,
  REACQUIRE_PAUSE_MS,
  REFUSED_PAUSE_MS,
  SILENT_ATTEMPTS,
} from '../common/limits.ts';
import {
  hasKind,
  hasReason,
  isAwaitingRotation,
  isOverload,
  isTransient,
} from '../connection/request-error.ts';
import type { OnObstacle } from '../connection/retrying-watch.ts';
import type { Services } from '../connection/services.ts';
import { Waits } from '../connection/waits.ts';
import { positiveInteger } from '../keyspace/scope.ts';
import { SessionExpiredError } from './lock-queue.ts';
import { Session } from './session.ts';

export interface ClaimOptions {
  /** How long the claim outlives a crashed or disconnected holder. Default: 10. */
  readonly ttlSeconds?: number | undefined;
  /** Cancels the acquisition, which rejects with the signal's reason. Has no effect on a claim that is held. */
  readonly signal?: AbortSignal | undefined;
  /** Limits the acquisition, which rejects with a `TimeoutError`. Default: no limit. */
  readonly timeoutMs?: number | undefined;
}

const CLAIM_OPTIONS: OptionNames<ClaimOptions> = { ttlSeconds: true, signal: true, timeoutMs: true };

export type { OnObstacle };

/** How long to wait before another attempt. */
export function pauseAfter(error: unknown): number {
  const isRefusal = hasKind(error, 'storeFull', 'prefixFull') || isAwaitingRotation(error);
  return isRefusal ? REFUSED_PAUSE_MS : REACQUIRE_PAUSE_MS;
}

export function ttlOf({ ttlSeconds = DEFAULT_CLAIM_TTL_SECONDS }: ClaimOptions): number {
  return positiveInteger('ttlSeconds', ttlSeconds);
}

/** Whether an outage, or a lease that lapsed, explains the error. */
export function isRecoverable(error: unknown): boolean {
  return isTransient(error) || error instanceof SessionExpiredError || hasReason(error, 'leaseNotFound');
}

/** Runs `body` with a signal that combines the caller's signal and timeout. */
export async function withinLimit<Result>(
  options: ClaimOptions,
  body: (signal: AbortSignal) => Promise<Result>,
): Promise<Result> {
  warnOfIgnoredOptions('an acquisition', options, CLAIM_OPTIONS);
  const { signal, timeoutMs } = options;
  if (timeoutMs !== undefined) positiveInteger('timeoutMs', timeoutMs);
  const { controller, unlink } = linkedController([signal]);
  const expire = (): void =>
    controller.abort(new DOMException(`not acquired within ${timeoutMs} ms`, 'TimeoutError'));
  const timer = timeoutMs === undefined ? undefined : systemClock.setTimer(timeoutMs, expire);
  try {
    return await body(controller.signal);
  } catch (error) {
    throw controller.signal.aborted ? controller.signal.reason : error;
  } finally {
    timer?.cancel();
    unlink();
  }
}

/** Repeats `attempt` while `mayRetry` accepts its error, until the signal aborts or the client closes. */
export async function persevere<Result>(
  client: Services,
  signal: AbortSignal | undefined,
  attempt: () => Promise<Result>,
  mayRetry: (error: unknown) => boolean,
  onObstacle: OnObstacle | undefined,
): Promise<Result> {
  for (let attempts = 1; ; attempts++) {
    try {
      return await attempt();
    } catch (error) {
      if (signal?.aborted || client.closeSignal.aborted || !mayRetry(error)) throw error;
      if (attempts > SILENT_ATTEMPTS) onObstacle?.(error);
      await delay(pauseAfter(error), undefined, { signal });
    }
  }
}

/** For the reads of a `Mutex` or `Election`, which throw after an outage. Gives up when the session ends. */
export function retryOverload<Result>(
  { client, endSignal }: Session,
  prefix: Uint8Array,
  signal: AbortSignal | undefined,
  attempt: () => Promise<Result>,
): Promise<Result> {
  const mayRetry = (error: unknown): boolean => isOverload(error) && !endSignal.aborted;
  return persevere(client, signal, attempt, mayRetry, (error) =>
    Waits.of(client).warnOfRefusal(prefix, error),
  );
}

/**
 * Calls `take` with a signal that also aborts when the session's lease lapses. Unless `take` returns a held claim, the lease is
 * revoked. That deletes the key, and fails any write of it that is still in flight, so `take` may safely resend its writes.
 */
export async function takeWith<Result extends { readonly held: boolean } | undefined>(
  session: Session,
  signal: AbortSignal,
  take: (signal: AbortSignal) => Promise<Result>,
): Promise<Result> {
  const { controller, unlink } = linkedController([signal, session.lostSignal]);
  let isHeld = false;
  try {
    const claim = await take(controller.signal);
    if (claim?.held === false) throw new SessionExpiredError();
    isHeld = claim !== undefined;
    return claim;
  } catch (error) {
    throw session.lostSignal.aborted ? new SessionExpiredError() : error;
  } finally {
    unlink();
    if (!isHeld) await waitBriefly(session[Symbol.asyncDispose]());
  }
}

/** One attempt with a new lease. */
export function acquireOnce<Result extends { readonly held: boolean } | undefined>(
  client: Services,
  options: ClaimOptions,
  take: (session: Session, signal: AbortSignal) => Promise<Result>,
): Promise<Result> {
  return withinLimit(options, async (signal) => {
    const session = await Session.open(client, ttlOf(options), { signal });
    return takeWith(session, signal, (untilLost) => take(session, untilLost));
  });
}
