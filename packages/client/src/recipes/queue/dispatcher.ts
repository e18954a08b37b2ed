/**
 * Finds jobs for a client's "takers" on one queue: its waiting `take` calls and consumers. It first tries to claim the available
 * jobs. If a taker is left without one, the client queues up with the other idle clients (`IdlePlace`), which limits how many
 * compete for a job.
 */
import { StringMap } from '@quorate/base';
import { abortable, onAbort, waitBriefly } from '../../common/abort.ts';
import { DEFAULT_CLAIM_TTL_SECONDS, SILENT_ATTEMPTS, SPARE_CLAIM_ATTEMPTS } from '../../common/limits.ts';
import { sharedController } from '../../common/shared-controller.ts';
import { isRefusal } from '../../connection/request-error.ts';
import type { Services } from '../../connection/services.ts';
import { Waits } from '../../connection/waits.ts';
import { warn } from '../../connection/watchdog.ts';
import { isRecoverable, type OnObstacle, persevere } from '../acquire.ts';
import { Attempt, type Claimant } from './attempt.ts';
import type { ClaimSettings } from './claim-job.ts';
import type { Delivery } from './delivery.ts';
import { IdlePlace } from './idle-place.ts';
import { publicId } from './job-id.ts';
import type { JobLeases } from './job-lease.ts';
import { isTooLarge, type QueueScope } from './layout.ts';
import { Listing } from './listing.ts';
import { type Candidate, survey } from './survey.ts';

interface TakeSettings extends ClaimSettings {
  /**
   * Unlike the caller's signal, these let a claim in flight finish. A claim counts as a delivery, so dropping the job could make it a
   * dead letter that never ran.
   */
  readonly draining?: readonly (AbortSignal | undefined)[];
}

interface Taker extends Claimant {
  readonly resolve: (delivery: Delivery) => void;
  readonly reject: (error: unknown) => void;
  attempt?: Attempt | undefined;
  /** Settles when the latest attempt has either handed its job over or cleaned up. */
  served?: Promise<unknown>;
}

/** Lasts from the first taker that the listing cannot serve until no taker is left. */
interface Search {
  readonly end: AbortController;
  place?: IdlePlace | undefined;
  /** The release of an earlier place. */
  left?: Promise<void> | undefined;
  needsPlace?: boolean;
  running?: Promise<void> | undefined;
  /** Why an attempt failed that should be repeated after a pause. */
  failure?: { readonly error: unknown } | undefined;
}

/** By the queue's prefix in hex. A dispatcher exists while a consumer or a `take` call uses it. */
const dispatchersByClient = new WeakMap<Services, Map<string, Dispatcher>>();

export class Dispatcher {
  readonly #scope: QueueScope;
  readonly #onEnd: () => void;
  #users = 0;
  readonly #takers = new Set<Taker>();
  /** The takers without an attempt, in the order of arrival. */
  readonly #waiting = new Set<Taker>();
  readonly #attempts = new Set<Promise<void>>();
  readonly #listing = new Listing();
  /** The IDs of delayed jobs that the cluster refuses to move. */
  readonly #tooLarge = new Set<string>();
  #search: Search | undefined;
  #claimCount = 0;
  /** The races that were lost since the last survey. */
  #losses = 0;
  /** The rounds whose claims have failed since one got a response. */
  #failures = 0;
  /** A `take` call has no `onError`. It waits out an outage in silence, but warns of a refusal. */
  readonly #onObstacle: OnObstacle = (error) => {
    for (const { onObstacle } of this.#takers) {
      if (onObstacle !== undefined) onObstacle(error);
      else if (isRefusal(error)) Waits.of(this.#scope.client).warnOfRefusal(this.#scope.key(''), error);
    }
  };

  private constructor(scope: QueueScope, onEnd: () => void) {
    this.#scope = scope;
    this.#onEnd = onEnd;
  }

  /** The caller must `close` it. */
  static open(scope: QueueScope): Dispatcher {
    const dispatchers = dispatchersByClient.get(scope.client) ?? new StringMap<Dispatcher>();
    dispatchersByClient.set(scope.client, dispatchers);
    const id = scope.key('').toString('hex');
    const dispatcher = dispatchers.get(id) ?? new Dispatcher(scope, () => dispatchers.delete(id));
    dispatchers.set(id, dispatcher);
    dispatcher.#users++;
    return dispatcher;
  }

  close(): void {
    if (--this.#users === 0) this.#onEnd();
  }

  /** Waits for a job through any outage. Rejects with a signal's reason, or with a permanent error. */
  async take(leases: JobLeases, signal: AbortSignal, settings: TakeSettings = {}): Promise<Delivery> {
    const { draining = [], onObstacle, isolatedDelivery, isAlone } = settings;
    let taker!: Taker;
    let isClaiming = false;
    let cleanups: unknown[] = [];
    const leave = (reason: unknown): void => {
      if (!this.#takers.has(taker)) return;
      cleanups = [taker.attempt?.abandon(), this.#remove(taker)];
      taker.reject(reason);
    };
    const leaveIfDraining = (): void => {
      const drain = isClaiming ? undefined : draining.find((one) => one?.aborted);
      if (drain !== undefined) leave(drain.reason);
    };
    const setClaiming = (value: boolean): void => {
      isClaiming = value;
      leaveIfDraining();
    };
    const delivery = new Promise<Delivery>((resolve, reject) => {
      taker = { leases, onObstacle, isolatedDelivery, isAlone, setClaiming, resolve, reject };
    });
    this.#takers.add(taker);
    this.#waiting.add(taker);
    const unsubscribe = onAbort([signal], leave);
    const ignoreDraining = onAbort(draining, leaveIfDraining);
    this.#dispatch();
    try {
      return await delivery;
    } catch (error) {
      // Wait for the cleanup, because the caller may close the client next, and a key that is left to expire would delay other
      // consumers.
      await waitBriefly(Promise.allSettled([taker.served, ...cleanups]));
      throw error;
    } finally {
      unsubscribe();
      ignoreDraining();
    }
  }

  /** After the last taker, ends the search, and resolves when its place is released. */
  #remove(taker: Taker): Promise<void> | undefined {
    this.#takers.delete(taker);
    this.#waiting.delete(taker);
    const search = this.#search;
    if (this.#takers.size > 0 || search === undefined) return undefined;
    this.#search = undefined;
    search.end.abort();
    return Promise.resolve(search.running).then(() => search.place?.release() ?? search.left);
  }

  #dispatch(): void {
    for (const taker of this.#waiting) {
      const candidate = this.#listing.take();
      if (candidate === undefined) break;
      this.#waiting.delete(taker);
      const served = this.#serve(taker, candidate).then(() => void this.#attempts.delete(served));
      this.#attempts.add(served);
      taker.served = served;
    }
    if (this.#waiting.size === 0) return;
    const search = this.#searching();
    search.running ??= this.#run(search);
  }

  async #run(search: Search): Promise<void> {
    const { signal } = search.end;
    const round = (): Promise<void> => this.#round(search);
    try {
      do await persevere(this.#scope.client, signal, round, isRecoverable, this.#onObstacle);
      while (!signal.aborted && this.#waiting.size > 0);
    } catch (error) {
      if (!signal.aborted) for (const taker of this.#waiting) this.#fail(taker, error);
    }
    search.running = undefined;
  }

  async #round(search: Search): Promise<void> {
    const { signal } = search.end;
    // A survey must see this client's own claims, or it would list their jobs again.
    await abortable(signal, Promise.all(this.#attempts));
    const { failure } = search;
    search.failure = undefined;
    if (failure !== undefined) {
      // The surveys between failed claims succeed, so `persevere` does not see them as a series.
      if (++this.#failures > SILENT_ATTEMPTS) this.#onObstacle(failure.error);
      throw failure.error;
    }
    const [first] = this.#waiting;
    if (first === undefined) return;
    if (search.needsPlace === true && search.place?.held !== true) {
      void search.place?.release();
      const ttlSeconds = Math.min(first.leases.ttlSeconds, DEFAULT_CLAIM_TTL_SECONDS);
      search.place = await IdlePlace.take(this.#scope, ttlSeconds, signal, this.#onObstacle);
    }
    if ((await search.place?.waitToWatch(signal)) === false) return;
    const listed = await survey(
      this.#scope,
      this.#listing.size + this.#tooLarge.size,
      this.#claimCount,
      signal,
    );
    const state = { ...listed, candidates: listed.candidates.filter(({ id }) => !this.#tooLarge.has(id)) };
    this.#claimCount = state.claimCount;
    if (search.place !== undefined && !(await search.place.mayClaim(state, signal))) return;

    this.#losses = 0;
    this.#listing.replace(state.candidates);
    this.#dispatch();
    if (!this.#listing.hasBacklog) search.needsPlace ||= this.#waiting.size > 0;
    else {
      // There is work for the next idle client too, and the place's watch would receive every job.
      search.left = search.place?.release() ?? search.left;
      [search.place, search.needsPlace] = [undefined, false];
    }
  }

  /** Never rejects. */
  async #serve(taker: Taker, candidate: Candidate): Promise<void> {
    const { stretch } = this.#listing;
    const attempt = new Attempt(this.#scope, candidate, taker);
    taker.attempt = attempt;
    try {
      const delivery = await attempt.delivery;
      taker.attempt = undefined;
      this.#failures = 0;
      if (delivery !== undefined) {
        if (!this.#takers.has(taker)) return await delivery.release();
        void this.#remove(taker);
        return taker.resolve(delivery);
      }
      this.#lostRace(stretch);
    } catch (error) {
      taker.attempt = undefined;
      this.#listing.clear();
      if (this.#takers.has(taker)) this.#attemptFailed(taker, candidate, error);
    }
    taker.setClaiming(false);
    if (this.#takers.has(taker)) {
      this.#waiting.add(taker);
      this.#dispatch();
    }
    await waitBriefly(attempt.end() ?? Promise.resolve());
  }

  #lostRace(stretch: number): void {
    if (this.#listing.hasBacklog) this.#listing.skip(stretch);
    else if (this.#search?.place === undefined && this.#takers.size > 0) {
      // Any number of clients may be competing for the same few jobs, so the attempts of one without a place are limited.
      if (++this.#losses > SPARE_CLAIM_ATTEMPTS) this.#listing.clear();
      if (this.#listing.isEmpty) this.#searching().needsPlace = true;
    }
  }

  #attemptFailed(taker: Taker, { id, dueMs }: Candidate, error: unknown): void {
    if (isRecoverable(error)) this.#searching().failure = { error };
    else if (dueMs > 0 && isTooLarge(error)) {
      this.#tooLarge.add(id);
      const text = `job ${publicId(id)} is too large to be claimed; cancel it, or raise --max-request-bytes and restart the consumer`;
      if (taker.onObstacle === undefined) warn(text);
      else taker.onObstacle(new RangeError(text, { cause: error }));
    }
    // The cause may be this taker's own TTL or `isolatedDelivery`, so the others keep waiting.
    else this.#fail(taker, error);
  }

  #searching(): Search {
    this.#search ??= { end: sharedController() };
    return this.#search;
  }

  #fail(taker: Taker, error: unknown): void {
    taker.served = Promise.all([taker.served, this.#remove(taker)]);
    taker.reject(error);
  }
}
