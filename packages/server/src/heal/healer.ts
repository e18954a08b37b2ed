// The life of a process that runs --self-heal: it starts a member on its data, or on a new identity if it has none or loses it.
import type { FatalError } from '@quorate/base';
import type { MemberOrigin, UnusableData } from '../contracts/healing.ts';
import { findPlace } from './find-place.ts';
import { forgetPeers } from './known-peers.ts';
import { MAX_ATTEMPTS } from './limits.ts';
import { asUnusable, hasData } from './local-data.ts';
import type { HealParts } from './parts.ts';
import { type Learner, promote } from './promote.ts';
import { watchStart } from './watch-start.ts';

export interface Started extends Learner {
  stop(): Promise<void>;
}

export interface HealerOptions<S extends Started> {
  /** Resolves when the member is ready. `signal` ends the attempt, which then rejects with its reason. */
  start(origin: MemberOrigin, signal: AbortSignal, onFatal: (error: FatalError) => void): Promise<S>;
  /** Told of a failure after `run` has resolved. */
  onFatal(error: FatalError): void;
  readonly whenRemoved: 'wait' | 'fail';
}

const RESTART: MemberOrigin = { identity: undefined, foundedWith: [] };

export class Healer<S extends Started> {
  readonly #parts: HealParts;
  readonly #options: HealerOptions<S>;
  /** Aborted when the whole server is to stop. */
  readonly #ending = new AbortController();
  /** Undefined until a member has been ready. */
  #current: S | undefined;
  #healing: Promise<void> | undefined;

  constructor(parts: HealParts, options: HealerOptions<S>) {
    this.#parts = parts;
    this.#options = options;
  }

  /** What was started last. It has stopped if `isHealing`. */
  get current(): S {
    return this.#current as S;
  }

  get isHealing(): boolean {
    return this.#healing !== undefined;
  }

  /** Resolves when the member serves clients and votes. @throws FatalError (rejects); the signal's reason */
  async run(signal?: AbortSignal): Promise<void> {
    signal?.throwIfAborted();
    const cancel = (): void => this.#ending.abort(signal?.reason);
    signal?.addEventListener('abort', cancel);
    try {
      await this.#bringUp(undefined);
    } finally {
      signal?.removeEventListener('abort', cancel);
    }
  }

  async stop(): Promise<void> {
    this.#ending.abort();
    await this.#healing;
    await this.#current?.stop();
  }

  /** @param failure what has stopped the previous member */
  async #bringUp(failure: unknown): Promise<void> {
    const parts = this.#parts;
    try {
      for (let attempt = 1; ; attempt++) {
        if (attempt > MAX_ATTEMPTS) throw failure;
        const unusable = failure === undefined ? undefined : await this.#healable(failure);
        const restarts = unusable === undefined && hasData(parts.disk, parts.paths);
        const origin = restarts ? RESTART : await findPlace(parts, unusable, this.#ending.signal);
        try {
          return await this.#start(origin);
        } catch (error) {
          this.#ending.signal.throwIfAborted();
          failure = error;
        }
      }
    } finally {
      this.#parts.network.disconnect();
    }
  }

  /** @throws the failure (rejects), unless a new identity is the remedy */
  async #healable(failure: unknown): Promise<UnusableData> {
    const unusable = asUnusable(failure);
    if (unusable === undefined) throw failure;
    if (unusable.trouble !== 'removed' || this.#current === undefined) return unusable;
    // An operator has removed the running member. Joining again would undo that, and so would a supervisor's restart.
    if (this.#options.whenRemoved === 'wait') await this.#idle();
    throw failure;
  }

  /** Serves the probes until the server stops. */
  async #idle(): Promise<void> {
    const { signal } = this.#ending;
    const close = await this.#parts.network.listen({
      standing: () => ({ kind: 'waiting', token: '', founds: undefined }),
      dialled: () => {},
    });
    this.#parts.logger.warn('self-heal: this member was removed; stop it, or restart it to join again');
    if (!signal.aborted) await new Promise((resolve) => signal.addEventListener('abort', resolve));
    close();
    signal.throwIfAborted();
  }

  async #start(origin: MemberOrigin): Promise<void> {
    const parts = this.#parts;
    const attempt = new AbortController();
    const fail = (error: unknown): void => attempt.abort(error);
    const cancel = (): void => fail(this.#ending.signal.reason);
    let isUp = false;
    this.#ending.signal.throwIfAborted();
    this.#ending.signal.addEventListener('abort', cancel);
    try {
      const watch = watchStart(parts, fail);
      const started = await this.#options
        .start({ ...origin, onOpened: watch.begin }, attempt.signal, (error) =>
          isUp ? this.#failed(error) : fail(error),
        )
        .finally(watch.end);
      this.#current = started;
      try {
        forgetPeers(parts.disk, parts.paths);
        await promote(parts, started, attempt.signal);
        attempt.signal.throwIfAborted();
      } catch (error) {
        await started.stop();
        throw error;
      }
      isUp = true;
    } finally {
      this.#ending.signal.removeEventListener('abort', cancel);
    }
  }

  #failed(error: FatalError): void {
    if (this.#healing !== undefined) return;
    if (asUnusable(error) === undefined || this.#ending.signal.aborted) {
      this.#options.onFatal(error);
      return;
    }
    this.#healing = this.current
      .stop()
      .then(() => this.#bringUp(error))
      .then(
        () => {
          this.#healing = undefined;
        },
        (cause: FatalError) => {
          if (!this.#ending.signal.aborted) this.#options.onFatal(cause);
        },
      );
  }
}
