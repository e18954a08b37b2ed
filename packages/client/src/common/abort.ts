/** Helpers for AbortSignal that leave no listeners on long-lived signals. */

import { addAbortListener, isError, removeAbortListener } from '@quorate/base';
import { CLEANUP_WAIT_MS } from './limits.ts';
import { sharedController } from './shared-controller.ts';

/** Calls the listener when a signal aborts, at once if one already has. Returns a function that unsubscribes. */
export function onAbort(
  signals: readonly (AbortSignal | undefined)[],
  listener: (reason: unknown) => void,
): () => void {
  const unsubscribe = (): void => {
    for (const signal of signals) removeAbortListener(signal, check);
  };
  const check = (): void => {
    const aborted = signals.find((signal) => signal?.aborted);
    if (aborted === undefined) return;
    unsubscribe();
    listener(aborted.reason);
  };
  for (const signal of signals) addAbortListener(signal, check);
  check();
  return unsubscribe;
}

/** Settles like the promise, or rejects with the signal's reason if that aborts first. */
export function abortable<T>(signal: AbortSignal | undefined, promise: Promise<T>): Promise<T> {
  if (signal === undefined) return promise;
  return new Promise((resolve, reject) => {
    const unsubscribe = onAbort([signal], reject);
    promise.then(resolve, reject).finally(unsubscribe);
  });
}

/** A controller that also aborts with any of the signals, until `unlink` is called. */
export function linkedController(signals: readonly (AbortSignal | undefined)[]): {
  readonly controller: AbortController;
  readonly unlink: () => void;
} {
  const controller = sharedController();
  return { controller, unlink: onAbort(signals, (reason) => controller.abort(reason)) };
}

/** Resolves when the signal aborts. */
export function aborted(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => onAbort([signal], () => resolve()));
}

/** Node.js rejects with such an error when a signal aborts, whatever the signal's reason. */
export function isAbortError(error: unknown): boolean {
  return isError(error) && error.name === 'AbortError';
}

/** Waits for a cleanup that never rejects. During an outage it continues in the background. */
export function waitBriefly(cleanup: Promise<unknown>): Promise<void> {
  return new Promise((resolve) => {
    const timer = setTimeout(resolve, CLEANUP_WAIT_MS);
    void cleanup.then(() => {
      clearTimeout(timer);
      resolve();
    });
  });
}
