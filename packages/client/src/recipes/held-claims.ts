/** The locks, permits and leaderships that a client holds, for the warning about one that is requested inside itself. */
import { StringMap } from '@quorate/base';
import { hasHandler, waitChecking } from '../common/awaiters.ts';
import { SLOW_HANDLER_MS } from '../common/limits.ts';
import { quoted } from '../common/range.ts';
import type { Services } from '../connection/services.ts';
import { Waits } from '../connection/waits.ts';
import type { Claim } from './claim.ts';

/** By the prefix of their queue in hex. */
const claimsByClient = new WeakMap<Services, Map<string, Set<Claim>>>();

/** Remembers the claim until it ends. */
export function noteHeld<Held extends Claim>(client: Services, prefix: Buffer, claim: Held): Held {
  const queues = claimsByClient.get(client) ?? new StringMap<Set<Claim>>();
  claimsByClient.set(client, queues);
  const id = prefix.toString('hex');
  const claims = queues.get(id) ?? new Set();
  queues.set(id, claims.add(claim));
  void claim.ended.then(() => {
    claims.delete(claim);
    if (claims.size === 0) queues.delete(id);
  });
  return claim;
}

/**
 * Awaits an acquisition, and warns once if the body of one of its holders awaits it. A claim from `lock()` or `acquire()` has no
 * body, so a long wait for such claims of this client is reported too. An election has no `permits`: its candidates wait for long.
 */
export async function warnIfNested<Held>(
  client: Services,
  prefix: Buffer,
  permits: number | undefined,
  acquisition: Promise<Held>,
): Promise<Held> {
  const earlier = [...(claimsByClient.get(client)?.get(prefix.toString('hex')) ?? [])];
  if (earlier.length === 0) return acquisition;
  await waitChecking(acquisition, (isAwaitedBy, waitedMs) => {
    const holders = earlier.filter(({ signal }) => !signal.aborted);
    const isNested = holders.some(isAwaitedBy);
    const isStuck =
      permits !== undefined &&
      waitedMs >= SLOW_HANDLER_MS &&
      holders.filter((claim) => !hasHandler(claim)).length >= permits;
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
