/** One backoff for all refused watches of a client, so that they share the streams that their attempts open. */
import { Backoff } from '@quorate/base';
import { REFUSED_WATCH_MAX_MS, REFUSED_WATCH_MIN_MS } from '../common/limits.ts';

export class RetryRounds {
  readonly #waiting = new Set<() => void>();
  readonly #backoff = new Backoff(REFUSED_WATCH_MIN_MS, REFUSED_WATCH_MAX_MS);
  /** Runs while anything waits, and keeps the process alive as a watch does. */
  #timer: NodeJS.Timeout | undefined;
  #lastRoundMs = 0;

  add(retry: () => void): void {
    if (this.#waiting.add(retry).size > 1) return;
    if (performance.now() - this.#lastRoundMs > REFUSED_WATCH_MAX_MS) this.#backoff.reset();
    this.#timer = setTimeout(() => this.#run(), this.#backoff.nextMs());
  }

  delete(retry: () => void): void {
    if (this.#waiting.delete(retry) && this.#waiting.size === 0) clearTimeout(this.#timer);
  }

  #run(): void {
    const retries = [...this.#waiting];
    this.#waiting.clear();
    this.#lastRoundMs = performance.now();
    for (const retry of retries) retry();
  }
}
