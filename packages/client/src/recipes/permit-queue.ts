/**
 * The wait for a semaphore's permit: the oldest `permits` keys of a lock queue hold one each.
 *
 * Any deletion may free a permit, but only for the first waiter, so only that one watches the whole queue. Each of the others
 * watches its predecessor, which rewrites its key when it gets a permit. A waiter promises this rewrite by storing `permits=N` in
 * its key. If the predecessor's key lacks that value, as with a 0.3 client, the waiter watches the whole queue too.
 */
import { prefixRange } from '../common/range.ts';
import type { OnObstacle } from './acquire.ts';
import {
  createdAt,
  enter,
  isDeletion,
  olderThan,
  type Place,
  reportLeaseless,
  SessionExpiredError,
  waitInSession,
} from './lock-queue.ts';
import type { Session } from './session.ts';

/**
 * The value includes the number of permits, because a caller with another number gets its permit at another time, and cannot rely
 * on the rewrite.
 */
function promiseOf(permits: number): Buffer {
  return Buffer.from(`permits=${permits}`);
}

export function askForPermit(
  session: Session,
  prefix: Uint8Array,
  permits: number,
  signal: AbortSignal,
): Promise<Place> {
  return enter(session, prefix, promiseOf(permits), { signal, idempotent: true });
}

/** May be called again with the same session after a transient error. */
export async function waitForPermit(
  session: Session,
  prefix: Uint8Array,
  permits: number,
  place: Place,
  signal: AbortSignal,
  onObstacle?: OnObstacle,
): Promise<Place> {
  const { kv } = session.client;
  const promise = promiseOf(permits);
  if (place.entered && place.length <= permits) return place;
  let hasReported = false;
  for (;;) {
    const response = await kv.range(olderThan(prefix, place, permits + 1), { signal });
    const { kvs: older } = response;
    const [predecessor] = older;
    if (predecessor === undefined || older.length < permits) break;
    if (!hasReported) hasReported = reportLeaseless(session, [place.owner, ...older]);
    if (older.length > permits && promise.equals(predecessor.value))
      await waitInSession(session, { key: predecessor.key }, response, signal, () => true, onObstacle);
    else await waitInSession(session, prefixRange(prefix), response, signal, isDeletion, onObstacle);
  }
  const { key, createRevision } = place;
  const { succeeded } = await kv.txn(
    { compare: [createdAt(key, createRevision)], success: [{ requestPut: { key, lease: session.leaseId } }] },
    { signal, idempotent: true },
  );
  if (!succeeded) throw new SessionExpiredError();
  return place;
}
