import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';

export const TIMEOUT_MS = 30_000;

/** Waits until `missing` names nothing, and fails with what it names if that takes too long. */
export async function awaitArrival(missing: () => string | false | undefined): Promise<void> {
  const deadlineMs = performance.now() + TIMEOUT_MS;
  for (let what = missing(); what; what = missing()) {
    assert.ok(performance.now() < deadlineMs, `${what} did not arrive`);
    await sleep(1);
  }
}
