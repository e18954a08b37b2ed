/**
 * What locks and elections share, as etcd's client libraries agree on it: each candidate creates a key
 * `<name>/<lease in hex>` under its lease; the key created first holds; a candidate waits until no older key is left.
 */
import {
  Compare,
  CompareTarget,
  EventType,
  type KeyValue,
  PutRequest,
  RangeRequest,
  RequestOp,
  type ResponseHeader,
  SortOrder,
  SortTarget,
  TxnRequest,
  type WatchResponse,
} from '@quorate/proto';
import { prefixRange } from '../common/range.ts';
import type { CallSettings } from '../connection/caller.ts';
import { isHistoryLost } from '../connection/request-error.ts';
import type { Session } from './session.ts';

/** The session's lease ended while waiting. */
export class SessionExpiredError extends Error {
  override readonly name = 'SessionExpiredError';
  constructor() {
    super('session expired');
  }
}

/** A candidate's place in the queue. */
export interface Place {
  readonly key: Uint8Array;
  readonly createRevision: number;
  readonly header: ResponseHeader | undefined;
  /** The key that holds at the moment, if any does. */
  readonly owner: KeyValue | undefined;
  /** False if the candidate's key was there already. */
  readonly entered: boolean;
  /** What the candidate's key held if it was there already. */
  readonly value: Uint8Array;
}

/** A condition that the key was created at this revision (0: does not exist). */
export function createdAt(key: Uint8Array, revision: number): Compare {
  return Compare.create({ key, target: CompareTarget.CREATE, createRevision: revision });
}

/** Range of the oldest key of a queue. */
export function oldestOf(prefix: Uint8Array): RangeRequest {
  return RangeRequest.create({
    ...prefixRange(prefix),
    sortTarget: SortTarget.CREATE,
    sortOrder: SortOrder.ASCEND,
    limit: 1,
  });
}

/** The key that stands for the session in the queue. */
export function placeKey(session: Session, prefix: Uint8Array): Uint8Array {
  return Buffer.concat([prefix, Buffer.from(BigInt.asUintN(64, session.leaseId).toString(16))]);
}

/** Takes a place in the queue, or finds the one the session's lease already has. */
export async function enter(
  session: Session,
  prefix: Uint8Array,
  value: Uint8Array,
  settings?: CallSettings,
): Promise<Place> {
  const key = placeKey(session, prefix);
  const put = RequestOp.create({ requestPut: PutRequest.create({ key, value, lease: session.leaseId }) });
  const get = RequestOp.create({ requestRange: RangeRequest.create({ key }) });
  const owner = RequestOp.create({ requestRange: oldestOf(prefix) });
  const request = TxnRequest.create({
    compare: [createdAt(key, 0)],
    success: [put, owner],
    failure: [get, owner],
  });
  const response = await session.client.kv.txn(request, settings);
  const present = response.responses[0]?.responseRange?.kvs[0];
  return {
    key,
    createRevision: response.succeeded ? (response.header?.revision ?? 0) : (present?.createRevision ?? 0),
    header: response.header,
    owner: response.responses[1]?.responseRange?.kvs[0],
    entered: response.succeeded,
    value: present?.value ?? value,
  };
}

/**
 * Waits until fewer than `permits` keys are older than the place. Rejects when the signal fires, and with SessionExpiredError
 * when the session ends or the client is closed, or if the place itself is gone by then: it is no longer ahead of anybody.
 */
export async function waitForTurn(
  session: Session,
  prefix: Uint8Array,
  place: Place,
  signal: AbortSignal | undefined,
  permits = 1,
): Promise<ResponseHeader | undefined> {
  const { client } = session;
  for (;;) {
    signal?.throwIfAborted();
    const response = await client.kv.range(olderThan(prefix, place, permits), { signal });
    const before = response.kvs[permits - 1];
    if (before === undefined) {
      const own = await client.kv.get(place.key, { signal });
      if (own?.createRevision !== place.createRevision) throw new SessionExpiredError();
      return response.header;
    }
    // A lock waits for its predecessor alone. A permit becomes free when any older key is deleted.
    await waitForDelete(
      session,
      permits === 1 ? { key: before.key } : prefixRange(prefix),
      (response.header?.revision ?? 0) + 1,
      signal,
    );
  }
}

/** The keys that are older than the place, newest first. */
export function olderThan(prefix: Uint8Array, place: Place, limit: number): RangeRequest {
  return RangeRequest.create({
    ...prefixRange(prefix),
    sortTarget: SortTarget.CREATE,
    sortOrder: SortOrder.DESCEND,
    limit,
    maxCreateRevision: place.createRevision - 1,
  });
}

/** Waits until a key of the range is deleted at or after the revision. */
function waitForDelete(
  session: Session,
  range: { readonly key: Uint8Array; readonly rangeEnd?: Uint8Array },
  startRevision: number,
  signal: AbortSignal | undefined,
): Promise<void> {
  return new Promise((resolve, reject) => {
    const { client } = session;
    // The key may be there for long yet, and whoever closes the client ends the watch without a word.
    const ends = [session.endSignal, client.closeSignal];
    signal?.throwIfAborted();
    if (ends.some((end) => end.aborted)) throw new SessionExpiredError();
    const watch = client.watch(
      { ...range, startRevision },
      {
        requireLeader: true,
        onResponse: (response: WatchResponse) => {
          const deleted = response.events.some((event) => event.type === EventType.DELETE);
          // Where history is missing the caller looks again.
          if (deleted || isHistoryLost(watch.error)) finish(resolve);
          else if (response.canceled) finish(() => reject(watch.error as Error));
        },
      },
    );
    const aborted = (): void => finish(() => reject(signal?.reason as Error));
    const expired = (): void => finish(() => reject(new SessionExpiredError()));
    const finish = (then: () => void): void => {
      signal?.removeEventListener('abort', aborted);
      for (const end of ends) end.removeEventListener('abort', expired);
      watch.cancel();
      then();
    };
    signal?.addEventListener('abort', aborted, { once: true });
    for (const end of ends) end.addEventListener('abort', expired, { once: true });
  });
}
