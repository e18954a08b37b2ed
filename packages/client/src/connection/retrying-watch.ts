/** The watch of a recipe or live view. After a refusal that passes, it resumes where it was, at home and on the detour in turn. */
import { inCallerContext } from '@quorate/base';
import { type MessageInit, WatchCreateRequest, type WatchResponse } from '@quorate/proto';
import { callBack } from '@quorate/wire';
import { onAbort } from '../common/abort.ts';
import { OBSTACLE_GONE_MS, SILENT_ATTEMPTS } from '../common/limits.ts';
import { asNotApplied, isHistoryLost, isPassing } from './request-error.ts';
import type { Services } from './services.ts';
import { Waits } from './waits.ts';
import { type HubWatchOptions, Watch, type WatchOptions } from './watch.ts';
import type { WatchPool } from './watch-pool.ts';

/** Receives the reason why a wait goes on. */
export type OnObstacle = (error: unknown) => void;

export interface RetryingWatchOptions extends Omit<WatchOptions, 'requireLeader'> {
  /** Receives the refusals while they last. Default: a process warning. */
  readonly onObstacle?: OnObstacle | undefined;
}

/** Its `nextRevision` and `position` are current once it is done, which is when a `WatchReader` needs them. */
export class RetryingWatch extends Watch {
  readonly #client: Services;
  readonly #waits: Waits;
  readonly #request: MessageInit<WatchCreateRequest>;
  readonly #options: RetryingWatchOptions;
  #attempt: Watch;
  /** Set if the latest attempt took the detour. */
  #detourPool: WatchPool | undefined;
  #refusals = 0;
  #refusedMs = 0;
  #unsubscribe = (): void => {};

  constructor(client: Services, request: MessageInit<WatchCreateRequest>, options: RetryingWatchOptions) {
    super({ cancel: () => this.#stop() }, WatchCreateRequest.from(request), options);
    this.#client = client;
    this.#waits = Waits.of(client);
    this.#request = request;
    this.#options = options;
    this.#attempt = this.#start(this);
    this.#unsubscribe = onAbort([client.closeSignal], () => this.cancel());
  }

  #stop(): void {
    this.done = true;
    this.nextRevision = this.#attempt.nextRevision;
    this.position = this.#attempt.position;
    this.#attempt.cancel();
    this.#unsubscribe();
    this.#waits.watchRetries.delete(this.#retry);
    this.#waits.detour?.release(this);
  }

  readonly #retry = inCallerContext((): void => {
    if (this.done) return;
    this.#detourPool = this.#detourPool === undefined ? this.#waits.detour?.use(this) : undefined;
    this.#attempt = this.#start(this.#attempt);
  });

  #start({ nextRevision: startRevision, position: after }: Watch): Watch {
    const isAtHome = this.#detourPool === undefined;
    const options: HubWatchOptions = {
      requireLeader: true,
      endsOnOverload: true,
      after,
      onResponse: (response) =>
        response.canceled ? this.#ended(response) : this.#options.onResponse(response),
      // Outages are waited out at home, where the watchdog reports them and the endpoints are current.
      onStale: (isStale) => (isAtHome ? this.#setStale(isStale) : this.#retryLater()),
      onCreated: (response) => {
        if (isAtHome) this.#waits.detour?.release(this);
        this.#setStale(false);
        this.#options.onCreated?.(response);
      },
    };
    return (this.#detourPool ?? this.#client).watch({ ...this.#request, startRevision }, options);
  }

  #ended(response: WatchResponse): void {
    const { error } = this.#attempt;
    if (isPassing(error)) {
      this.#retryLater();
      this.#report(asNotApplied(error));
    } else if (this.#detourPool !== undefined && !isHistoryLost(error)) {
      // The detour has its own login, which can fail while the client's token is valid.
      this.#retryLater();
    } else {
      this.error = error;
      this.cancel();
      this.#options.onResponse(response);
    }
  }

  #retryLater(): void {
    this.#attempt.cancel();
    if (this.#detourPool !== undefined) this.#waits.detour?.avoid(this.#detourPool);
    this.#waits.watchRetries.add(this.#retry);
    this.#setStale(true);
  }

  #report(error: unknown): void {
    if (performance.now() - this.#refusedMs > OBSTACLE_GONE_MS) this.#refusals = 0;
    this.#refusedMs = performance.now();
    if (++this.#refusals <= SILENT_ATTEMPTS || this.done) return;
    if (this.#options.onObstacle !== undefined) this.#options.onObstacle(error);
    else this.#waits.warnOfRefusal(this.request.key, error);
  }

  #setStale(isStale: boolean): void {
    if (this.stale === isStale) return;
    this.stale = isStale;
    callBack(this.#options.onStale, isStale);
  }
}
