// Holds responses back until their audit records are written.
import type { MessageBytes, ServerStream } from '@quorate/wire';

/** Runs actions in order, each after everything that was awaited before it. */
export class HeldOutput {
  #last: Promise<unknown> | undefined;
  readonly #onReleased: () => void;

  constructor(onReleased: () => void) {
    this.#onReleased = onReleased;
  }

  get isHeld(): boolean {
    return this.#last !== undefined;
  }

  /** @param completion the result of a `Complete` */
  waitFor(completion: unknown): void {
    if (completion instanceof Promise) this.#append(() => completion);
  }

  run(action: () => void): void {
    if (this.isHeld) this.#append(action);
    else action();
  }

  #append(step: () => unknown): void {
    const last = (this.#last ?? Promise.resolve()).then(step).then(() => {
      if (this.#last !== last) return;
      this.#last = undefined;
      this.#onReleased();
    });
    this.#last = last;
  }
}

/** A sender may reuse its buffers as soon as its call returns. */
export function copyOf(message: MessageBytes): Uint8Array {
  return Buffer.concat(message instanceof Uint8Array ? [message] : message);
}

const heldStreams = new WeakMap<ServerStream, HeldOutput>();

/** Delays whatever is sent on the stream from now on, until `completion` resolves. Its handler sees that as back pressure. */
export function holdStream(stream: ServerStream, completion: unknown): void {
  if (completion instanceof Promise) (heldStreams.get(stream) ?? intercept(stream)).waitFor(completion);
}

/** Changes the stream in place, because its handler already has it, and streams without an audit record should pay nothing. */
function intercept(stream: ServerStream): HeldOutput {
  const [send, sendPacked, end] = [
    stream.send.bind(stream),
    stream.sendPacked.bind(stream),
    stream.end.bind(stream),
  ];
  let owesDrain = false;
  const output = new HeldOutput(() => {
    if (!owesDrain || stream.cancelled) return;
    owesDrain = false;
    stream.onDrain?.();
  });
  const sendLater = (bytes: Uint8Array, deliver: (bytes: Uint8Array) => boolean): false => {
    output.run(() => {
      owesDrain = deliver(bytes);
    });
    return false;
  };
  stream.send = (message) => (output.isHeld ? sendLater(copyOf(message), send) : send(message));
  stream.sendPacked = (messages, count) =>
    output.isHeld
      ? sendLater(copyOf(messages), (bytes) => sendPacked(bytes, count))
      : sendPacked(messages, count);
  stream.end = (code, message) =>
    output.run(() => {
      owesDrain = false;
      end(code, message);
    });
  heldStreams.set(stream, output);
  return output;
}
