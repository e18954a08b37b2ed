/** A loop that runs until it is stopped, and waits out outages. */

import { setTimeout as delay } from 'node:timers/promises';
import { inspect } from 'node:util';
import { callBack } from '@quorate/wire';
import { linkedController } from '../common/abort.ts';
import { REACQUIRE_PAUSE_MS } from '../common/limits.ts';
import type { Bytes } from '../common/range.ts';
import type { Services } from '../connection/services.ts';
import { isRecoverable, ttlOf } from './acquire.ts';
import { ClaimLostError } from './claim.ts';

export interface TaskOptions {
  /** How long a claim outlives a crashed or disconnected holder. Default: 10. */
  readonly ttlSeconds?: number | undefined;
  /** Stops the task, as `stop()` does. */
  readonly signal?: AbortSignal | undefined;
  /** Called with each error that the task recovers from, and with the one that ends it. */
  readonly onError?: ((error: unknown) => void) | undefined;
}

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

/** Passes an error that would otherwise go unnoticed to `onError`, or else emits a process warning. */
export function report({ onError }: TaskOptions, what: string, error: unknown): void {
  if (onError !== undefined) callBack(onError, error);
  else process.emitWarning(`${what}: ${describe(error)}`);
}

export function labelOf(method: string, name: Bytes): string {
  return `${method}(${JSON.stringify(Buffer.from(name).toString())})`;
}

/** The text of anything that can be thrown. */
export function describe(error: unknown): string {
  return error instanceof Error || typeof error === 'string' ? String(error) : inspect(error);
}

/** Whether the error only says that the work noticed the abort of its signal. */
export function isCausedByAbort(error: unknown, signal: AbortSignal): boolean {
  if (!signal.aborted) return false;
  return (
    error === signal.reason || (error instanceof Error && error.name === 'AbortError') || isPassing(error)
  );
}

function isPassing(error: unknown): boolean {
  return isRecoverable(error) || error instanceof ClaimLostError;
}

interface Loop {
  /** Names the task in warnings. */
  readonly label: string;
  /** How many rounds run at a time. Default: 1. */
  readonly concurrency?: number;
  /** `draining` aborts on any stop, and `stopping` on one that does not drain. */
  readonly round: (stopping: AbortSignal, draining: AbortSignal) => Promise<void>;
  /** Runs after the last round. Must not reject. */
  readonly cleanUp?: () => Promise<void>;
}

/** Calls `round` again and again. The first permanent error stops all rounds. */
export function startTask(client: Services, options: TaskOptions, loop: Loop): DrainableTask {
  ttlOf(options);
  const { controller: stopping, unlink } = linkedController([options.signal, client.closeSignal]);
  const { controller: draining } = linkedController([stopping.signal]);
  const { signal } = draining;
  const failures: unknown[] = [];
  const run = async (): Promise<void> => {
    while (!signal.aborted) {
      try {
        await loop.round(stopping.signal, signal);
      } catch (error) {
        if (isCausedByAbort(error, signal)) return;
        if (signal.aborted) return report(options, `${loop.label} failed while stopping`, error);
        if (isPassing(error)) {
          callBack(options.onError, error);
          await delay(REACQUIRE_PAUSE_MS, undefined, { signal }).catch(() => {});
        } else {
          failures.push(error);
          stopping.abort(error);
          report(options, `${loop.label} has stopped`, error);
        }
      }
    }
  };
  const done = Promise.all(Array.from({ length: loop.concurrency ?? 1 }, run)).then(async () => {
    unlink();
    stopping.abort();
    await loop.cleanUp?.();
    if (failures.length > 0) throw failures[0];
  });
  const stop = (how?: StopOptions): Promise<void> => {
    (how?.drain === true ? draining : stopping).abort();
    return done.catch(() => {});
  };
  return { done, stop, [Symbol.asyncDispose]: () => stop() };
}
