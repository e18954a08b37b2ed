/**
 * Matches the create responses of a watch stream with their requests. A member responds in request order, but Go etcd's gRPC
 * proxy does not, so it gets one request at a time. Only a member returns the watch ID that the request asked for.
 */
import type { WatchResponse } from '@quorate/proto';

/** High enough not to collide with the IDs of a server that ignores the requested ones and counts from 0. */
export const FIRST_WATCH_ID = 1_000_000;

export class WatchCreations<T> {
  readonly #send: (watch: T, watchId: number) => void;
  #sent: { readonly watch: T; readonly watchId: number }[] = [];
  #queued: T[] = [];
  #nextId = FIRST_WATCH_ID;
  /** The present stream is known to respond in order. */
  #isOrdered = false;
  /** Whether several create requests may be in flight before the stream is known to respond in order. */
  #expectsOrder: boolean;

  constructor(send: (watch: T, watchId: number) => void, { expectsOrder }: { expectsOrder: boolean }) {
    this.#send = send;
    this.#expectsOrder = expectsOrder;
  }

  add(watch: T): void {
    this.#queued.push(watch);
    this.sendQueued();
  }

  /** Whether a create response may belong to several requests. The stream must then be replaced, once. */
  isAmbiguous({ watchId }: WatchResponse): boolean {
    this.#isOrdered ||= watchId === this.#sent[0]?.watchId;
    this.#expectsOrder = this.#isOrdered;
    return !this.#isOrdered && this.#sent.length > 1;
  }

  /** The watch that a create response belongs to. Call `sendQueued` after handling it. */
  take({ watchId }: WatchResponse): T | undefined {
    const first = this.#sent.shift();
    this.#isOrdered ||= watchId === first?.watchId;
    return first?.watch;
  }

  /** @returns whether any request was sent */
  sendQueued(): boolean {
    const mayOverlap = this.#isOrdered || this.#expectsOrder;
    const watches = this.#queued.splice(0, mayOverlap ? this.#queued.length : 1 - this.#sent.length);
    for (const watch of watches) {
      const watchId = this.#nextId++;
      this.#sent.push({ watch, watchId });
      this.#send(watch, watchId);
    }
    return watches.length > 0;
  }

  /** Forgets the present stream. @returns the watches that have had no response */
  reset(): T[] {
    const unanswered = [...this.#sent.map(({ watch }) => watch), ...this.#queued];
    this.#sent = [];
    this.#queued = [];
    this.#nextId = FIRST_WATCH_ID;
    this.#isOrdered = false;
    return unanswered;
  }
}
