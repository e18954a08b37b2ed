import { MAX_TIMER_MS } from '../common/limits.ts';

/** Keeps the process alive while an operation is in progress. The client's sockets and background timers do not. */
export class ProcessHold {
  #count = 0;
  #timer: NodeJS.Timeout | undefined;
  #isClosed = false;

  /** Each call needs one call of `release`. */
  acquire(): void {
    if (this.#count++ > 0 || this.#isClosed) return;
    this.#timer ??= setInterval(() => {}, MAX_TIMER_MS);
    // In a sandbox with jsdom's globals, a timer is a number.
    this.#timer.ref?.();
  }

  release(): void {
    if (--this.#count === 0) this.#timer?.unref?.();
  }

  close(): void {
    this.#isClosed = true;
    clearInterval(this.#timer);
  }
}
