// Runs fetch-worker.ts while there is something to fetch. A failure is not reported: the read that follows finds it itself.
import { systemClock, type Timer } from '@quorate/base';
import { TaskThread, workerUrl } from '@quorate/host';
import type { FetchedFile, FetchTasks } from './fetch-worker.ts';
import { fetchThreadIdleMs, maxPendingFetches } from './limits.ts';
import type { FetchRequest } from './types.ts';

export class FetchThread {
  /** One that has failed stays until it is idle, so that it is not started again for each fetch. */
  #thread: TaskThread<FetchTasks> | undefined;
  #pending = 0;
  #idleTimer: Timer | undefined;
  #isClosed = false;

  /** `done` runs in a later turn, and outside any promise. */
  fetch(from: FetchedFile, request: FetchRequest, done: (hasMissed: boolean) => void): void {
    this.#call(from, request).then(
      (hasMissed) => process.nextTick(done, hasMissed),
      () => setImmediate(done, false),
    );
  }

  close(): Promise<void> {
    this.#isClosed = true;
    return this.#stop();
  }

  async #call(from: FetchedFile, request: FetchRequest): Promise<boolean> {
    if (this.#isClosed || this.#pending >= maxPendingFetches) throw new Error('the fetch is skipped');
    this.#thread ??= new TaskThread('fetch', workerUrl('fetch-worker', import.meta.url), {
      maxYoungGenerationSizeMb: 2,
    });
    this.#idleTimer?.cancel();
    this.#pending++;
    try {
      return await this.#thread.call('fetch', [from, request]);
    } finally {
      if (--this.#pending === 0)
        this.#idleTimer = systemClock.setTimer(fetchThreadIdleMs, () => void this.#stop());
    }
  }

  async #stop(): Promise<void> {
    const thread = this.#thread;
    this.#thread = undefined;
    this.#idleTimer?.cancel();
    await thread?.call('stop', []).catch(() => {});
    await thread?.close();
  }
}
