// A queue of outgoing messages, bounded by count and by payload size.
import { BoundedQueue } from '@quorate/base';
import { type Message, payloadBytes } from '@quorate/raft';

function payloadOf(message: Message): number {
  return payloadBytes(message.entries) + (message.snapshot?.data.length ?? 0);
}

export class MessageQueue {
  readonly #queue: BoundedQueue<Message>;
  readonly #maxBytes: number;
  #bytes = 0;

  constructor(maxMessages: number, maxBytes: number) {
    this.#queue = new BoundedQueue(maxMessages);
    this.#maxBytes = maxBytes;
  }

  get length(): number {
    return this.#queue.length;
  }

  /** Returns false if the queue is full. An empty queue accepts a message of any size. */
  push(message: Message): boolean {
    const bytes = payloadOf(message);
    if (this.#queue.length > 0 && this.#bytes + bytes > this.#maxBytes) return false;
    if (!this.#queue.push(message)) return false;
    this.#bytes += bytes;
    return true;
  }

  shift(): Message | undefined {
    const message = this.#queue.shift();
    if (message !== undefined) this.#bytes -= payloadOf(message);
    return message;
  }

  clear(): void {
    this.#queue.clear();
    this.#bytes = 0;
  }
}
