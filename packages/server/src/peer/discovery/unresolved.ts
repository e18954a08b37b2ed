// Waits for host names that do not resolve yet. A container's name often appears in DNS only after it has started.
import { type Clock, sleep } from '@quorate/base';
import type { Logger } from '../../contracts/logger.ts';
import { RESOLVE_RETRY_MS, RESOLVE_TIMEOUT_MS } from './limits.ts';

export interface Retrying {
  readonly clock: Clock;
  readonly logger: Logger;
}

/** @returns the result of the first attempt in which all names resolved, or of the last one */
export async function retryWhileUnresolved<T>(
  { clock, logger }: Retrying,
  attempt: () => Promise<{ readonly result: T; readonly unresolved: readonly string[] }>,
): Promise<T> {
  const deadlineMs = clock.nowMs() + RESOLVE_TIMEOUT_MS;
  for (let logged = ''; ;) {
    const { result, unresolved } = await attempt();
    if (unresolved.length === 0) return result;
    if (clock.nowMs() >= deadlineMs) {
      logger.warn('failed to resolve host names; giving up', { hosts: unresolved });
      return result;
    }
    if (String(unresolved) !== logged)
      logger.warn('failed to resolve host names; retrying', { hosts: unresolved });
    logged = String(unresolved);
    await sleep(clock, RESOLVE_RETRY_MS);
  }
}
