// The one owner of a server's life: it asks its `Route` how the member is to start, runs the member, restarts it on a new store,
// and heals or halts when it fails. It does no I/O of its own, so the simulator runs it unchanged. See DESIGN.md.
import { assert, type FatalError, isError } from '@quorate/base';
import { MAX_ATTEMPTS } from './limits.ts';
import type { Attempt, Host, Instance, Learner, Route, StartSettings } from './route.ts';
import type { LifecycleState } from './state.ts';

export interface SupervisorOptions<I extends Instance> {
  readonly host: Host<I>;
  readonly route: Route<I>;
  readonly state: LifecycleState;
  /** Called when a member that has served cannot continue. */
  onFatal(error: FatalError): void;
}

/** The successive instances that run under one member ID. A restart on a new store begins the next instance. */
interface Tenure<I> {
  readonly settings: StartSettings;
  /** Aborted when the member is to stop for good. */
  readonly ending: AbortController;
  /** Ends the attempt or, once that has succeeded, reports the failure of a serving member. */
  onFatal(error: FatalError): void;
  instance?: I;
  /** Resolves when `instance` asks to be restarted. */
  replaced?: Promise<void>;
  restart?: Promise<void>;
  isSettled: boolean;
}

export class Supervisor<I extends Instance> {
  readonly #options: SupervisorOptions<I>;
  /** Aborted when the whole server is to stop. */
  readonly #ending = new AbortController();
  #tenure: Tenure<I> | undefined;
  #current: I | undefined;
  #isOpen = false;
  #hasServed = false;
  #healing: Promise<void> | undefined;

  constructor(options: SupervisorOptions<I>) {
    this.#options = options;
  }

  /** The instance that was opened last. It may have stopped if `isBetweenMembers`. */
  get current(): I {
    assert(this.#current !== undefined, 'a member has started');
    return this.#current;
  }

  get isBetweenMembers(): boolean {
    return this.#healing !== undefined || !this.#isOpen;
  }

  /** Resolves when the member serves clients in its final role. @throws FatalError (rejects); the signal's reason */
  async run(signal?: AbortSignal): Promise<void> {
    signal?.throwIfAborted();
    const cancel = (): void => this.#ending.abort(signal?.reason);
    signal?.addEventListener('abort', cancel);
    try {
      await this.#bringUp(undefined);
    } catch (error) {
      this.#options.state.enter(this.#ending.signal.aborted ? 'stopped' : 'halted', messageOf(error));
      throw error;
    } finally {
      signal?.removeEventListener('abort', cancel);
    }
  }

  async stop(): Promise<void> {
    this.#options.state.enter('stopped', 'the server was asked to stop');
    this.#ending.abort();
    await this.#healing;
    await this.#endTenure();
  }

  /** @param failure what has stopped the previous member */
  async #bringUp(failure: unknown): Promise<void> {
    const { signal: ending } = this.#ending;
    for (let attempts = 0; attempts < MAX_ATTEMPTS; attempts++) {
      ending.throwIfAborted();
      assert(this.#tenure === undefined, 'the previous member has stopped');
      const outcome = new AbortController();
      const cancel = (): void => outcome.abort(ending.reason);
      ending.addEventListener('abort', cancel);
      let attempt: Attempt | undefined;
      const context = {
        failure,
        hasServed: this.#hasServed,
        signal: outcome.signal,
        fail: (error: unknown) => outcome.abort(error),
        instance: () => this.#tenure?.instance,
      };
      try {
        attempt = await this.#options.route.next(context);
        return await this.#carryOut(attempt, outcome);
      } catch (error) {
        ending.throwIfAborted();
        outcome.abort(error);
        if (attempt === undefined) throw error;
        failure = error;
      } finally {
        // Drop the error: the route may keep the context, and the error's stack trace would keep the failed member in memory.
        context.failure = undefined;
        attempt?.end?.();
        ending.removeEventListener('abort', cancel);
      }
    }
    throw failure;
  }

  /** @throws (rejects) with the member stopped */
  async #carryOut(attempt: Attempt, outcome: AbortController): Promise<void> {
    const { state, onFatal } = this.#options;
    let fatal: FatalError | undefined;
    const tenure: Tenure<I> = {
      settings: attempt.settings,
      ending: new AbortController(),
      isSettled: false,
      onFatal: (error) => {
        if (tenure.isSettled) return this.#failed(tenure, error);
        fatal ??= error;
        outcome.abort(error);
        if (attempt.reportsEarlyFailure === true) onFatal(error);
      },
    };
    this.#tenure = tenure;
    let isServing = false;
    try {
      await this.#serve(tenure, outcome.signal);
      isServing = this.#hasServed = true;
      this.#restartWhenReplaced(tenure);
      await attempt.complete(this.#learner());
      outcome.signal.throwIfAborted();
    } catch (error) {
      try {
        if (attempt.rollBack === undefined) throw error;
        await attempt.rollBack(error, { isServing, stop: () => this.#endTenure() });
        assert(isServing, 'only a serving member outlives its attempt');
        if (fatal !== undefined) throw fatal;
      } catch (reported) {
        await this.#endTenure();
        throw reported;
      }
    }
    tenure.isSettled = true;
    if (tenure.restart === undefined) state.enter('serving', SERVING);
  }

  /** Opens instances until one serves clients. A member may be sent a snapshot, and restart, before it gets that far. */
  async #serve(tenure: Tenure<I>, signal: AbortSignal): Promise<void> {
    const { host, state } = this.#options;
    for (;;) {
      const previous = tenure.instance;
      if (previous !== undefined) {
        state.enter('resyncing', 'restarting with a store from another member');
        await (previous.retire?.() ?? previous.stop());
      }
      signal.throwIfAborted();
      this.#isOpen = false;
      let onReplaced: () => void = () => {};
      tenure.replaced = new Promise((resolve) => {
        onReplaced = resolve;
      });
      const instance = await host.open(
        tenure.settings,
        { signal, onReplaced, onFatal: tenure.onFatal },
        previous,
      );
      this.#current = tenure.instance = instance;
      this.#isOpen = true;
      if (state.name === 'checking' || state.name === 'resyncing')
        state.enter('waiting', 'this member has not caught up with a leader yet');
      if (await instance.serve(signal)) return;
      signal.throwIfAborted();
    }
  }

  #restartWhenReplaced(tenure: Tenure<I>): void {
    const { signal } = tenure.ending;
    void tenure.replaced?.then(() => {
      if (signal.aborted) return;
      tenure.restart = this.#serve(tenure, signal).then(
        () => {
          delete tenure.restart;
          if (tenure.isSettled) this.#options.state.enter('serving', SERVING);
          else this.#options.state.enter('joining', 'waiting to be promoted');
          this.#restartWhenReplaced(tenure);
        },
        (error: FatalError) => {
          if (!signal.aborted) tenure.onFatal(error);
        },
      );
    });
  }

  async #endTenure(): Promise<void> {
    const tenure = this.#tenure;
    if (tenure === undefined) return;
    tenure.ending.abort();
    await tenure.restart;
    await tenure.instance?.stop();
    if (this.#tenure === tenure) this.#tenure = undefined;
  }

  #learner(): Learner {
    const current = (): I => this.current;
    return {
      get member() {
        return current().member;
      },
      wasDialledBy: (id) => current().wasDialledBy(id),
    };
  }

  #failed(tenure: Tenure<I>, error: FatalError): void {
    const { signal } = this.#ending;
    if (tenure !== this.#tenure || this.#healing !== undefined || this.#options.state.name === 'halted')
      return;
    if (signal.aborted || !this.#options.route.heals(error)) {
      this.#halt(error);
      return;
    }
    this.#healing = this.#endTenure()
      .then(() => this.#bringUp(error))
      .then(
        () => {
          this.#healing = undefined;
        },
        (cause: FatalError) => {
          if (!signal.aborted) this.#halt(cause);
        },
      );
  }

  #halt(error: FatalError): void {
    this.#options.state.enter('halted', messageOf(error));
    this.#options.onFatal(error);
  }
}

const SERVING = 'the member serves clients';

const messageOf = (error: unknown): string => (isError(error) ? error.message : String(error));
