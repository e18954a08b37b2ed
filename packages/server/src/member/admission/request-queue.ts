// A fair queue of requests with a capacity. It refuses the heaviest caller when it is full, and reports who waits.

import { type Clock, countRefusal, coverageMark } from '@quorate/base';
import { userOf } from './caller-names.ts';
import { FairQueue } from './fair-queue.ts';
import type { HeldBack, HeldBackConnection, QueuedCaller, QueueName } from './held-back.ts';
import { maxQueuedBytes, queuedRequestOverheadBytes } from './limits.ts';

/** The name of the share that a request counts against. Callers without a login or a certificate are grouped by host. */
export function shareOf(caller: QueuedCaller): string {
  return userOf(caller) || caller.peer.remoteAddress;
}

interface Entry<Request> {
  readonly request: Request;
  readonly size: number;
  readonly order: number;
  readonly sinceMs: number;
  readonly counts: HeldBackConnection;
}

export interface RequestQueueOptions<Request> {
  readonly name: QueueName;
  readonly clock: Clock;
  readonly heldBack: HeldBack;
  readonly capacity: number;
  /** Tells a request's caller that the queue is full. */
  readonly refuse: (request: Request) => void;
}

export class RequestQueue<Request> {
  readonly #options: RequestQueueOptions<Request>;
  readonly #entries = new FairQueue<Entry<Request>>();

  constructor(options: RequestQueueOptions<Request>) {
    this.#options = options;
  }

  get length(): number {
    return this.#entries.length;
  }

  get isReady(): boolean {
    return this.#entries.isReady;
  }

  firstOf({ peer }: QueuedCaller): Request | undefined {
    return this.length === 0 ? undefined : this.#entries.firstOf(peer)?.request;
  }

  resume(): void {
    this.#entries.resume();
  }

  /** May refuse this request or others before it returns. */
  add(caller: QueuedCaller, request: Request, bytes: number, share = shareOf(caller), order = 0): void {
    const { name, clock, heldBack, capacity } = this.#options;
    const entries = this.#entries;
    const sinceMs = clock.nowMs();
    const counts = heldBack.entered(name, caller, sinceMs);
    entries.push(share, caller.peer, {
      request,
      size: bytes + queuedRequestOverheadBytes,
      order,
      sinceMs,
      counts,
    });
    while (entries.length > capacity || (entries.size > maxQueuedBytes && entries.length > 1)) {
      coverageMark('a full queue refuses its heaviest caller');
      const evicted = entries.evict() as Entry<Request>;
      countRefusal('waiting-requests');
      heldBack.refused(evicted.counts);
      this.#options.refuse(this.#leave(evicted, sinceMs));
    }
  }

  /** The request whose turn it is. Report its cost with `charge`. */
  next(nowMs: number, mustStay?: (entry: { readonly request: Request }) => boolean): Request | undefined {
    const entry = this.#entries.shift(mustStay);
    return entry && this.#leave(entry, nowMs);
  }

  charge(units: number): void {
    this.#entries.charge(units);
  }

  /** Removes the matching requests. The predicate must not change the queue. */
  extract(matches: (request: Request) => boolean): Request[] {
    const nowMs = this.#options.clock.nowMs();
    return this.#entries.extract(({ request }) => matches(request)).map((entry) => this.#leave(entry, nowMs));
  }

  /** Removes the requests that have expired, and counts them as refused. */
  expire(hasExpired: (request: Request, waitedMs: number) => boolean): Request[] {
    const { clock, heldBack } = this.#options;
    const nowMs = clock.nowMs();
    const expired = this.#entries.extract(({ request, sinceMs }) => hasExpired(request, nowMs - sinceMs));
    for (const { counts } of expired) heldBack.refused(counts);
    return expired.map((entry) => this.#leave(entry, nowMs));
  }

  #leave({ request, sinceMs, counts }: Entry<Request>, nowMs: number): Request {
    this.#options.heldBack.left(counts, Math.max(0, nowMs - sinceMs));
    return request;
  }
}
