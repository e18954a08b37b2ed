// One attempt at a unary call. If installing a snapshot interrupts it, the member instance that starts afterwards repeats the
// call.
import type { MessageBytes, UnaryCall } from '@quorate/wire';
import type { Complete } from './completion.ts';
import { ForwardedCall } from './forwarded-call.ts';

/**
 * @param complete receives the outcome if the call ends before its next attempt
 * @returns whether the call will be repeated, so that neither its client nor its observers learn of this failure
 */
type Repeat = (message: string, complete?: Complete) => boolean;

export class Attempt extends ForwardedCall implements UnaryCall {
  onCancel: (() => void) | undefined;
  readonly repeat: Repeat;

  constructor(call: UnaryCall, repeat: Repeat) {
    super(call);
    this.repeat = repeat;
  }

  reply(message: MessageBytes, released?: () => void): void {
    this.call.reply(message, released);
  }

  fail(code: number, message: string): void {
    if (!this.repeat(message)) this.call.fail(code, message);
  }
}
