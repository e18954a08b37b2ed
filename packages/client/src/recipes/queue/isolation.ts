/**
 * Lets one of a consumer's rounds run alone. A round claims a job and handles it. A crash counts a delivery for every claimed
 * job, so the others must not even claim one meanwhile.
 */
import { abortable } from '../../common/abort.ts';
import { sharedController } from '../../common/shared-controller.ts';

export interface Turn {
  readonly isAlone: boolean;
  /** Aborts when another round wants to run alone. This one should then finish the job that it has, and claim none. */
  readonly yielding: AbortSignal | undefined;
  /** Admits other rounds beside this one. */
  share(): void;
  /** From now on, no round waits for this one. */
  end(): void;
}

export class Isolation {
  /** Each resolves at the end of its turn. */
  readonly #turns = new Set<Promise<void>>();
  #yielding = sharedController();
  #isRequested = false;
  /** Set while a round runs alone or waits to. Resolves when others are admitted again. */
  #reopened: Promise<void> | undefined;

  /** The next round that starts runs alone. */
  request(): void {
    this.#isRequested = this.#reopened === undefined;
  }

  /** Waits until the round may claim a job. Rejects with the signal's reason, after which no round may start. */
  async enter(signal: AbortSignal): Promise<Turn> {
    while (this.#reopened !== undefined) await abortable(signal, this.#reopened);
    if (!this.#isRequested) return this.#start(false, this.#yielding.signal, () => {});
    this.#isRequested = false;
    let reopen = (): void => {};
    const reopened = new Promise<void>((resolve) => {
      reopen = resolve;
    });
    this.#reopened = reopened;
    this.#yielding.abort();
    this.#yielding = sharedController();
    await abortable(signal, Promise.all(this.#turns));
    return this.#start(true, undefined, () => {
      if (this.#reopened === reopened) this.#reopened = undefined;
      reopen();
    });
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
    return { isAlone, yielding, share, end };
  }
}
