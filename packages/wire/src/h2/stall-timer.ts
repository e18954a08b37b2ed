// How long a peer has taken nothing of what waits for it. Asked by the regular sweeps, which is as exact as it gets.

import type { Socket } from 'node:net';

export class StallTimer {
  #sinceMs = -1;
  #progress = 0;

  /**
   * @param waiting whether there is anything to take
   * @param progress a number that changes whenever some of it was taken
   * @returns milliseconds since the first look that found both as they are now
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
  /** What is left of the write the kernel is at. */
  readonly writeQueueSize: number;
  readonly bytesWritten: number;
  /** With TLS: the handle below. */
  readonly _parent?: Handle;
}

/**
 * The same for the kernel's side of a socket, whatever protocol is above it. Only the socket's handle tells: the socket counts
 * a large write when it is complete, and nothing of what goes through a TLS socket on top of it.
 */
export class SocketStallTimer {
  readonly #socket: Socket;
  readonly #watch = new StallTimer();

  constructor(socket: Socket) {
    this.#socket = socket;
  }

  /** Milliseconds for which the kernel, and so the other end, has taken nothing of what was written. */
  stalledMs(nowMs: number): number {
    const { _handle: own } = this.#socket as unknown as { readonly _handle: Handle | null };
    if (own === null) return 0;
    const { writeQueueSize, bytesWritten } = own._parent ?? own;
    return this.#watch.stalledMs(writeQueueSize > 0, bytesWritten - writeQueueSize, nowMs);
  }
}
