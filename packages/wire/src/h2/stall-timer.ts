// Measures how long a peer has made no progress. It is polled, so its resolution is the sweep interval.

import type { Socket } from 'node:net';
import type { Clock, Timer } from '@quorate/base';
import { hasQueuedWrites, writeProgress } from '@quorate/host/sockets';

const POLLS_PER_TIMEOUT = 4;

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

/** A timeout that restarts whenever `progress` changes. It fires up to a quarter late. */
export function setStallTimeout(
  clock: Clock,
  timeoutMs: number,
  progress: () => number,
  onStall: () => void,
): Timer {
  let last = progress();
  let idlePolls = 0;
  const poll = (): void => {
    const current = progress();
    idlePolls = current === last ? idlePolls + 1 : 0;
    last = current;
    if (idlePolls === POLLS_PER_TIMEOUT) onStall();
    else timer = clock.setTimer(timeoutMs / POLLS_PER_TIMEOUT, poll);
  };
  let timer = clock.setTimer(timeoutMs / POLLS_PER_TIMEOUT, poll);
  return { cancel: () => timer.cancel() };
}

/** Detects write stalls on a socket, for any protocol. */
export class SocketStallTimer {
  readonly #socket: Socket;
  readonly #watch = new StallTimer();

  constructor(socket: Socket) {
    this.#socket = socket;
  }

  /** The milliseconds for which the kernel has accepted none of the pending output. */
  stalledMs(nowMs: number): number {
    const isWaiting = hasQueuedWrites(this.#socket);
    return this.#watch.stalledMs(isWaiting, isWaiting ? writeProgress(this.#socket) : 0, nowMs);
  }
}
