// A unary call that reports its outcome, before the client learns it.
import { GrpcCode } from '@quorate/base';
import { ResponseHeader, services } from '@quorate/proto';
import type { MessageBytes, UnaryCall } from '@quorate/wire';
import { Attempt } from './attempt.ts';
import type { Complete, Outcome } from './completion.ts';
import { ForwardedCall } from './forwarded-call.ts';
import { copyOf } from './held-output.ts';
import { cancelledOutcome } from './policy.ts';

/** Enough for a response header (four varints) and the tag that follows it. */
const headBytes = 48;
const headerTag = 0x0a;
/** `TxnResponse.succeeded`, which is present only when true. */
const succeededTag = 0x10;

/** Reads the start of an encoded response; the rest may be hundreds of megabytes. */
function outcomeOfReply(path: string, message: MessageBytes): Outcome {
  const head = Buffer.concat(message instanceof Uint8Array ? [message] : message, headBytes);
  if (head[0] !== headerTag) return { code: GrpcCode.OK };
  const end = 2 + head.readUint8(1);
  return {
    code: GrpcCode.OK,
    revision: ResponseHeader.decode(head.subarray(2, end)).revision || undefined,
    succeeded: path === services.KV.Txn.path ? head[end] === succeededTag : undefined,
  };
}

export class ObservedCall extends ForwardedCall implements UnaryCall {
  onCancel: (() => void) | undefined;
  #complete: Complete | undefined;
  #recorded: unknown;
  /** Sends the response that waits for its audit record. */
  #held: (() => void) | undefined;

  constructor(call: UnaryCall, complete: Complete) {
    super(call);
    this.#complete = complete;
    call.onCancel = () => {
      this.#report(cancelledOutcome);
      this.onCancel?.();
    };
  }

  reply(message: MessageBytes, released?: () => void): void {
    const recorded = this.#report(outcomeOfReply(this.path, message));
    if (!(recorded instanceof Promise)) {
      this.call.reply(message, released);
      return;
    }
    const kept = released === undefined ? copyOf(message) : message;
    this.#respondAfter(recorded, () => this.call.reply(kept, released), released);
  }

  fail(code: number, message: string): void {
    if (this.call instanceof Attempt && this.call.repeat(message, this.#complete)) return;
    const recorded = this.#report(this.cancelled ? cancelledOutcome : { code, error: message });
    if (recorded instanceof Promise) this.#respondAfter(recorded, () => this.call.fail(code, message));
    else this.call.fail(code, message);
  }

  /** Only the first response is sent. A cancellation releases it. */
  #respondAfter(recorded: Promise<unknown>, respond: () => void, released?: () => void): void {
    if (this.#held !== undefined || this.cancelled) {
      released?.();
      return;
    }
    this.#held = respond;
    this.call.onCancel = () => {
      this.#held = undefined;
      released?.();
    };
    void recorded.then(() => {
      this.call.onCancel = undefined;
      this.#held?.();
    });
  }

  #report(outcome: Outcome): unknown {
    this.#recorded ??= this.#complete?.(outcome);
    this.#complete = undefined;
    return this.#recorded;
  }
}
