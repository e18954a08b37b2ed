// The one way in which a call waits for an event: within a count and a memory budget, and only until it is cancelled. Every front
// end cancels a call at its deadline. DESIGN.md lists the waits.
import { type Clock, type EtcdError, errors, refusedBy, type Timer } from '@quorate/base';
import type { CallContext } from '@quorate/wire';
import type { Sickness } from '../../contracts/fitness.ts';
import type { ReadSink } from '../../contracts/member-api.ts';
import { maxWaitingCalls, maxWaitingRequestBytes, usualRequestBytes } from './limits.ts';

export type WaitingCall = Pick<CallContext, 'cancelled' | 'onCancel'>;

/** Either `ready` or `failed` is called, once. A cancellation is the failure `requestCanceled`. */
export interface Waiter extends Omit<ReadSink, 'cancelled'> {
  readonly call: WaitingCall;
  /** Its position in the order in which `release` resumes waiters. Set for a call that has already waited elsewhere. */
  readonly arrival?: number;
}

/** A handle for a waiter. A queue or a promise may keep it after the wait, because it then no longer references the request. */
export class Place<Held extends Waiter = Waiter> implements ReadSink {
  /** Undefined once the wait is over. */
  waiter: Held | undefined;
  #vacate: (() => void) | undefined;
  #timer: Timer | undefined;

  constructor(waiter: Held, vacate: () => void) {
    this.waiter = waiter;
    this.#vacate = vacate;
  }

  get cancelled(): boolean {
    return this.waiter === undefined;
  }

  readonly ready = (): void => {
    if (this.waiter?.call.cancelled) this.failed(errors.requestCanceled);
    else this.leave()?.ready();
  };

  readonly failed = (error: EtcdError): void => this.leave()?.failed(error);

  shed(sickness: Sickness): boolean {
    if (this.waiter?.shed?.(sickness) === true) this.leave();
    return this.cancelled;
  }

  /** Calls `action` if the wait lasts this long. */
  after(clock: Clock, delayMs: number, action: () => void): void {
    this.#timer = clock.setTimer(delayMs, action);
  }

  /** Ends the wait without telling the waiter. */
  leave(): Held | undefined {
    const { waiter } = this;
    this.#timer?.cancel();
    this.#vacate?.();
    this.waiter = this.#vacate = this.#timer = undefined;
    return waiter;
  }
}

export class WaitingRoom<Held extends Waiter = Waiter> {
  /** In the order of arrival. */
  readonly places: Set<Place<Held>> = new Set();
  readonly #capacity: number;
  #heldBytes = 0;

  constructor(capacity: number = maxWaitingCalls) {
    this.#capacity = capacity;
  }

  /** One large request always fits. */
  hasRoomFor(bytes: number): boolean {
    if (this.places.size >= this.#capacity) return false;
    if (bytes <= usualRequestBytes || this.#heldBytes === 0) return true;
    return this.#heldBytes + bytes <= maxWaitingRequestBytes;
  }

  /** @returns undefined if there is no room. The waiter has then failed with `tooManyRequests`. */
  hold(waiter: Held, bytes = 0): Place<Held> | undefined {
    if (!this.hasRoomFor(bytes))
      return void waiter.failed(refusedBy('waiting-requests', errors.tooManyRequests));
    const { call } = waiter;
    const { onCancel } = call;
    const countedBytes = bytes > usualRequestBytes ? bytes : 0;
    const cancel = (): void => {
      place.failed(errors.requestCanceled);
      onCancel?.();
    };
    const place: Place<Held> = new Place(waiter, () => {
      this.places.delete(place);
      this.#heldBytes -= countedBytes;
      if (call.onCancel === cancel) call.onCancel = onCancel;
    });
    this.places.add(place);
    this.#heldBytes += countedBytes;
    call.onCancel = cancel;
    return place;
  }

  release(): void {
    const places = [...this.places].sort((a, b) => (a.waiter?.arrival ?? 0) - (b.waiter?.arrival ?? 0));
    for (const { ready } of places) ready();
  }

  /** Ends every wait in a deferred callback, because most callers run inside the Raft loop. */
  releaseSoon(clock: Clock): void {
    for (const { ready } of this.places) clock.defer(ready);
  }
}
