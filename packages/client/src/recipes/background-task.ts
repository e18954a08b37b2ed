/** A loop that runs until it is stopped, and waits out outages. */
import { setTimeout as delay } from 'node:timers/promises';
import { callBack } from '@quorate/wire';
import { linkedController } from '../common/abort.ts';
import { REACQUIRE_PAUSE_MS } from '../common/limits.ts';
import type { Services } from '../connection/services.ts';
import { isRecoverable, ttlOf } from './acquire.ts';
import { ClaimLostError } from './claim.ts';

export interface TaskOptions {
  /** How long a claim outlives a crashed or disconnected holder. Default: 10. */
  readonly ttlSeconds?: number | undefined;
  /** Stops the task, as `stop()` does. */
  readonly signal?: AbortSignal | undefined;
  /** Called with each error that the task recovers from. */
  readonly onError?: ((error: unknown) => void) | undefined;
}

export interface BackgroundTask extends AsyncDisposable {
  /** Resolves after a stop, or when the client closes. Rejects after a permanent failure, such as a missing permission. */
  readonly done: Promise<void>;
  /** Aborts the work in progress, waits for it and releases its claim. Never rejects. */
  stop(): Promise<void>;
}

/** Calls `round` again and again, one at a time. */
export function startTask(
  client: Services,
  options: TaskOptions,
  round: (stopping: AbortSignal) => Promise<void>,
): BackgroundTask {
  ttlOf(options);
  const { controller, unlink } = linkedController([options.signal, client.closeSignal]);
  const { signal } = controller;
  const run = async (): Promise<void> => {
    while (!signal.aborted) {
      try {
        await round(signal);
      } catch (error) {
        if (signal.aborted) return;
        if (!isRecoverable(error) && !(error instanceof ClaimLostError)) throw error;
        callBack(options.onError, error);
        await delay(REACQUIRE_PAUSE_MS, undefined, { signal }).catch(() => {});
      }
    }
  };
  const done = run().finally(() => {
    unlink();
    controller.abort();
  });
  const stop = (): Promise<void> => {
    controller.abort();
    return done.catch(() => {});
  };
  return { done, stop, [Symbol.asyncDispose]: stop };
}
