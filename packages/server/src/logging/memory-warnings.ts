// Warns when a limit on memory has refused something. The member stays ready meanwhile, so otherwise only its clients would know.
import { type Clock, type MemoryLimit, memoryRefusals, Throttle, type Timer } from '@quorate/base';
import type { Logger } from '../contracts/logger.ts';

const POLL_MS = 1000;
/** The minimum interval between warnings about one limit. The next warning counts the refusals in between. */
const WARNING_INTERVAL_MS = 60_000;

const MORE_HEAP = 'raise --max-old-space-size in NODE_OPTIONS';

const EFFECTS: Readonly<Record<MemoryLimit, string>> = {
  watches: `refused watches; look for a client that leaks them, or ${MORE_HEAP}`,
  'lock-waiters': `refused lock or election waiters; look for a client that leaks them, or ${MORE_HEAP}`,
  'keep-alive-streams': `refused keep-alive streams; look for a client that leaks them, or ${MORE_HEAP}`,
  leases: 'refused leases; revoke some, use shorter TTLs, or add memory',
  auth: `refused users, roles or permissions; delete some, or add memory and ${MORE_HEAP}`,
  'request-buffer':
    'dropped partly received requests; look for a client that sends many large requests slowly',
  'waiting-requests': 'refused requests because too many are waiting; "etcdctl top" shows who sends them',
  'response-size': 'refused responses that are too large; paginate the requests, or add memory',
  'response-buffer':
    'refused or dropped responses; look for a client that reads large ones slowly, or add memory',
  'v2-store': 'refused v2 writes; delete v2 keys, use smaller values, or add memory (see --quota-v2-bytes)',
  'v2-transfers': 'refused or disconnected large v2 requests; look for a slow client, or add memory',
  'v2-events': 'dropped v2 events that watchers still needed; look for a slow client, or add memory',
};

/** @returns a function that stops the warnings, and logs any refusals that have not been logged yet */
export function warnAboutMemoryLimits(clock: Clock, logger: Pick<Logger, 'warn'>): () => void {
  const logged = memoryRefusals();
  const throttles = new Map<MemoryLimit, Throttle>();
  const warn = (nowMs: number): void => {
    for (const [limit, total] of memoryRefusals()) {
      const count = total - (logged.get(limit) ?? 0);
      if (count === 0) continue;
      const throttle = throttles.get(limit) ?? new Throttle(WARNING_INTERVAL_MS);
      if (!throttle.allows(nowMs)) continue;
      logger.warn(`a memory limit has ${EFFECTS[limit]}`, { limit, count });
      logged.set(limit, total);
      throttles.set(limit, throttle);
    }
  };
  const poll = (): void => {
    warn(clock.nowMs());
    timer = clock.setTimer(POLL_MS, poll);
  };
  let timer: Timer = clock.setTimer(POLL_MS, poll);
  return () => {
    timer.cancel();
    warn(Number.POSITIVE_INFINITY);
  };
}
