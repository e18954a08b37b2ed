/** Tracks the locks, permits and leaderships that a client holds, in order to warn if a holder requests the same one again. */
import { StringMap } from '@quorate/base';
import { framesOf, waitChecking } from '../common/awaiters.ts';
import { SLOW_HANDLER_MS } from '../common/limits.ts';
import { quoted } from '../common/range.ts';
import type { Services } from '../connection/services.ts';
import { Waits } from '../connection/waits.ts';
import type { Claim } from './claim.ts';

/**
 * Each client's held claims, by the prefix of their lock queue in hex. Each claim maps to its sequence number from `claimCount`.
 */
const claimsByClient = new WeakMap<Services, Map<string, Map<Claim, number>>>();
let claimCount = 0;

/** Remembers the claim until it ends. */
export function noteHeld<Held extends Claim>(client: Services, prefix: Buffer, claim: Held): Held {
  const queues = claimsByClient.get(client) ?? new StringMap<Map<Claim, number>>();
  claimsByClient.set(client, queues);
  const id = prefix.toString('hex');
  const claims = queues.get(id) ?? new Map();
  queues.set(id, claims.set(claim, claimCount++));
  void claim.ended.then(() => {
    claims.delete(claim);
    if (claims.size === 0) queues.delete(id);
  });
  return claim;
}

/**
 * Awaits an acquisition, and warns once if it is awaited by the callback of a current holder, such as that of `withLock`. A claim
 * from `lock()` or `acquire()` has no callback, so a long wait for such claims of this client is reported too. That does not
 * apply to an election, which has no `permits`, because its candidates normally wait for long.
 */
export async function warnIfNested<Held>(
  client: Services,
  prefix: Buffer,
  permits: number | undefined,
  acquisition: Promise<Held>,
): Promise<Held> {
  const claims = claimsByClient.get(client)?.get(prefix.toString('hex'));
  if (claims === undefined) return acquisition;
  const earlierCount = claimCount;
  let dueMs = 0;
  await waitChecking(acquisition, (isAwaitedBy, waitedMs) => {
    // A semaphore can have thousands of holders and of waiters, so the checks after the first one are rare.
    if (waitedMs < dueMs) return false;
    dueMs += SLOW_HANDLER_MS;
    const holders: Claim[] = [];
    for (const [claim, count] of claims)
      if (count < earlierCount && !claim.signal.aborted) holders.push(claim);
    const isNested = holders.flatMap(framesOf).some(isAwaitedBy);
    const isStuck =
      permits !== undefined &&
      waitedMs >= SLOW_HANDLER_MS &&
      holders.filter((claim) => framesOf(claim).length === 0).length >= permits;
    if (!isNested && !isStuck) return holders.length === 0;
    const name = quoted(prefix.subarray(0, -1));
    const problem = isNested
      ? `${name} is requested inside itself, and waits for its own holder`
      : `a request for ${name} has waited ${SLOW_HANDLER_MS / 1000} s for a holder that uses the same client`;
    Waits.of(client).warnOnce(`${problem}; claims are not reentrant, so pass the held one to nested code`);
    return true;
  });
  return acquisition;
}
