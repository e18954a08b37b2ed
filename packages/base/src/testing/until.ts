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

/** Repeats `check` until it returns a value, ignoring its errors. @throws Error with the last of them after the timeout */
export async function eventually<T>(
  what: string,
  timeoutMs: number,
  check: () => Promise<T | undefined>,
): Promise<T> {
  const deadline = performance.now() + timeoutMs;
  let reason: unknown = 'it never came true';
  for (;;) {
    try {
      const value = await check();
      if (value !== undefined) return value;
    } catch (error) {
      reason = error;
    }
    if (performance.now() > deadline) throw new Error(`${what}: ${String(reason)}`, { cause: reason });
    await sleep(20);
  }
}
