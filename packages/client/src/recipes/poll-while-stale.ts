/** Polls with reads while a recipe's watch is refused or has lost contact with its member. */
import { setTimeout as delay } from 'node:timers/promises';
import { CLAIM_CHECK_MS } from '../common/limits.ts';

/**
 * Calls `check` at intervals, one call at a time, until the watch is back or the signal aborts. A failed check is repeated.
 * @returns the watch's `onStale`
 */
export function pollWhileStale(signal: AbortSignal, check: () => unknown): (isStale: boolean) => void {
  let isWatchStale = false;
  let isPolling = false;
  const poll = async (): Promise<void> => {
    isPolling = true;
    while (isWatchStale && !signal.aborted) {
      await delay(CLAIM_CHECK_MS, undefined, { signal })
        .then(() => isWatchStale && check())
        .catch(() => {});
    }
    isPolling = false;
  };
  return (isStale) => {
    isWatchStale = isStale;
    if (isStale && !isPolling) void poll();
  };
}
