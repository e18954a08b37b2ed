// Reports what a stream's handler decides, and holds the stream's output until that is recorded. A stream gets at most one gate,
// when it first needs one, and keeps it when the member restarts to install a snapshot.
import { GrpcCode } from '@quorate/base';
import type { MessageBytes, OutputGate, ServerStream } from '@quorate/wire';
import type { Complete } from './completion.ts';
import { copyOf, HeldOutput } from './held-output.ts';
import { cancelledOutcome } from './policy.ts';

/** Delays whatever is sent on the stream from now on, until `completion` resolves. Its handler sees that as back pressure. */
export function holdStream(stream: ServerStream, completion: unknown): void {
  if (completion instanceof Promise) gateOf(stream).output.waitFor(completion);
}

/**
 * Reports OK at the first response or at `accept`, because the stream may then stay open for long. An error after that is
 * reported as a second outcome.
 */
export function observeStream(
  stream: ServerStream,
  observe: () => Complete | undefined,
): { accept(): void } | undefined {
  const complete = observe();
  if (complete === undefined) return undefined;
  const gate = gateOf(stream);
  gate.undecided = complete;
  gate.observeAgain = observe;
  return gate;
}

/**
 * For a stream that continues after a snapshot is installed: the next member instance reports its outcome. Held output stays
 * held.
 */
export function stopObserving({ gate }: ServerStream): void {
  if (gate instanceof StreamGate) gate.undecided = gate.observeAgain = undefined;
}

function gateOf(stream: ServerStream): StreamGate {
  const gate = stream.gate instanceof StreamGate ? stream.gate : new StreamGate(stream);
  stream.gate = gate;
  return gate;
}

class StreamGate implements OutputGate {
  readonly output = new HeldOutput();
  /** Receives the first outcome. Undefined once that has been reported. */
  undecided: Complete | undefined;
  observeAgain: (() => Complete | undefined) | undefined;
  readonly #stream: ServerStream;
  /**
   * The waiting messages. They are kept here and not in `output`, so that a cancellation can free them while the audit log is
   * blocked.
   */
  readonly #held: (() => boolean)[] = [];
  #isEnded = false;

  constructor(stream: ServerStream) {
    this.#stream = stream;
  }

  accept(): void {
    this.output.waitFor(this.undecided?.({ code: GrpcCode.OK }));
    this.undecided = undefined;
  }

  send(message: MessageBytes): boolean {
    this.accept();
    if (!this.output.isHeld) return this.#stream.sendNow(message);
    const copy = copyOf(message);
    return this.#hold(() => this.#stream.sendNow(copy));
  }

  sendPacked(messages: Uint8Array, count: number): boolean {
    this.accept();
    if (!this.output.isHeld) return this.#stream.sendPackedNow(messages, count);
    const copy = copyOf(messages);
    return this.#hold(() => this.#stream.sendPackedNow(copy, count));
  }

  end(code?: number, error?: string): void {
    if (this.#isEnded) return;
    this.#isEnded = true;
    if (code === undefined || code === GrpcCode.OK) this.accept();
    else this.output.waitFor((this.undecided ?? this.observeAgain?.())?.({ code, error: error ?? '' }));
    this.undecided = undefined;
    this.output.run(() => this.#stream.endNow(code, error));
  }

  closed(): void {
    this.#isEnded = true;
    this.#held.length = 0;
    this.undecided?.(cancelledOutcome);
    this.undecided = undefined;
  }

  #hold(send: () => boolean): boolean {
    if (this.#isEnded) return true;
    this.#held.push(send);
    this.output.run(this.#sendNext);
    return false;
  }

  /**
   * `onDrain` does not wait for later audit records, because a busy stream may always have one pending. If the transport is full,
   * the transport calls `onDrain` itself.
   */
  readonly #sendNext = (): void => {
    const hasRoom = this.#held.shift()?.();
    if (hasRoom && this.#held.length === 0 && !this.#isEnded) this.#stream.onDrain?.();
  };
}
