/** The deadline of a request that gives up something for which other clients may be waiting. */
import { setTimeout as delay } from 'node:timers/promises';
import { GrpcCode, systemClock } from '@quorate/base';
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

async function sendThroughOverload<T>(send: (settings: CallSettings) => Promise<T>): Promise<T> {
  const deadlineMs = performance.now() + RELEASE_TIMEOUT_MS;
  for (let timeoutMs = RELEASE_TIMEOUT_MS; ; ) {
    try {
      return await send({ timeoutMs, idempotent: true });
    } catch (error) {
      timeoutMs = deadlineMs - performance.now() - REACQUIRE_PAUSE_MS;
      // An attempt that ran out of time would make the client leave its member.
      if (!isOverload(error) || timeoutMs < REACQUIRE_PAUSE_MS) throw error;
      await delay(REACQUIRE_PAUSE_MS);
    }
  }
}
