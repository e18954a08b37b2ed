// The member's stage, from running to stopped, and the listeners for its changes.
import type { FatalError } from '@quorate/base';
import { Listeners } from './listeners.ts';

type Stage = 'running' | 'stopping' | 'failed' | 'stopped';

export class Lifecycle {
  /** Whether it has received a snapshot, so that a new member instance takes over in this process. */
  isReplaced = false;
  #stage: Stage = 'running';
  #isReady = false;
  #failure: FatalError | undefined;
  readonly #readyListeners = new Listeners<[]>();
  readonly #stoppingListeners = new Listeners<[]>();

  get isRunning(): boolean {
    return this.#stage === 'running';
  }

  get hasFailed(): boolean {
    return this.#stage === 'failed';
  }

  /** Failed or stopped. */
  get isOver(): boolean {
    return this.#stage === 'failed' || this.#stage === 'stopped';
  }

  /** Whether the member has published its attributes, which implies that it has applied all entries from before its start. */
  get isReady(): boolean {
    return this.#isReady;
  }

  /** Why the member stopped by itself, if it did. */
  get failure(): FatalError | undefined {
    return this.#failure;
  }

  onReady(listener: () => void): () => void {
    if (!this.#isReady) return this.#readyListeners.add(listener);
    listener();
    return () => {};
  }

  onStopping(listener: () => void): () => void {
    return this.#stoppingListeners.add(listener);
  }

  ready(): void {
    this.#isReady = true;
    this.#readyListeners.notify();
    this.#readyListeners.clear();
  }

  /** From here on requests are refused. */
  beginStopping(): void {
    if (this.#stage !== 'running') return;
    this.#stage = 'stopping';
    this.#stoppingListeners.notify();
    this.#stoppingListeners.clear();
  }

  failed(error: FatalError): void {
    this.beginStopping();
    this.#stage = 'failed';
    this.#failure = error;
  }

  stopped(): void {
    this.#stage = 'stopped';
  }
}
