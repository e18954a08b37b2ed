// Holds responses back until their audit records are written.
import type { MessageBytes } from '@quorate/wire';

/** Runs actions in order, each after everything that was awaited before it. */
export class HeldOutput {
  #last: Promise<unknown> | undefined;
  readonly #onReleased: (() => void) | undefined;

  constructor(onReleased?: () => void) {
    this.#onReleased = onReleased;
  }

  get isHeld(): boolean {
    return this.#last !== undefined;
  }

  /** @param completion the return value of a request observer's `Complete` callback (see completion.ts) */
  waitFor(completion: unknown): void {
    if (completion instanceof Promise) this.#append(() => completion);
  }

  run(action: () => void): void {
    if (this.isHeld) this.#append(action);
    else action();
  }

  #append(step: () => unknown): void {
    const last = (this.#last ?? Promise.resolve()).then(step).then(() => {
      if (this.#last !== last) return;
      this.#last = undefined;
      this.#onReleased?.();
    });
    this.#last = last;
  }
}

/** Copies a message that is held back, because its sender may reuse the buffers as soon as the send returns. */
export function copyOf(message: MessageBytes): Uint8Array {
  return Buffer.concat(message instanceof Uint8Array ? [message] : message);
}
