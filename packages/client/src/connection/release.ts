/** The deadline of a request that gives up something for which other clients may be waiting. */
import { GrpcCode, systemClock } from '@quorate/base';
import { setPausableTimeout } from '@quorate/wire';
import { RELEASE_TIMEOUT_MS } from '../common/limits.ts';
import type { CallSettings } from './caller.ts';
import { hasCode } from './errors.ts';

/** Sends an idempotent request. If a pause of this process has used up most of its time, it gets a second attempt. */
export async function sendRelease<T>(send: (settings: CallSettings) => Promise<T>): Promise<T> {
  const settings = { timeoutMs: RELEASE_TIMEOUT_MS, idempotent: true };
  let hadTime = false;
  const timer = setPausableTimeout(systemClock, RELEASE_TIMEOUT_MS / 2, () => {
    hadTime = true;
  });
  try {
    return await send(settings);
  } catch (error) {
    if (hadTime || !hasCode(error, GrpcCode.DeadlineExceeded)) throw error;
    return await send(settings);
  } finally {
    timer.cancel();
  }
}
