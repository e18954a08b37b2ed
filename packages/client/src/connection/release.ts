/** The deadline and the retries of a request that gives up something for which other clients may be waiting. */
import { setTimeout as delay } from 'node:timers/promises';
import { GrpcCode, sleep, systemClock } from '@quorate/base';
import { setPausableTimeout } from '@quorate/wire';
import { REACQUIRE_PAUSE_MS, RELEASE_TIMEOUT_MS } from '../common/limits.ts';
import type { CallSettings } from './caller.ts';
import { hasCode } from './errors.ts';
import { isOverload } from './request-error.ts';

/** Sends an idempotent request. If a pause of this process has used up most of its time, it gets a second attempt. */
export async function sendRelease<T>(send: (settings: CallSettings) => Promise<T>): Promise<T> {
  let hadTime = false;
  const timer = setPausableTimeout(systemClock, RELEASE_TIMEOUT_MS / 2, () => {
    hadTime = true;
  });
  try {
    return await sendThroughOverload(send);
  } catch (error) {
    if (hadTime || !hasCode(error, GrpcCode.DeadlineExceeded)) throw error;
    return await sendThroughOverload(send);
  } finally {
    timer.cancel();
  }
}

/** The attempts that wait for each client's next round. */
const nextRounds = new WeakMap<object, (() => Promise<void>)[]>();

/**
 * Calls `attempt`, which must not reject, after a pause. A request keeps the process alive, so a client makes its attempts in
 * rounds. The process can then exit between two rounds, which it could not if one attempt ran during the pause of another.
 */
export function repeatRelease(client: object, attempt: () => Promise<void>): void {
  const waiting = nextRounds.get(client);
  if (waiting === undefined) void runRounds(client, [attempt]);
  else waiting.push(attempt);
}

async function runRounds(client: object, waiting: (() => Promise<void>)[]): Promise<void> {
  nextRounds.set(client, waiting);
  while (waiting.length > 0) {
    await sleep(systemClock, REACQUIRE_PAUSE_MS);
    await Promise.all(waiting.splice(0).map((attempt) => attempt()));
  }
  nextRounds.delete(client);
}

async function sendThroughOverload<T>(send: (settings: CallSettings) => Promise<T>): Promise<T> {
  const deadlineMs = performance.now() + RELEASE_TIMEOUT_MS;
  for (let timeoutMs = RELEASE_TIMEOUT_MS; ;) {
    try {
      return await send({ timeoutMs, idempotent: true });
    } catch (error) {
      timeoutMs = deadlineMs - performance.now() - REACQUIRE_PAUSE_MS;
      // Do not retry with little time left, because an attempt that timed out would make the client leave its member.
      if (!isOverload(error) || timeoutMs < REACQUIRE_PAUSE_MS) throw error;
      await delay(REACQUIRE_PAUSE_MS);
    }
  }
}
