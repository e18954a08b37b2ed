// The wait queue of a lock or election: one key per lease under the name, ordered by create revision.
//
// A lease that enqueues again keeps its position, so a client can retry after a lost connection or a timeout. The
// cleanup of its cancelled call may still be in flight, possibly on another member, and must not delete the key. So
// every enqueue writes the key, and the cleanup deletes it only if it has not been written since.
import { errors, refusedBy } from '@quorate/base';
import { PutRequest, RangeRequest, RequestOp, TxnRequest } from '@quorate/proto';
import type { UnaryCall } from '@quorate/wire';
import { hasRoomToWait, MemoryFullError } from '../../../contracts/memory.ts';
import type { QueueEntry } from './departures.ts';
import { isDelete, plainError, type Session, waiterKey, waitersPrefix } from './session.ts';

/** etcd's error text for a waiter whose key no longer exists when it reaches the head of the queue. */
const sessionExpired = 'mutex: session is expired';

const noRoomForWaiter = new MemoryFullError('another lock or election waiter');

/** A waiter that has reached the head of the queue. */
export interface Turn extends QueueEntry {
  readonly lease: bigint;
  /** The revision at which it was seen at the head. */
  readonly revision: number;
}

/**
 * The `state` of a call that was interrupted by the installation of a snapshot. The next member instance's handler continues from
 * it.
 */
export interface InterruptedWait {
  /** Kept because it may have been granted for this call, and then is not in the request. */
  readonly lease: bigint;
  /** Undefined unless the enqueue is known to have succeeded. */
  readonly entry: QueueEntry | undefined;
}

/**
 * Enqueues the lease and returns once all earlier waiters have left.
 * @throws EtcdError if the call is cancelled, the key is lost, or waiting fails. The key is then deleted, unless the
 * outcome of the enqueue is unknown (a timeout); in that case it expires with the lease.
 */
export async function takeTurn(
  session: Session,
  call: Pick<UnaryCall, 'state'>,
  request: { readonly name: Uint8Array; readonly lease: bigint },
  value: Uint8Array,
): Promise<Turn> {
  const interrupted = call.state as InterruptedWait | undefined;
  call.state = undefined;
  const lease = interrupted?.lease ?? (await session.lease(request.lease));
  const prefix = waitersPrefix(request.name);
  const key = waiterKey(prefix, lease);
  let entry = interrupted?.entry;
  // When memory is short, refuse only a call that would have to wait.
  if (
    entry === undefined &&
    !hasRoomToWait(session.waitingCalls, key.length) &&
    session.wouldWait(prefix, key)
  )
    throw refusedBy('lock-waiters', noRoomForWaiter);
  try {
    // A resumed call enqueues again if the local store is older than its key, because that store might lack the key's
    // predecessors.
    if (entry === undefined || session.revision < entry.enqueueRevision)
      entry = await enqueue(session, key, lease, value);
    const { createRevision, enqueueRevision } = entry;
    let place = session.place(prefix, key, createRevision);
    // Skip the linearizable check below only if this call has just enqueued, because only then is the local state known to be
    // current.
    const isFirst = entry !== interrupted?.entry && place.before === undefined && place.isTaken;
    // An earlier call may already have reported the lock as held, so cancelling this one must not release it.
    if (isFirst && createRevision < enqueueRevision) return { ...entry, lease, revision: place.revision };
    while (place.before !== undefined) {
      await session.waitForEvent(place.before, undefined, place.revision + 1, isDelete);
      place = session.place(prefix, key, createRevision);
    }
    const revision = isFirst ? place.revision : await confirmKey(session, key, createRevision);
    if (session.cancelled) throw errors.requestCanceled;
    return { ...entry, lease, revision };
  } catch (thrown) {
    if (session.isStopping) call.state = { lease, entry } satisfies InterruptedWait;
    else if (entry !== undefined) session.leave(entry);
    throw thrown;
  }
}

/** A function of its own, so that a waiter does not keep the txn's messages in memory. */
async function enqueue(
  session: Session,
  key: Uint8Array,
  lease: bigint,
  value: Uint8Array,
): Promise<QueueEntry> {
  const requestPut = PutRequest.create({ key, value, lease, prevKv: true });
  const txn = TxnRequest.create({ success: [RequestOp.create({ requestPut })] });
  const { revision, responses } = await session.txn(txn, { whileWanted: true });
  const before = responses[0]?.responsePut?.prevKv;
  return { key, createRevision: before?.createRevision ?? revision, enqueueRevision: revision };
}

/** @returns a revision at which the caller's key still existed */
async function confirmKey(session: Session, key: Uint8Array, createRevision: number): Promise<number> {
  // The lease may have expired meanwhile, in which case the next waiter has also seen no predecessor.
  const own = await session.read(RangeRequest.create({ key }));
  if (own.kvs[0]?.createRevision !== createRevision) throw plainError(sessionExpired);
  return own.revision;
}
