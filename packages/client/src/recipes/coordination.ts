/** Acquires locks, leaderships and registrations. Each has its own lease, so callers in one process exclude each other. */

import { inCallerContext, StringMap } from '@quorate/base';
import { CompareTarget, EventType, type KeyValue } from '@quorate/proto';
import { callBack } from '@quorate/wire';
import { isAbortError } from '../common/abort.ts';
import { runHandler } from '../common/awaiters.ts';
import { warnOfIgnoredOptions } from '../common/ignored-options.ts';
import { OVERLOADED_START_MS, SLOW_HANDLER_MS } from '../common/limits.ts';
import { type Bytes, bytesOf } from '../common/range.ts';
import { labelOf, Reporter } from '../connection/reporter.ts';
import { isOverload, isTransient } from '../connection/request-error.ts';
import { Waits } from '../connection/waits.ts';
import { bytesCodec } from '../keyspace/codec.ts';
import { type Entry, revisionOf, type Scope } from '../keyspace/scope.ts';
import { SYNC_OPTIONS, type SyncOptions, syncPrefix } from '../keyspace/sync.ts';
import {
  acquireOnce,
  type ClaimOptions,
  isRecoverable,
  type OnObstacle,
  persevere,
  takeWith,
  ttlOf,
  withinLimit,
} from './acquire.ts';
import { Claim, ClaimLostError } from './claim.ts';
import { noteHeld, warnIfNested } from './held-claims.ts';
import { enter, olderThan, type Place, reportLeaseless, waitForTurn } from './lock-queue.ts';
import { askForPermit, waitForPermit } from './permit-queue.ts';
import type { Boxed } from './registered-value.ts';
import { Session } from './session.ts';

/** The prefix of the candidates' keys, relative to the namespace. */
export function queueOf(name: Bytes): Uint8Array {
  const bytes = bytesOf('name', name);
  if (bytes.length === 0) throw new RangeError('the name of a lock, election or queue must not be empty');
  return Buffer.concat([bytes, Buffer.from('/')]);
}

/**
 * Joins the queue and waits to be among the first `permits`. A lock is an election without a value. Once the first lease is
 * granted, it waits out outages. It keeps its position while the lease lasts, and then rejoins at the end of the queue with a new
 * lease.
 */
export async function campaign<Input>(
  scope: Scope<unknown, Input>,
  name: Bytes,
  value: Input,
  options: ClaimOptions,
  { permits, onObstacle }: { readonly permits?: number; readonly onObstacle?: OnObstacle } = {},
): Promise<Claim<Input>> {
  const { client, codec } = scope;
  const prefix = scope.key(queueOf(name));
  const bytes = await codec.encode(value, prefix);
  let previous: Session | undefined;
  const startByMs = performance.now() + OVERLOADED_START_MS;
  const mayQueueAgain = (error: unknown): boolean =>
    previous === undefined ? isOverload(error) && performance.now() < startByMs : isRecoverable(error);
  const report: OnObstacle = (error) => {
    if (onObstacle !== undefined) onObstacle(error);
    else if (isOverload(error)) Waits.of(client).warnOfRefusal(prefix, error);
  };
  const wait = async (session: Session, signal: AbortSignal): Promise<Claim<Input>> => {
    const place = await (permits !== undefined && permits > 1
      ? waitForPermit(
          session,
          prefix,
          permits,
          await askForPermit(session, prefix, permits, signal),
          signal,
          onObstacle,
        )
      : waitForLock(session, prefix, bytes, signal, onObstacle));
    return noteHeld(client, prefix, new Claim(session, codec, place.key, place.createRevision, onObstacle));
  };
  const queueUp = async (signal: AbortSignal): Promise<Claim<Input>> => {
    const session = await Session.open(client, ttlOf(options), { signal });
    // Revoke the previous lease: a new leader extends every lease, so its key may still be ahead in the queue.
    void previous?.[Symbol.asyncDispose]();
    previous = session;
    return takeWith(session, signal, (untilLost) =>
      persevere(client, untilLost, () => wait(session, untilLost), isTransient, report),
    );
  };
  const acquisition = withinLimit(options, (signal) =>
    persevere(client, signal, () => queueUp(signal), mayQueueAgain, report),
  );
  return warnIfNested(client, prefix, permits, acquisition);
}

async function waitForLock(
  session: Session,
  prefix: Uint8Array,
  value: Uint8Array,
  signal: AbortSignal,
  onObstacle: OnObstacle | undefined,
): Promise<Place> {
  const place = await enter(session, prefix, value, { signal, idempotent: true });
  if (place.owner?.createRevision !== place.createRevision)
    await waitForTurn(session, prefix, place, signal, onObstacle);
  return place;
}

export async function tryLock(
  scope: Scope<unknown, never>,
  name: Bytes,
  options: ClaimOptions,
  permits = 1,
): Promise<Claim | undefined> {
  const { client } = scope;
  const prefix = scope.key(queueOf(name));
  return acquireOnce(client, options, async (session, signal) => {
    const place = await enter(session, prefix, Buffer.alloc(0), { signal, idempotent: true });
    const isFree =
      place.owner?.createRevision === place.createRevision ||
      (permits > 1 &&
        (await client.kv.range(olderThan(prefix, place, permits), { signal })).kvs.length < permits);
    if (!isFree) reportLeaseless(session, [place.owner]);
    return isFree
      ? noteHeld(client, prefix, new Claim(session, bytesCodec, place.key, place.createRevision))
      : undefined;
  });
}

interface RegisterHooks<Input> {
  readonly onObstacle?: OnObstacle;
  /** Returns a value that has replaced the given one during the wait for a lease, which can last as long as an outage. */
  readonly newer?: () => Boxed<Input> | undefined;
}

export async function register<Input>(
  scope: Scope<unknown, Input>,
  relative: Bytes,
  input: Input,
  options: ClaimOptions,
  { onObstacle, newer }: RegisterHooks<Input> = {},
): Promise<Claim<Input>> {
  const key = scope.key(relative);
  const encoded = await scope.codec.encode(input, key);
  return acquireOnce(scope.client, options, async (session, signal) => {
    const given = newer?.();
    const value = given === undefined ? encoded : await scope.codec.encode(given.value, key);
    const lease = session.leaseId;
    // The condition keeps a delayed duplicate from undoing an update of the value.
    const response = await scope.client.kv.txn(
      {
        compare: [{ key, target: CompareTarget.LEASE, lease }],
        failure: [{ requestPut: { key, value, lease } }],
      },
      { signal, idempotent: true },
    );
    return new Claim(session, scope.codec, key, revisionOf(response), onObstacle);
  });
}

/** Registers only if the key still has `modRevision`, which is 0 for an absent key. */
export async function registerIfUnchanged<Input>(
  scope: Scope<unknown, Input>,
  key: Uint8Array,
  input: Input,
  modRevision: number,
  options: ClaimOptions,
  { onObstacle, newer }: RegisterHooks<Input> = {},
): Promise<Claim<Input> | undefined> {
  const encoded = await scope.codec.encode(input, key);
  return acquireOnce(scope.client, options, async (session, signal) => {
    const given = newer?.();
    const value = given === undefined ? encoded : await scope.codec.encode(given.value, key);
    const lease = session.leaseId;
    const response = await scope.client.kv.txn(
      {
        compare: [{ key, target: CompareTarget.MOD, modRevision }],
        success: [{ requestPut: { key, value, lease } }],
        failure: [{ requestRange: { key } }],
      },
      { signal, idempotent: true },
    );
    // A retry finds the key that its first attempt wrote.
    const isHeld = response.succeeded || response.responses[0]?.responseRange?.kvs[0]?.lease === lease;
    return isHeld ? new Claim(session, scope.codec, key, revisionOf(response), onObstacle) : undefined;
  });
}

/** Runs `body`, then releases the claim. Throws ClaimLostError if the claim was lost before `body` finished. */
export async function holding<Held extends Claim, Result>(
  claim: Held,
  body: (claim: Held) => Result | Promise<Result>,
): Promise<Result> {
  const throwIfLost = (): void => {
    if (!claim.held && claim.signal.reason instanceof ClaimLostError) throw claim.signal.reason;
  };
  try {
    const result = await runHandler(claim, () => body(claim));
    throwIfLost();
    return result;
  } catch (error) {
    if (isAbortError(error)) throwIfLost();
    throw error;
  } finally {
    await claim.release();
  }
}

/** A generator runs in the async context of its consumer, so the callbacks are bound first. */
export function observeLeader<T>(
  scope: Scope<T, never>,
  name: Bytes,
  options: SyncOptions,
): AsyncGenerator<Entry<T> | undefined, void> {
  const { onStale, onError, signal, timeoutMs, pageSize } = options;
  warnOfIgnoredOptions('watchLeader()', options, SYNC_OPTIONS);
  return leaders(scope, name, {
    signal,
    timeoutMs,
    pageSize,
    onStale: onStale && inCallerContext(onStale),
    onError: onError && inCallerContext(onError),
  });
}

async function* leaders<T>(
  scope: Scope<T, never>,
  name: Bytes,
  options: SyncOptions,
): AsyncGenerator<Entry<T> | undefined, void> {
  const candidates = new StringMap<KeyValue>();
  let reportedRevision: number | undefined = -1;
  const prefix = queueOf(name);
  const reporter = new Reporter(scope.client, labelOf('watchLeader', name), options.onError);
  try {
    for await (const { isSnapshot, events } of syncPrefix(scope, prefix, options, reporter)) {
      if (isSnapshot) candidates.clear();
      for (const { type, kv } of events) {
        if (kv === undefined) continue;
        if (type === EventType.DELETE) candidates.delete(scope.relative(kv.key));
        else candidates.set(scope.relative(kv.key), kv);
      }
      const [leader] = [...candidates.values()].sort((a, b) => a.createRevision - b.createRevision);
      if (leader?.modRevision === reportedRevision) continue;
      reportedRevision = leader?.modRevision;
      const returned = reporter.expect('the body of the loop', SLOW_HANDLER_MS);
      yield leader && (await scope.entry(leader));
      returned();
    }
  } catch (error) {
    callBack(options.onError, error);
    throw error;
  }
}
