// Receives the result of a write from the member: one small object per request, which reads `cancelled` from its call.

import type { EtcdError } from '@quorate/base';
import type { UnaryCall } from '@quorate/wire';
import type { Sickness } from '../../contracts/fitness.ts';
import type { ApplyResult, ResultSink } from '../../contracts/member-api.ts';
import { shedsWaiting, tryElsewhere } from '../dispatch/shedding.ts';
import type { V3Context } from './context.ts';

/** A sink that responds through a function shared by all calls of a method. */
export class CallSink<Result extends ApplyResult> implements ResultSink {
  readonly #context: V3Context;
  readonly #call: UnaryCall;
  readonly #respond: (call: UnaryCall, result: Result) => void;

  constructor(context: V3Context, call: UnaryCall, respond: (call: UnaryCall, result: Result) => void) {
    this.#context = context;
    this.#call = call;
    this.#respond = respond;
  }

  get cancelled(): boolean {
    return this.#call.cancelled;
  }

  done(result: ApplyResult): void {
    try {
      // A result has the kind of its op, and the op and this sink are created together.
      this.#respond(this.#call, result as Result);
    } catch (thrown) {
      // The entry has been applied completely, so only its response is lost.
      this.failed(this.#context.internalErrors.ofHandler(this.#call.path, thrown));
    }
  }

  shed(sickness: Sickness): boolean {
    if (!shedsWaiting(this.#call, sickness)) return false;
    this.failed(tryElsewhere);
    return true;
  }

  failed(error: EtcdError): void {
    this.#call.fail(error.code, error.message);
  }
}
