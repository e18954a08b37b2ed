// Measures how long a peer has made no progress. It is polled, so its resolution is the sweep interval.

import type { Socket } from 'node:net';

export class StallTimer {
  #sinceMs = -1;
  #progress = 0;

  /**
   * @param waiting whether any data is pending
   * @param progress a counter that changes whenever the peer makes progress
   * @returns the milliseconds since the first poll that saw pending data at this value of `progress`
   */
  stalledMs(waiting: boolean, progress: number, nowMs: number): number {
    if (!waiting) {
      this.#sinceMs = -1;
      return 0;
    }
    if (this.#sinceMs < 0 || progress !== this.#progress) {
      this.#sinceMs = nowMs;
      this.#progress = progress;
    }
    return nowMs - this.#sinceMs;
  }
}

interface Handle {
  /** The bytes of pending writes that the kernel has not accepted. */
  readonly writeQueueSize: number;
  readonly bytesWritten: number;
  /** With TLS, the underlying handle. */
  readonly _parent?: Handle;
}

/**
 * Detects write stalls on a socket, for any protocol. It reads the native handle, because `net.Socket` counts a large
 * write only on completion, and does not count writes through a TLS socket that wraps it.
 */
export class SocketStallTimer {
  readonly #socket: Socket;
  readonly #watch = new StallTimer();

  constructor(socket: Socket) {
    this.#socket = socket;
  }

  /** The milliseconds for which the kernel has accepted none of the pending output. */
  stalledMs(nowMs: number): number {
    const { _handle: own } = this.#socket as unknown as { readonly _handle: Handle | null };
    if (own === null) return 0;
    const { writeQueueSize, bytesWritten } = own._parent ?? own;
    return this.#watch.stalledMs(writeQueueSize > 0, bytesWritten - writeQueueSize, nowMs);
  }
}
