import { LONG_IDLE_MS } from './limits.ts';

/** When a connection was last used. It reads both clocks, because the monotonic one can stand still while a machine is suspended. */
export class LastUse {
  readonly #monotonicMs = performance.now();
  readonly #wallMs = Date.now();

  get isLongAgo(): boolean {
    return Math.max(performance.now() - this.#monotonicMs, Date.now() - this.#wallMs) >= LONG_IDLE_MS;
  }
}
