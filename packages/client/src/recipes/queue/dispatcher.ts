/**
 * Finds jobs for a client's "takers" on one queue: its waiting `take` calls and consumers. It first tries to claim the available
 * jobs. If a taker is left without one, the client queues up with the other idle clients (`IdlePlace`), which limits how many
 * compete for a job.
 */
import { inCallerContext, StringMap } from '@quorate/base';
import { linkedController, onAbort, waitBriefly } from '../../common/abort.ts';
import { DEFAULT_CLAIM_TTL_SECONDS, SPARE_CLAIM_ATTEMPTS } from '../../common/limits.ts';
import { sharedController } from '../../common/shared-controller.ts';
import { isRefusal } from '../../connection/request-error.ts';
import type { Services } from '../../connection/services.ts';
import { Waits } from '../../connection/waits.ts';
import { acquireOnce, isRecoverable, type OnObstacle, persevere } from '../acquire.ts';
import { type ClaimSettings, claimJob, type Delivery } from './delivery.ts';
import { IdlePlace } from './idle-place.ts';
import type { QueueScope } from './layout.ts';
import { type Candidate, survey } from './survey.ts';

interface ConsumerHooks extends ClaimSettings {
  readonly draining?: AbortSignal;
}

interface Taker extends ClaimSettings {
  readonly ttlSeconds: number;
  /** Runs in the taker's async context, which its claim inherits. */
  readonly serve: (candidates: Candidate[]) => Promise<void>;
  readonly signal: AbortSignal;
  /** Aborts `signal` if the taker is draining, unless it is claiming. */
  readonly leaveIfDraining: () => void;
  /** True from sending a claim until that has failed or its job is handed over. */
  isClaiming?: boolean;
  readonly resolve: (delivery: Delivery) => void;
  readonly reject: (error: unknown) => void;
  /** Settles when the taker's latest attempt has either claimed a job or revoked its lease. */
  attempt?: Promise<unknown>;
}

/** By the queue's prefix in hex. A dispatcher exists while it has takers. */
const dispatchersByClient = new WeakMap<Services, Map<string, Dispatcher>>();

/**
 * Waits for a job through any outage. Rejects with a signal's reason, or with a permanent error. Unlike `signal`, `draining` lets
 * a claim in flight finish. A claim counts as a delivery, so dropping the job could make it a dead letter that never ran.
 */
export function takeJob(
  scope: QueueScope,
  ttlSeconds: number,
  signal: AbortSignal,
  hooks: ConsumerHooks = {},
): Promise<Delivery> {
  const dispatchers = dispatchersByClient.get(scope.client) ?? new StringMap<Dispatcher>();
  dispatchersByClient.set(scope.client, dispatchers);
  const id = scope.key('').toString('hex');
  const dispatcher = dispatchers.get(id) ?? new Dispatcher(scope, () => dispatchers.delete(id));
  dispatchers.set(id, dispatcher);
  return dispatcher.take(ttlSeconds, signal, hooks);
}

class Dispatcher {
  readonly #scope: QueueScope;
  readonly #onEnd: () => void;
  /** In the order of arrival. */
  readonly #takers = new Set<Taker>();
  /** Aborts when the last taker is gone. */
  readonly #end = sharedController();
  #running: Promise<void> | undefined;
  #place: IdlePlace | undefined;
  #needsPlace = false;
  #claimCount = 0;
  /** A `take` call has no `onError`. It waits out an outage in silence, but warns of a refusal. */
  readonly #onObstacle: OnObstacle = (error) => {
    for (const { onObstacle } of this.#takers) {
      if (onObstacle !== undefined) onObstacle(error);
      else if (isRefusal(error)) Waits.of(this.#scope.client).warnOfRefusal(this.#scope.key(''), error);
    }
  };

  constructor(scope: QueueScope, onEnd: () => void) {
    this.#scope = scope;
    this.#onEnd = onEnd;
  }

  async take(
    ttlSeconds: number,
    stopping: AbortSignal,
    { draining, ...settings }: ConsumerHooks,
  ): Promise<Delivery> {
    const { controller, unlink } = linkedController([stopping]);
    const { signal } = controller;
    let taker!: Taker;
    const leaveIfDraining = (): void => {
      if (draining?.aborted === true && taker.isClaiming !== true) controller.abort(draining.reason);
    };
    const serve = inCallerContext((candidates: Candidate[]) => this.#serve(taker, candidates));
    const delivery = new Promise<Delivery>((resolve, reject) => {
      taker = { ...settings, ttlSeconds, serve, signal, leaveIfDraining, resolve, reject };
    });
    this.#takers.add(taker);
    const unsubscribe = onAbort([signal], (reason) => {
      if (this.#remove(taker)) taker.reject(reason);
    });
    const ignoreDraining = onAbort([draining], leaveIfDraining);
    this.#running ??= this.#run();
    try {
      return await delivery;
    } catch (error) {
      // Wait for the cleanup, because the caller may close the client next, and a key that is left to expire would delay other
      // consumers.
      await waitBriefly(Promise.allSettled([taker.attempt, this.#end.signal.aborted && this.#running]));
      throw error;
    } finally {
      unsubscribe();
      ignoreDraining();
      unlink();
    }
  }

  /** False if the taker is no longer waiting. */
  #remove(taker: Taker): boolean {
    if (!this.#takers.delete(taker)) return false;
    if (this.#takers.size === 0) {
      this.#onEnd();
      this.#end.abort();
    }
    return true;
  }

  async #run(): Promise<void> {
    const { signal } = this.#end;
    try {
      while (!signal.aborted)
        await persevere(
          this.#scope.client,
          signal,
          () => this.#round(signal),
          isRecoverable,
          this.#onObstacle,
        );
    } catch (error) {
      for (const taker of this.#takers) if (this.#remove(taker)) taker.reject(error);
    }
    await this.#place?.release();
  }

  async #round(signal: AbortSignal): Promise<void> {
    if (this.#needsPlace && this.#place?.held !== true) {
      void this.#place?.release();
      const [{ ttlSeconds = DEFAULT_CLAIM_TTL_SECONDS } = {}] = this.#takers;
      this.#place = await IdlePlace.take(
        this.#scope,
        Math.min(ttlSeconds, DEFAULT_CLAIM_TTL_SECONDS),
        signal,
        this.#onObstacle,
      );
    }
    if ((await this.#place?.waitToWatch(signal)) === false) return;
    const state = await survey(this.#scope, this.#claimCount, signal);
    this.#claimCount = state.claimCount;
    if (this.#place !== undefined && !(await this.#place.mayClaim(state, signal))) return;

    const takers = [...this.#takers].slice(0, state.candidates.length);
    // Until the client has an `IdlePlace`, any number of clients may be competing for the same jobs, so its attempts are limited.
    const candidates = state.candidates.slice(
      0,
      this.#place === undefined ? takers.length + SPARE_CLAIM_ATTEMPTS : undefined,
    );
    for (const taker of takers) taker.attempt = taker.serve(candidates);
    const results = await Promise.allSettled(takers.map(({ attempt }) => attempt));
    for (const result of results) if (result.status === 'rejected') throw result.reason;
    this.#needsPlace ||= takers.length === 0 || takers.some((taker) => this.#takers.has(taker));
  }

  /** Removes the candidates that it tries. The lease ends with the attempt, so a delayed request cannot claim a job later. */
  async #serve(taker: Taker, candidates: Candidate[]): Promise<void> {
    const scope = this.#scope;
    const { ttlSeconds, signal } = taker;
    const first = candidates.shift();
    try {
      const delivery = await acquireOnce(scope.client, { ttlSeconds, signal }, async (session, untilLost) => {
        for (let candidate = first; candidate !== undefined; candidate = candidates.shift()) {
          taker.isClaiming = true;
          const claimed = await claimJob(scope, session, candidate, untilLost, taker);
          if (claimed !== undefined) return claimed;
          taker.isClaiming = false;
          taker.leaveIfDraining();
          if (signal.aborted) break;
        }
        return undefined;
      });
      if (delivery === undefined) return;
      if (this.#remove(taker)) taker.resolve(delivery);
      else await delivery.claim.release();
    } catch (error) {
      if (signal.aborted) return;
      if (isRecoverable(error)) throw error;
      // The cause may be this taker's own TTL or `isolatedDelivery`, so the others keep waiting.
      if (this.#remove(taker)) taker.reject(error);
    } finally {
      taker.isClaiming = false;
      taker.leaveIfDraining();
    }
  }
}
