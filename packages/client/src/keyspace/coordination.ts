/** Acquires locks, leaderships and registrations. Each has its own lease, so callers in one process exclude each other. */
import { systemClock } from '@quorate/base';
import { EventType, type KeyValue } from '@quorate/proto';
import { abortable, onAbort } from '../abort.ts';
import type { EtcdClient } from '../client.ts';
import { DEFAULT_CLAIM_TTL_SECONDS, GIVING_UP_PATIENCE_MS } from '../limits.ts';
import { enter, SessionExpiredError, waitForTurn } from '../queue.ts';
import { type Bytes, bytesOf } from '../range.ts';
import { Session } from '../session.ts';
import { Claim, ClaimLostError } from './claim.ts';
import { bytesCodec } from './codec.ts';
import { type Entry, positiveInteger, revisionOf, type Scope } from './scope.ts';
import { type SyncOptions, syncPrefix } from './sync.ts';

export interface ClaimOptions {
  /** How long the claim outlives a crashed or disconnected holder. Default: 10. */
  readonly ttlSeconds?: number | undefined;
  /** Cancels the acquisition, which rejects with the signal's reason. Has no effect on a claim that is held. */
  readonly signal?: AbortSignal | undefined;
  /** Limits the acquisition, which rejects with a `TimeoutError`. Default: no limit. */
  readonly timeoutMs?: number | undefined;
}

/** The prefix of the candidates' keys, relative to the namespace. */
export function queueOf(name: Bytes): Uint8Array {
  const bytes = bytesOf('name', name);
  if (bytes.length === 0) throw new RangeError('the name of a lock or election must not be empty');
  return Buffer.concat([bytes, Buffer.from('/')]);
}

/** Joins the queue and waits to be first. A lock is an election without a value. */
export async function campaign<Input>(
  scope: Scope<unknown, Input>,
  name: Bytes,
  value: Input,
  options: ClaimOptions,
): Promise<Claim<Input>> {
  const prefix = scope.key(queueOf(name));
  const bytes = await scope.codec.encode(value, prefix);
  return acquire(scope.client, options, async (session, signal) => {
    const place = await abortable(signal, enter(session, prefix, bytes));
    if (place.owner?.createRevision !== place.createRevision)
      await waitForTurn(session, prefix, place, signal);
    return new Claim(session, scope.codec, place.key, place.createRevision);
  });
}

export async function tryLock(
  scope: Scope<unknown, never>,
  name: Bytes,
  options: ClaimOptions,
): Promise<Claim | undefined> {
  const prefix = scope.key(queueOf(name));
  return acquire(scope.client, options, async (session, signal) => {
    const { key, createRevision, owner } = await abortable(signal, enter(session, prefix, Buffer.alloc(0)));
    if (owner?.createRevision === createRevision) return new Claim(session, bytesCodec, key, createRevision);
    await session[Symbol.asyncDispose]();
    return undefined;
  });
}

export async function register<Input>(
  scope: Scope<unknown, Input>,
  relative: Bytes,
  value: Input,
  options: ClaimOptions,
): Promise<Claim<Input>> {
  const key = scope.key(relative);
  const bytes = await scope.codec.encode(value, key);
  return acquire(scope.client, options, async (session, signal) => {
    const response = await scope.client.kv.put(key, bytes, { lease: session.leaseId }, { signal });
    return new Claim(session, scope.codec, key, revisionOf(response));
  });
}

/** On failure the lease is revoked. That deletes the key, and rejects a write of it that is still in flight. */
async function acquire<Result extends Claim | undefined>(
  client: EtcdClient,
  options: ClaimOptions,
  take: (session: Session, signal: AbortSignal) => Promise<Result>,
): Promise<Result> {
  const ttlSeconds = positiveInteger('ttlSeconds', options.ttlSeconds ?? DEFAULT_CLAIM_TTL_SECONDS);
  const { timeoutMs } = options;
  const waiting = new AbortController();
  const { signal } = waiting;
  const expire = (): void =>
    waiting.abort(new DOMException(`not acquired within ${timeoutMs} ms`, 'TimeoutError'));
  const timer =
    timeoutMs === undefined
      ? undefined
      : systemClock.setTimer(positiveInteger('timeoutMs', timeoutMs), expire);
  const unsubscribe = onAbort([options.signal], (reason) => waiting.abort(reason));
  let session: Session | undefined;
  try {
    session = await Session.open(client, ttlSeconds, { signal });
    const claim = await take(session, signal);
    if (claim?.held === false) throw new SessionExpiredError();
    return claim;
  } catch (error) {
    const failure: unknown = signal.aborted ? signal.reason : error;
    if (session !== undefined) {
      // During an outage the revocation continues in the background.
      await abortable(AbortSignal.timeout(GIVING_UP_PATIENCE_MS), session[Symbol.asyncDispose]()).catch(
        () => {},
      );
    }
    throw failure;
  } finally {
    timer?.cancel();
    unsubscribe();
  }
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
    const result = await body(claim);
    throwIfLost();
    return result;
  } catch (error) {
    // Node's APIs wrap the signal's reason in an AbortError.
    if (error instanceof Error && error.name === 'AbortError') throwIfLost();
    throw error;
  } finally {
    await claim.release();
  }
}

export async function* observeLeader<T>(
  scope: Scope<T, never>,
  name: Bytes,
  options: SyncOptions,
): AsyncGenerator<Entry<T> | undefined, void> {
  const candidates = new Map<string, KeyValue>();
  let reportedRevision: number | undefined = -1;
  for await (const { isSnapshot, events } of syncPrefix(scope, queueOf(name), options)) {
    if (isSnapshot) candidates.clear();
    for (const { type, kv } of events) {
      if (kv === undefined) continue;
      if (type === EventType.DELETE) candidates.delete(scope.relative(kv.key));
      else candidates.set(scope.relative(kv.key), kv);
    }
    const [leader] = [...candidates.values()].sort((a, b) => a.createRevision - b.createRevision);
    if (leader?.modRevision === reportedRevision) continue;
    reportedRevision = leader?.modRevision;
    yield leader && (await scope.entry(leader));
  }
}
