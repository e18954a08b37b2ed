/** A loop that runs until it is stopped, and waits out outages. */

import { setTimeout as delay } from 'node:timers/promises';
import { isAbortError, linkedController } from '../common/abort.ts';
import { type Frame, framesOf, startHandler, waitChecking } from '../common/awaiters.ts';
import type { OptionNames } from '../common/ignored-options.ts';
import { observedPromise } from '../common/observed-promise.ts';
import type { Reporter } from '../connection/reporter.ts';
import { hasKind } from '../connection/request-error.ts';
import type { Services } from '../connection/services.ts';
import { isRecoverable, pauseAfter, ttlOf } from './acquire.ts';
import { ClaimLostError } from './claim.ts';

export interface TaskOptions {
  /** How long a claim outlives a crashed or disconnected holder. Default: 10. */
  readonly ttlSeconds?: number | undefined;
  /** Stops the task, as `stop()` does. */
  readonly signal?: AbortSignal | undefined;
  /** Called with each failure, with what keeps the task waiting, and with the error that ends it. Default: a process warning. */
  readonly onError?: ((error: unknown) => void) | undefined;
}

export const TASK_OPTIONS: OptionNames<TaskOptions> = { ttlSeconds: true, signal: true, onError: true };

export interface BackgroundTask extends AsyncDisposable {
  /** Resolves after a stop, or when the client closes. Rejects after a permanent failure, such as a missing permission. */
  readonly done: Promise<void>;
  /** Aborts the work in progress, waits for it and releases its claim. Never rejects. */
  stop(): Promise<void>;
}

export interface StopOptions {
  /** Start no new work, and let the work in progress finish. A later `stop()` still aborts it. */
  readonly drain?: boolean | undefined;
}

export interface DrainableTask extends BackgroundTask {
  /** With `drain`, waits for the work in progress instead of aborting it. Never rejects. */
  stop(options: StopOptions | undefined): Promise<void>;
  /** Aborts the work in progress, waits for it and releases its claims. Never rejects. */
  stop(): Promise<void>;
}

/** Awaits a handler of the task. After `timeoutMs`, aborts the controller and rejects with a `TimeoutError` instead. */
export function withTimeout(
  reporter: Reporter,
  what: string,
  timeoutMs: number | undefined,
  controller: AbortController,
  handler: () => unknown,
): Promise<unknown> {
  let timer: NodeJS.Timeout | undefined;
  return new Promise((resolve, reject) => {
    const expire = (): void => {
      const error = new DOMException(`${what} did not finish within ${timeoutMs} ms`, 'TimeoutError');
      abandon();
      reject(error);
      controller.abort(error);
    };
    if (timeoutMs !== undefined) timer = setTimeout(expire, timeoutMs);
    const { result, abandon } = startHandler(reporter, handler);
    result.then(resolve, reject);
  }).finally(() => clearTimeout(timer));
}

/** Whether the error only says that the work noticed the abort of its signal. */
export function isCausedByAbort(error: unknown, signal: AbortSignal): boolean {
  if (!signal.aborted) return false;
  return error === signal.reason || isAbortError(error) || isSurvivable(error);
}

/** Whether a task tries again after the error. */
export function isSurvivable(error: unknown): boolean {
  return isRecoverable(error) || error instanceof ClaimLostError || hasKind(error, 'prefixFull');
}

/** The waits for a stop that each handler was last seen to await. */
const awaitedStops = new WeakMap<Frame, Set<symbol>>();
const awaitsStop = (frame: Frame): boolean => (awaitedStops.get(frame)?.size ?? 0) > 0;
/**
 * The handler of a wait that has just returned because the trace no longer showed it. A shared shutdown function often goes on to
 * call `stop()` again, after its drain. That wait is in no trace either, so it takes over the handler.
 */
const lostAwaiters = new WeakMap<Reporter, Frame>();

/**
 * Waits for `ended`. If one of the task's own handlers awaits this call, that would deadlock, so it waits only until every
 * remaining round's handler is awaiting a `stop()`. Handlers must run through `runHandler` or `withTimeout`. Never rejects.
 */
export function waitForStop(
  reporter: Reporter,
  ended: Promise<unknown>,
  openRounds = (): number => 1,
): Promise<void> {
  // An async stack trace ends at a promise that has several consumers, so each consumer gets a wait of its own.
  return observedPromise(ended.then(ignore, ignore), () => waitUnlessCircular(reporter, ended, openRounds));
}

function ignore(): void {}

function waitUnlessCircular(
  reporter: Reporter,
  ended: Promise<unknown>,
  openRounds: () => number,
): Promise<void> {
  const wait = Symbol();
  let awaiter = lostAwaiters.get(reporter);
  return waitChecking(ended, (isAwaitedBy) => {
    const frames = framesOf(reporter);
    if (awaiter === undefined) {
      // Thousands of handlers may each await a `stop()`, so first check those that are not yet known to await one.
      awaiter = frames.find((frame) => !awaitsStop(frame) && isAwaitedBy(frame)) ?? frames.find(isAwaitedBy);
      if (awaiter === undefined) return false;
      reporter.noticeOnce(
        'the handler awaits stop() of its own task, so stop() returns before the task has ended; call it without await',
      );
    } else if (!isAwaitedBy(awaiter)) {
      // The handler has stopped waiting, or a promise between the two now has several consumers. Any other handler may be one of
      // them, so it is not safe to wait for any.
      awaitedStops.get(awaiter)?.delete(wait);
      lostAwaiters.set(reporter, awaiter);
      // The tick follows the promise callbacks that this return sets off, and precedes any other event.
      process.nextTick(() => lostAwaiters.delete(reporter));
      return true;
    }
    awaitedStops.set(awaiter, (awaitedStops.get(awaiter) ?? new Set<symbol>()).add(wait));
    return frames.filter(awaitsStop).length >= openRounds();
  });
}

export interface Loop {
  readonly reporter: Reporter;
  /** How many rounds run at a time. Default: 1. */
  readonly concurrency?: number;
  /** `draining` aborts on any stop, and `stopping` on one that does not drain. `startNext` starts the next round before this one ends. */
  readonly round: (stopping: AbortSignal, draining: AbortSignal, startNext: () => void) => Promise<void>;
  /** Runs after the last round, with the error that ended the task or the reason for its stop. Must not reject. */
  readonly cleanUp?: ((reason: unknown) => unknown) | undefined;
}

/** Calls `round` again and again. The first permanent error stops all rounds. */
export function startTask(client: Services, options: TaskOptions, loop: Loop): DrainableTask {
  ttlOf(options);
  const { reporter } = loop;
  reporter.start();
  const { controller: stopping, unlink } = linkedController([options.signal, client.closeSignal]);
  const { controller: draining } = linkedController([stopping.signal]);
  const { signal } = draining;
  const failures: unknown[] = [];
  const run = async (): Promise<void> => {
    let hasSuccessor = false;
    const startNext = (): void => {
      hasSuccessor = true;
      openRounds++;
      start();
    };
    while (!signal.aborted && !hasSuccessor) {
      try {
        await loop.round(stopping.signal, signal, startNext);
      } catch (error) {
        // Do not report an abort, or an error after the first permanent one: concurrent rounds fail for the same reason.
        if (isCausedByAbort(error, signal) || failures.length > 0) return;
        if (signal.aborted) return reporter.failure(`${reporter.label} failed while stopping`, error);
        if (isSurvivable(error)) {
          if (error instanceof ClaimLostError) reporter.failure(reporter.label, error);
          else reporter.obstacle(error);
          await delay(pauseAfter(error), undefined, { signal }).catch(() => {});
        } else {
          failures.push(error);
          stopping.abort(error);
          reporter.report(`${reporter.label} has stopped`, error);
        }
      }
    }
  };
  let openRounds = loop.concurrency ?? 1;
  let start!: () => void;
  // `Promise.all` would put each round's index into the stack traces of its handler.
  const roundsEnded = new Promise<void>((resolve, reject) => {
    start = () => void run().then(() => --openRounds === 0 && resolve(), reject);
    for (let count = openRounds; count > 0; count--) start();
  });
  const done = roundsEnded.then(async () => {
    unlink();
    stopping.abort();
    await loop.cleanUp?.(stopping.signal.reason);
    reporter.stop();
    if (failures.length > 0) throw failures[0];
  });
  const stop = (how?: StopOptions): Promise<void> => {
    (how?.drain === true ? draining : stopping).abort();
    return waitForStop(reporter, done, () => openRounds);
  };
  return { done, stop, [Symbol.asyncDispose]: () => stop() };
}
