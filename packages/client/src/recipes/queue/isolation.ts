/**
 * Lets one of a consumer's rounds run alone. A round claims a job and handles it. A crash counts a delivery for every claimed
 * job, so the others must not even claim one meanwhile.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { abortable, linkedController } from '../../common/abort.ts';
import { CLAIM_CHECK_MS } from '../../common/limits.ts';
import { sharedController } from '../../common/shared-controller.ts';

export interface Turn {
  readonly isAlone: boolean;
  /** Aborts when another round wants to run alone. This one should then finish the job that it has, and claim none. */
  readonly yielding: AbortSignal | undefined;
  /** Whether the other rounds are waiting for this one. */
  isAwaited(): boolean;
  /** Admits other rounds beside this one. */
  share(): void;
  /** From now on, no round waits for this one. */
  end(): void;
}

/** Whether the job that must run alone is still in the queue, and unclaimed. */
type IsWaiting = (signal: AbortSignal) => Promise<boolean>;

export class Isolation {
  /** One promise for each round that has been admitted. It resolves when that round's `Turn` ends. */
  readonly #turns = new Set<Promise<void>>();
  #yielding = sharedController();
  #request: IsWaiting | undefined;
  /** Set while a round runs alone or waits to. Resolves when others are admitted again. */
  #reopened: Promise<void> | undefined;

  /** The next round that starts runs alone, unless another consumer takes the job first. */
  request(isWaiting: IsWaiting): void {
    this.#request = this.#reopened === undefined ? isWaiting : undefined;
  }

  /** Waits until the round may claim a job. Rejects with the signal's reason, after which no round may start. */
  async enter(signal: AbortSignal): Promise<Turn> {
    while (this.#reopened !== undefined) await abortable(signal, this.#reopened);
    const isWaiting = this.#request;
    if (isWaiting === undefined) return this.#start(false, this.#yielding.signal, () => {});
    this.#request = undefined;
    let reopen = (): void => {};
    const reopened = new Promise<void>((resolve) => {
      reopen = resolve;
    });
    this.#reopened = reopened;
    this.#yielding.abort();
    this.#yielding = sharedController();
    const share = (): void => {
      if (this.#reopened === reopened) this.#reopened = undefined;
      reopen();
    };
    if (await this.#outlastTurns(isWaiting, signal)) return this.#start(true, undefined, share);
    share();
    return this.enter(signal);
  }

  /** True when the other turns have ended, and false as soon as the job is no longer waiting. */
  async #outlastTurns(isWaiting: IsWaiting, stopping: AbortSignal): Promise<boolean> {
    const { controller, unlink } = linkedController([stopping]);
    const { signal } = controller;
    const poll = async (): Promise<false> => {
      do await delay(CLAIM_CHECK_MS, undefined, { signal });
      while (await isWaiting(signal));
      return false;
    };
    try {
      return await abortable(stopping, Promise.race([Promise.all(this.#turns).then(() => true), poll()]));
    } finally {
      unlink();
      controller.abort();
    }
  }

  #start(isAlone: boolean, yielding: AbortSignal | undefined, share: () => void): Turn {
    let finish = (): void => {};
    const ended = new Promise<void>((resolve) => {
      finish = resolve;
    });
    this.#turns.add(ended);
    const end = (): void => {
      share();
      this.#turns.delete(ended);
      finish();
    };
    const isAwaited = (): boolean => this.#reopened !== undefined && this.#turns.has(ended);
    return { isAlone, yielding, isAwaited, share, end };
  }
}
