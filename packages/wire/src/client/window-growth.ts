// Sizes a stream's receive window by what its reader takes in one round trip. A fast reader on a long link gets a large
// window, and a slow reader keeps a small one. It needs no pings, which servers limit.
import { MAX_WINDOW_BYTES } from '../h2/frame.ts';
import { MAX_WINDOW_GROWTH, WINDOW_ROUND_TRIPS } from '../limits.ts';

export class WindowGrowth {
  readonly #maxBytes: number;
  #periodEndMs = Number.NEGATIVE_INFINITY;
  #periodBytes = 0;

  constructor(initialBytes: number) {
    this.#maxBytes = Math.min(initialBytes * MAX_WINDOW_GROWTH, MAX_WINDOW_BYTES);
  }

  /** Counts bytes that the reader has taken, and returns the window that its rate needs. */
  measure(bytes: number, nowMs: number, roundTripMs: number): number {
    if (nowMs >= this.#periodEndMs) {
      this.#periodEndMs = nowMs + roundTripMs;
      this.#periodBytes = 0;
    }
    this.#periodBytes += bytes;
    return Math.min(this.#periodBytes * WINDOW_ROUND_TRIPS, this.#maxBytes);
  }
}
