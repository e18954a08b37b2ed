// Bounds the memory of requests that wait before anybody knows who sent them. A request counts until its wait ends, even
// if its client has gone, because the queue that it waits in still holds it.

import { tunable } from '@quorate/base';
import { maxWaitingRequestBytes, usualRequestBytes } from './limits.ts';

export class WaitingRoom {
  #heldBytes = 0;

  /** False if there is no room. Otherwise call `leave` with the same size. */
  enter(bytes: number): boolean {
    if (bytes <= usualRequestBytes) return true;
    if (this.#heldBytes > 0 && this.#heldBytes + bytes > tunable('waitingBytes', maxWaitingRequestBytes))
      return false;
    this.#heldBytes += bytes;
    return true;
  }

  leave(bytes: number): void {
    if (bytes > usualRequestBytes) this.#heldBytes -= bytes;
  }
}
