/**
 * A client's place in the line of idle clients that wait for a job. Only the first QUEUE_WATCHERS of them watch the work queue,
 * so a job costs the same however many wait. The first takes the job, and the others stand by in case it has crashed or frozen.
 * The newest client stands by too, because after a deployment all those before it may be gone.
 */

import { setTimeout as delay } from 'node:timers/promises';
import { EventType } from '@quorate/proto';
import { onAbort } from '../../common/abort.ts';
import { CLOCK_CHECK_MS, QUEUE_STANDBY_MS, QUEUE_WATCHERS } from '../../common/limits.ts';
import { Background } from '../../connection/background.ts';
import { isHistoryLost, isTransient } from '../../connection/request-error.ts';
import { advance } from '../../connection/watch-position.ts';
import { bytesCodec } from '../../keyspace/codec.ts';
import { revisionOf } from '../../keyspace/scope.ts';
import { follow } from '../../keyspace/watcher.ts';
import { acquireOnce, type OnObstacle, persevere } from '../acquire.ts';
import { Claim } from '../claim.ts';
import { askForPermit, waitForPermit } from '../permit-queue.ts';
import { pollWhileStale } from '../poll-while-stale.ts';
import { parseKey, type QueueScope } from './layout.ts';
import type { Survey } from './survey.ts';

export class IdlePlace {
  readonly #scope: QueueScope;
  readonly #claim: Claim;
  readonly #onObstacle: OnObstacle;
  /** When this client first saw the current run of unclaimed jobs. */
  #backlogSinceMs: number | undefined;
  #isWatching = false;
  #hasPermit = false;
  #isNewest = false;
  /** The latest revisions at which a job may have become free, and at which an idle client left. */
  #jobRevision = 0;
  #leaveRevision = 0;
  /** Whether the queue must be read again although no event has arrived. It is set at intervals while the watch is stale. */
  #isSurveyDue = false;
  #failure: { readonly error: unknown } | undefined;
  #wake = (): void => {};

  private constructor(scope: QueueScope, claim: Claim, onObstacle: OnObstacle) {
    this.#scope = scope;
    this.#claim = claim;
    this.#onObstacle = onObstacle;
  }

  /** Joins the idle clients. */
  static take(
    scope: QueueScope,
    ttlSeconds: number,
    signal: AbortSignal,
    onObstacle: OnObstacle,
  ): Promise<IdlePlace> {
    const { client } = scope;
    const prefix = scope.key('idle/');
    return acquireOnce(client, { ttlSeconds, signal }, async (session, untilLost) => {
      const { revokedOnClose } = Background.of(client);
      revokedOnClose.add(session.leaseId);
      const entry = await askForPermit(session, prefix, QUEUE_WATCHERS, untilLost).catch((error: unknown) => {
        revokedOnClose.delete(session.leaseId);
        throw error;
      });
      const claim = new Claim(session, bytesCodec, entry.key, entry.createRevision, onObstacle);
      void claim.ended.then(() => claim.release()).then(() => revokedOnClose.delete(claim.lease));
      const place = new IdlePlace(scope, claim, onObstacle);
      const wait = (): Promise<unknown> =>
        waitForPermit(session, prefix, QUEUE_WATCHERS, entry, claim.signal, onObstacle);
      void place.#awaitPermit(persevere(client, claim.signal, wait, isTransient, onObstacle));
      // If this fails, the client still gets its turn with a permit.
      place.#standByIfNewest().catch(() => {});
      return place;
    });
  }

  async #awaitPermit(permit: Promise<unknown>): Promise<void> {
    try {
      await permit;
      this.#hasPermit = true;
      this.#wake();
    } catch (error) {
      if (this.held) this.#failure = { error };
      void this.release();
    }
  }

  /** Waits first, so that clients that start together do not all watch each other arrive. */
  async #standByIfNewest(): Promise<void> {
    const { signal, token } = this.#claim;
    await delay(QUEUE_STANDBY_MS, undefined, { signal });
    if (this.#hasPermit) return;
    const newer = { ...this.#scope.range('idle/'), minCreateRevision: token + 1, keysOnly: true, limit: 1 };
    const response = await this.#scope.client.kv.range(newer, { signal });
    if (this.#hasPermit || response.kvs.length > 0) return;
    this.#isNewest = true;
    void this.#watch(revisionOf(response));
    this.#wake();
  }

  get #mayWatch(): boolean {
    return this.#hasPermit || this.#isNewest;
  }

  /** Waits until this client is one of those that look at the queue. False if it has lost its place. */
  async waitToWatch(signal: AbortSignal): Promise<boolean> {
    await this.#wait(signal, () => (this.#mayWatch ? 0 : Number.POSITIVE_INFINITY));
    return this.held;
  }

  get held(): boolean {
    return this.#claim.held;
  }

  release(): Promise<void> {
    return this.#claim.release();
  }

  /** True if this client should claim the survey's jobs. Otherwise waits until a new survey is worthwhile. */
  async mayClaim(
    { revision, candidates, nextDueMs, firstIdle }: Survey,
    signal: AbortSignal,
  ): Promise<boolean> {
    if (!this.#mayWatch) return false;
    if (!this.#isWatching) void this.#watch(revision);
    if (candidates.length === 0) {
      this.#backlogSinceMs = undefined;
      this.#isSurveyDue = false;
      await this.#wait(signal, () =>
        this.#jobRevision > revision || this.#isSurveyDue || !this.#isWatching ? 0 : nextDueMs - Date.now(),
      );
      return false;
    }
    if (firstIdle === undefined || Buffer.compare(firstIdle, this.#claim.key) === 0) return true;
    this.#backlogSinceMs ??= performance.now();
    const untilMs = this.#backlogSinceMs + QUEUE_STANDBY_MS;
    if (performance.now() >= untilMs) return true;
    await this.#wait(signal, () => (this.#leaveRevision > revision ? 0 : untilMs - performance.now()));
    return false;
  }

  /**
   * Watches the work queue while this client is entitled to. If events are missing, it releases its place, so that the client
   * starts again.
   */
  async #watch(revision: number): Promise<void> {
    this.#isWatching = true;
    const scope = this.#scope;
    const after = advance(undefined, { clusterId: 0n, revision });
    const options = {
      startRevision: revision + 1,
      after,
      signal: this.#claim.signal,
      onObstacle: this.#onObstacle,
      onStale: pollWhileStale(this.#claim.signal, () => {
        this.#isSurveyDue = true;
        this.#wake();
      }),
    };
    let removedId: string | undefined;
    try {
      for await (const { events } of follow(scope.client, scope.range(''), options)) {
        for (const { type, kv } of events) {
          if (kv === undefined) continue;
          const { folder, id } = parseKey(scope, kv.key);
          if (type === EventType.PUT) {
            if (folder === 'jobs' || folder === 'delayed') this.#jobRevision = kv.modRevision;
            if (folder === 'idle' && kv.createRevision > this.#claim.token) this.#isNewest = false;
            if (id === removedId) removedId = undefined;
          } else if (folder === 'idle') this.#leaveRevision = kv.modRevision;
          else if (folder === 'jobs') removedId = id;
          // The end of a claim frees no job if that job was just acknowledged.
          else if (folder === 'claims' && id !== removedId) this.#jobRevision = kv.modRevision;
        }
        this.#wake();
        if (this.#mayWatch) continue;
        this.#isWatching = false;
        this.#backlogSinceMs = undefined;
        return;
      }
    } catch (error) {
      if (!isHistoryLost(error)) this.#failure = { error };
      void this.release();
    }
  }

  /** Returns when no time remains, the signal aborts or the place is lost. Throws the error that ended the watch. */
  async #wait(signal: AbortSignal, remainingMs: () => number): Promise<void> {
    const unsubscribe = onAbort([signal, this.#claim.signal], () => this.#wake());
    while (!signal.aborted && this.held && remainingMs() > 0) {
      let timer: NodeJS.Timeout | undefined;
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
        timer = setTimeout(resolve, Math.min(remainingMs(), CLOCK_CHECK_MS));
      });
      clearTimeout(timer);
    }
    unsubscribe();
    if (this.#failure !== undefined) throw this.#failure.error;
  }
}
