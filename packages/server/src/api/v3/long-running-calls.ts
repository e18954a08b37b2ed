// Calls that may wait indefinitely. They are ended at shutdown, so that clients fail over at once and the member does
// not wait for them.
import type { ServerStream } from '@quorate/wire';

/**
 * Keeps a stream open while a snapshot is installed, then passes it to the new member instance, whose handler resumes
 * from `stream.state`. For a server-streaming call, `request` is replayed.
 */
export type CarryStream = (stream: ServerStream, request?: Uint8Array) => void;

type End = (carry?: CarryStream) => void;

export class LongRunningCalls {
  readonly #callbacks = new Set<End>();
  #isStopped = false;

  get size(): number {
    return this.#callbacks.size;
  }

  /** Calls `end` at shutdown, or immediately if it has begun. */
  add(end: End): void {
    if (this.#isStopped) end();
    else this.#callbacks.add(end);
  }

  delete(end: End): void {
    this.#callbacks.delete(end);
  }

  endAll(carry?: CarryStream): void {
    this.#isStopped = true;
    for (const end of this.#callbacks) end(carry);
    this.#callbacks.clear();
  }
}
