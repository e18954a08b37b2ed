// The connection's receive window (RFC 9113 §6.9), and the accounting of its buffered data. A connection that exceeds
// its share of the memory budget gets no window updates.

import type { WireLimits } from '../limits.ts';
import { type FrameOutput, writeWindowUpdate } from './control-frames.ts';
import { ConnectionError, DEFAULT_WINDOW_BYTES, ErrorCode } from './frame.ts';
import type { SharedBudget } from './shared-budget.ts';

export class ReceiveWindow {
  readonly #sender: FrameOutput;
  readonly #wholeBytes: number;
  readonly #budget: SharedBudget;
  #leftBytes = DEFAULT_WINDOW_BYTES;
  #stopped = false;
  /** Received bytes held for incomplete messages, paused readers and long request heads, over all streams. */
  heldBytes = 0;

  /** @param budget shared by all connections */
  constructor(sender: FrameOutput, limits: WireLimits, budget: SharedBudget) {
    this.#sender = sender;
    this.#wholeBytes = limits.connectionWindowBytes;
    this.#budget = budget;
  }

  /** Raises the window from the protocol's initial size to the configured one. */
  open(): void {
    const more = this.#wholeBytes - DEFAULT_WINDOW_BYTES;
    this.#leftBytes = this.#wholeBytes;
    if (more > 0) writeWindowUpdate(this.#sender, 0, more);
  }

  /** Charges a DATA frame of any stream to the window. @throws ConnectionError */
  take(bytes: number): void {
    this.#leftBytes -= bytes;
    if (this.#leftBytes < 0) {
      throw new ConnectionError(ErrorCode.flowControlError, 'connection window exceeded');
    }
  }

  /** Sends a WINDOW_UPDATE once half the window is used, unless the connection buffers too much. */
  credit(): void {
    const used = this.#wholeBytes - this.#leftBytes;
    if (used * 2 < this.#wholeBytes || this.#stopped || this.holdsTooMuch) return;
    this.#leftBytes += used;
    writeWindowUpdate(this.#sender, 0, used);
  }

  get holdsTooMuch(): boolean {
    return this.heldBytes > this.#budget.shareBytes;
  }

  /** Charges buffered bytes to the budget. */
  hold(bytes: number): void {
    this.heldBytes += bytes;
    this.#budget.hold(bytes);
  }

  release(bytes: number): void {
    this.heldBytes -= bytes;
    this.#budget.release(bytes);
    this.credit();
  }

  /** Stops window updates when the connection has closed. */
  stop(): void {
    this.#stopped = true;
  }
}
