// The memory budget of large responses, from when they are built until they are sent. Clients control how many there
// are and how fast they are read, so a read that does not fit waits or is rejected.
//
// The response to a write is never rejected, because clients would conclude that the write was not applied. Far over
// budget it is dropped with UNAVAILABLE, which tells the client that the outcome is unknown.
import { countRefusal, EtcdError, GrpcCode } from '@quorate/base';
import type { UnaryCall } from '@quorate/wire';
import { countedResponseBytes, rangeAtOnceBytes, smallRangesShare, writeResponsesShare } from '../limits.ts';

export const responseBufferFull = new EtcdError(
  GrpcCode.ResourceExhausted,
  'etcdserver: response buffer limit exceeded',
);

export const responseDropped = new EtcdError(
  GrpcCode.Unavailable,
  'etcdserver: the request was applied, but its response was dropped: response buffer limit exceeded',
);

export class ResponseMemory {
  readonly #maxBytes: number;
  #heldBytes = 0;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  get heldBytes(): number {
    return this.#heldBytes;
  }

  /** Whether the budget is exceeded. Large allocations must then wait. */
  get isFull(): boolean {
    return this.#heldBytes > this.#maxBytes;
  }

  /**
   * `isFull` for a range that holds `rangeBytes`. Small ranges get a higher limit. They cannot be exempt, because their number is
   * unbounded.
   */
  isFullFor(rangeBytes: number): boolean {
    return this.#heldBytes > this.#maxBytes * (rangeBytes > rangeAtOnceBytes ? 1 : smallRangesShare);
  }

  /** Whether `bytes` would fit an otherwise unused budget. */
  mayHold(bytes: number): boolean {
    return bytes <= this.#maxBytes;
  }

  /** Charges `bytes` to the budget until `give`. */
  take(bytes: number): void {
    this.#heldBytes += bytes;
  }

  give(bytes: number): void {
    this.#heldBytes -= bytes;
  }

  /** `take`, if the bytes fit the budget. */
  tryTake(bytes: number): boolean {
    if (this.#heldBytes + bytes > this.#maxBytes) return false;
    this.#heldBytes += bytes;
    return true;
  }

  /** Whether an already encoded read response of this size may be sent. */
  hasRoomFor(bytes: number): boolean {
    return bytes < countedResponseBytes || this.#heldBytes + bytes <= this.#maxBytes;
  }

  /**
   * Sends an already encoded response and charges it until it is sent. Reads must check `hasRoomFor` first, because a
   * response that is dropped here reports the request as applied.
   */
  reply(call: UnaryCall, message: readonly Uint8Array[]): void {
    let bytes = 0;
    for (let at = 0; at < message.length; at++) bytes += (message[at] as Uint8Array).length;
    if (bytes < countedResponseBytes) {
      call.reply(message);
      return;
    }
    if (this.#heldBytes + bytes > this.#maxBytes * writeResponsesShare) {
      countRefusal('response-buffer');
      call.fail(responseDropped.code, responseDropped.message);
      return;
    }
    this.take(bytes);
    call.reply(message, () => this.give(bytes));
  }
}
