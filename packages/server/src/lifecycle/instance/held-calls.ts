// The calls that wait while a snapshot is installed, in their order of arrival.

import { type Clock, type EtcdError, errors, type Timer } from '@quorate/base';
import { maxCallsAwaitingLeader, maxWaitingRequestBytes } from '../../admission/limits.ts';
import { tryElsewhere } from '../../dispatch/shedding.ts';
import { HANDOVER_REFUSAL_MS } from '../limits.ts';

interface HeldCall {
  /** Undefined for a stream that was already open, which needs no further room. */
  readonly bytes: number | undefined;
  /** Whether its client would send it to another member. */
  readonly canMove: boolean;
  /** Numbers the unary calls, because the old member returns them in no particular order. */
  readonly arrival?: number;
  resume(): void;
  refuse(error: EtcdError): void;
}

export class HeldCalls {
  readonly #clock: Clock;
  readonly #calls = new Map<HeldCall, Timer | undefined>();
  #newCalls = 0;
  #bytes = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  add(call: HeldCall): void {
    if (call.bytes !== undefined) {
      if (this.#newCalls >= maxCallsAwaitingLeader || this.#bytes + call.bytes > maxWaitingRequestBytes) {
        call.refuse(call.canMove ? tryElsewhere : errors.tooManyRequests);
        return;
      }
      this.#newCalls++;
      this.#bytes += call.bytes;
    }
    const move = (): void => this.#take(call).refuse(tryElsewhere);
    this.#calls.set(call, call.canMove ? this.#clock.setTimer(HANDOVER_REFUSAL_MS, move) : undefined);
  }

  resumeAll(): void {
    const calls = [...this.#calls.keys()].sort((a, b) => (a.arrival ?? 0) - (b.arrival ?? 0));
    for (const call of calls) this.#take(call).resume();
  }

  refuseAll(): void {
    for (const call of [...this.#calls.keys()])
      this.#take(call).refuse(call.canMove ? tryElsewhere : errors.stopped);
  }

  #take(call: HeldCall): HeldCall {
    this.#calls.get(call)?.cancel();
    this.#calls.delete(call);
    if (call.bytes !== undefined) this.#newCalls--;
    this.#bytes -= call.bytes ?? 0;
    return call;
  }
}
