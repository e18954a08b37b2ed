// Runs fetch-worker.ts while there is something to fetch. A failure is not reported: the read that follows detects the failure.
import { sleep, systemClock, type Timer } from '@quorate/base';
import { TaskThread, threadOwner, workerUrl } from '@quorate/host';
import type { FetchedFile, FetchTasks } from './fetch-worker.ts';
import { fetchThreadIdleMs, fetchThreadLoadMs, maxPendingFetches } from './limits.ts';
import type { FetchRequest } from './types.ts';

export class FetchThread {
  /** A failed thread is kept until it is idle, so that it is not restarted for each fetch. */
  #thread: TaskThread<FetchTasks> | undefined;
  /**
   * Whether the thread has loaded. Until then fetches are skipped, because loading needs the thread pool, which an application
   * may have filled.
   */
  #isLoaded = false;
  /**
   * Set only when Quorate runs as a command, with no application to fill the pool. Fetches then wait briefly for the thread to
   * load, because reading a batch without a fetch can block a leader long enough to lose its leadership.
   */
  #loading: Promise<void> | undefined;
  #pending = 0;
  #idleTimer: Timer | undefined;
  #isClosed = false;

  get isLoaded(): boolean {
    return this.#isLoaded;
  }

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
    this.#thread ??= this.#start();
    this.#idleTimer?.cancel();
    this.#pending++;
    try {
      if (!this.#isLoaded) await this.#loading;
      if (!this.#isLoaded || this.#isClosed) throw new Error('the fetch is skipped');
      return await this.#thread.call('fetch', [from, request]);
    } finally {
      if (--this.#pending === 0)
        this.#idleTimer = systemClock.setTimer(fetchThreadIdleMs, () => void this.#stop());
    }
  }

  #start(): TaskThread<FetchTasks> {
    const thread = new TaskThread<FetchTasks>('fetch', workerUrl('fetch-worker', import.meta.url), {
      maxYoungGenerationSizeMb: 2,
    });
    this.#isLoaded = false;
    const loaded = thread.call('ping', []).then(
      () => {
        this.#isLoaded = true;
      },
      () => {},
    );
    if (threadOwner() === 'command')
      this.#loading = Promise.race([loaded, sleep(systemClock, fetchThreadLoadMs)]);
    return thread;
  }

  async #stop(): Promise<void> {
    const thread = this.#thread;
    this.#thread = undefined;
    this.#idleTimer?.cancel();
    if (this.#isLoaded) await thread?.call('stop', []).catch(() => {});
    await thread?.close();
  }
}
