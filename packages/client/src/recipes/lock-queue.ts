/**
 * The queue that locks and elections share, compatible with etcd's client libraries. Each candidate creates a key
 * `<name>/<lease in hex>` under its lease. The oldest key holds the lock or the leadership, and a candidate waits until no older
 * key is left.
 */
import { addAbortListener, removeAbortListener } from '@quorate/base';
import {
  Compare,
  CompareTarget,
  type Event,
  EventType,
  type KeyValue,
  PutRequest,
  RangeRequest,
  type RangeResponse,
  RequestOp,
  type ResponseHeader,
  SortOrder,
  SortTarget,
  TxnRequest,
  type WatchResponse,
} from '@quorate/proto';
import { prefixRange, quoted } from '../common/range.ts';
import type { CallSettings } from '../connection/caller.ts';
import { isHistoryLost } from '../connection/request-error.ts';
import { type OnObstacle, RetryingWatch } from '../connection/retrying-watch.ts';
import { Waits } from '../connection/waits.ts';
import { pollWhileStale } from './poll-while-stale.ts';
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
  /** The key that currently holds the lock or leadership, if any. */
  readonly owner: KeyValue | undefined;
  /** The number of keys in the queue, including this one. */
  readonly length: number;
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

/** The key that represents the session in the queue. */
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
    length: response.responses[1]?.responseRange?.count ?? 0,
    entered: response.succeeded,
    value: present?.value ?? value,
  };
}

/**
 * Waits until no key is older than the place. Rejects when the signal aborts. Rejects with SessionExpiredError when the session
 * ends or the client is closed, or if the place's own key is gone by then, because it no longer blocks other candidates.
 */
export async function waitForTurn(
  session: Session,
  prefix: Uint8Array,
  place: Place,
  signal: AbortSignal | undefined,
  onObstacle?: OnObstacle,
): Promise<ResponseHeader | undefined> {
  const { client } = session;
  let hasReported = reportLeaseless(session, [place.owner], onObstacle);
  for (;;) {
    signal?.throwIfAborted();
    const response = await client.kv.range(olderThan(prefix, place, 1), { signal });
    const before = response.kvs[0];
    if (before === undefined) {
      const own = await client.kv.get(place.key, { signal });
      if (own?.createRevision !== place.createRevision) throw new SessionExpiredError();
      return response.header;
    }
    if (!hasReported) hasReported = reportLeaseless(session, [before], onObstacle);
    await waitInSession(session, { key: before.key }, response, signal, isDeletion, onObstacle);
  }
}

/** A key without a lease is data under the queue's name, and never leaves by itself. Returns whether one is ahead. */
export function reportLeaseless(
  { client }: Session,
  ahead: readonly (KeyValue | undefined)[],
  onObstacle?: OnObstacle,
): boolean {
  const blocker = ahead.find((kv) => kv?.lease === 0n);
  if (blocker === undefined) return false;
  const blocks = (what: string): string =>
    `the key ${quoted(blocker.key)} has no lease and blocks ${what}; delete it or use another name`;
  if (onObstacle !== undefined) onObstacle(new Error(blocks('the election')));
  else Waits.of(client).warnOnce(blocks('a lock, permit or election'));
  return true;
}

export function isDeletion({ type }: Event): boolean {
  return type === EventType.DELETE;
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

/**
 * Waits for a matching event on the queue or on one of its keys. `seen` is the response to the last read of the queue. While the
 * watch is down, it polls and returns once any key of that read has changed, because other waiters are queued behind this one.
 * Rejects like `waitForTurn`.
 */
export function waitInSession(
  session: Session,
  range: { readonly key: Uint8Array; readonly rangeEnd?: Uint8Array },
  seen: Pick<RangeResponse, 'header' | 'count'>,
  signal: AbortSignal | undefined,
  matches: (event: Event) => boolean,
  onObstacle?: OnObstacle,
): Promise<void> {
  return new Promise((resolve, reject) => {
    const { client } = session;
    // Stop if either signal aborts: the awaited key may remain for a long time, and closing the client ends the watch without a
    // notification.
    const ends = [session.endSignal, client.closeSignal];
    signal?.throwIfAborted();
    if (ends.some((end) => end.aborted)) throw new SessionExpiredError();
    const revision = seen.header?.revision ?? 0;
    const finished = new AbortController();
    const check = async (): Promise<void> => {
      const unchanged = { ...range, keysOnly: true, maxModRevision: revision };
      const { kvs } = await client.kv.range(unchanged, { signal: finished.signal });
      if (kvs.length < (range.rangeEnd === undefined ? 1 : seen.count)) finish(resolve);
    };
    const watch = new RetryingWatch(
      client,
      { ...range, startRevision: revision + 1 },
      {
        onObstacle,
        onStale: pollWhileStale(finished.signal, check),
        onResponse: (response: WatchResponse) => {
          // If the history is lost, the caller reads the queue again.
          if (response.events.some(matches) || isHistoryLost(watch.error)) finish(resolve);
          else if (response.canceled) finish(() => reject(watch.error as Error));
        },
      },
    );
    const aborted = (): void => finish(() => reject(signal?.reason as Error));
    const expired = (): void => finish(() => reject(new SessionExpiredError()));
    const finish = (then: () => void): void => {
      removeAbortListener(signal, aborted);
      for (const end of ends) removeAbortListener(end, expired);
      finished.abort();
      watch.cancel();
      then();
    };
    addAbortListener(signal, aborted);
    for (const end of ends) addAbortListener(end, expired);
  });
}
