// `repeated Event events = 11` of a WatchResponse, encoded once for all watchers that receive the same events.
import { type Allocator, emptyBytes, refusedBy, Scratch } from '@quorate/base';
import { eventFieldSize, type WatchEvent, writeEventField } from '@quorate/storage';
import type { ServerStream } from '@quorate/wire';
import { answerTooLarge } from '../../../state/apply/range.ts';

/** The encoded fields of events[from, to). @throws EtcdError answerTooLarge if they exceed `maxBytes` */
export function layOutEvents(
  events: readonly WatchEvent[],
  withPrev: boolean,
  from = 0,
  to = events.length,
  maxBytes = Number.POSITIVE_INFINITY,
  memory?: Allocator,
): Uint8Array {
  let size = 0;
  for (let i = from; i < to; i++) {
    size += eventFieldSize(events[i]!, withPrev);
    if (size > maxBytes) throw refusedBy('response-size', answerTooLarge);
  }
  const out = memory?.take(size) ?? Buffer.allocUnsafe(size);
  for (let i = from, at = 0; i < to; i++) at = writeEventField(events[i]!, withPrev, out, at);
  return out;
}

function isRun(event: WatchEvent): boolean {
  return event.runLength !== undefined;
}

/** Whether the encoded events take at least `bytes`. */
export function takeAtLeast(events: readonly WatchEvent[], withPrev: boolean, bytes: number): boolean {
  let size = 0;
  for (let at = 0; at < events.length && size < bytes; at++) size += eventFieldSize(events[at]!, withPrev);
  return size >= bytes;
}

class EncodedBatch {
  events: readonly WatchEvent[] | undefined = undefined;
  bytes = emptyBytes;
  readonly memory = new Scratch();
}

/**
 * Caches the last encoded batch, with and without previous values. Watchers of the same keys receive the same events
 * consecutively, so a put that reaches a thousand watchers is encoded once.
 */
export class EventsPartCache {
  readonly #maxBytes: number;
  #plain = new EncodedBatch();
  #withPrev = new EncodedBatch();
  /** Sending to one stream may let another drain, and so encode another batch. */
  #sendDepth = 0;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  /** Valid until another batch is encoded, so copy it or pass it to `send`. @throws EtcdError answerTooLarge */
  get(events: readonly WatchEvent[], withPrev: boolean): Uint8Array {
    const batch = withPrev ? this.#withPrev : this.#plain;
    if (isSame(events, batch.events)) return batch.bytes;
    batch.events = undefined;
    if (this.#sendDepth === 0) batch.memory.release();
    batch.bytes = layOutEvents(events, withPrev, 0, events.length, this.#maxBytes, batch.memory);
    batch.events = events;
    return batch.bytes;
  }

  /** Like `stream.send`. If the stream queues the message, the memory of its events is not reused. */
  send(
    stream: Pick<ServerStream, 'send' | 'bufferedBytes'>,
    message: readonly Uint8Array[],
    withPrev: boolean,
  ): boolean {
    const { memory } = withPrev ? this.#withPrev : this.#plain;
    this.#sendDepth++;
    try {
      return stream.send(message);
    } finally {
      this.#sendDepth--;
      if (stream.bufferedBytes > 0) memory.keep();
    }
  }

  /** The same bytes as `get`, but runs are not copied: a large revision may take gigabytes. @throws EtcdError answerTooLarge */
  getParts(events: readonly WatchEvent[], withPrev: boolean): Uint8Array[] {
    if (!events.some(isRun)) return [this.get(events, withPrev)];
    if (takeAtLeast(events, withPrev, this.#maxBytes + 1)) throw refusedBy('response-size', answerTooLarge);
    return events.map((event, at) => {
      if (!isRun(event)) return layOutEvents(events, withPrev, at, at + 1);
      return withPrev ? event.encodedWithPrev : event.encoded;
    });
  }

  /** Releases the cached batch, which may be large. Called when the last watch stream closes. */
  clear(): void {
    this.#plain = new EncodedBatch();
    this.#withPrev = new EncodedBatch();
  }
}

/** Whether two arrays hold the same events. Watchers that are catching up each have their own array. */
function isSame(events: readonly WatchEvent[], cached: readonly WatchEvent[] | undefined): boolean {
  if (events === cached) return true;
  if (cached === undefined || events.length !== cached.length) return false;
  for (let i = 0; i < events.length; i++) if (events[i] !== cached[i]) return false;
  return true;
}
