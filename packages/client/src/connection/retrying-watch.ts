/**
 * The watch of a recipe or live view. After a transient error, it resumes from its last revision, alternating between the client's
 * main connection and the `Detour`, a second connection to another member.
 *
 * For example, a client of members A, B and C is connected to A, and the watch has delivered revision 41:
 *
 * 1. A is overloaded and cancels the watch. The owner gets `onStale(true)`, but not the cancellation.
 * 2. The next attempt asks B, on the detour, for the events after revision 41. B refuses too.
 * 3. The next attempt goes to A again, and if that fails, the one after it goes to C.
 * 4. C creates the watch. The owner gets `onStale(false)`, and then the events from revision 42 on.
 *
 * If revision 42 has been compacted by then, no retry can help, so the watch ends with that error.
 */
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

/** Receives the error that keeps a recipe waiting. */
export type OnObstacle = (error: unknown) => void;

export interface RetryingWatchOptions extends Omit<WatchOptions, 'requireLeader'> {
  /** Receives each transient error after the first `SILENT_ATTEMPTS`. Default: a process warning. */
  readonly onObstacle?: OnObstacle | undefined;
}

/** `nextRevision` and `position` are updated only when the watch ends. A `WatchReader` does not need them earlier. */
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
    const isOnMain = this.#detourPool === undefined;
    const options: HubWatchOptions = {
      requireLeader: true,
      endsOnOverload: true,
      after,
      onResponse: (response) =>
        response.canceled ? this.#ended(response) : this.#options.onResponse(response),
      // Only the main connection waits for an outage to end, because its watchdog reports the outage and its endpoints are current.
      onStale: (isStale) => (isOnMain ? this.#setStale(isStale) : this.#retryLater()),
      onCreated: (response) => {
        if (isOnMain) this.#waits.detour?.release(this);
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
