// Waiting in real time, for tests.
import { setTimeout as sleep } from 'node:timers/promises';

/** Polls a condition. @throws Error if it does not hold in time */
export async function until(condition: () => boolean, timeoutMs = 5000): Promise<void> {
  const deadlineMs = performance.now() + timeoutMs;
  while (!condition()) {
    if (performance.now() > deadlineMs) throw new Error(`not true within ${timeoutMs} ms: ${condition}`);
    await sleep(2);
  }
}
