// `repeated Event events = 11` of a WatchResponse, encoded once for all watchers that receive the same events.
import { type Allocator, emptyBytes, refusedBy, Scratch } from '@quorate/base';
import { eventFieldSize, type WatchEvent, writeEventField } from '@quorate/storage';
import type { ServerStream } from '@quorate/wire';
import { answerTooLarge } from '../../../state/apply/range.ts';
import { eventPieceBytes, maxPiecesPerEvent, reusedBatchBytes } from '../limits.ts';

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

interface Piece {
  readonly events: readonly WatchEvent[];
  readonly bytes: Uint8Array;
}

class EncodedBatch {
  /** Keyed by their first event. Pieces never change, and are kept as long as any watcher may still receive that event. */
  readonly pieces = new WeakMap<WatchEvent, Piece[]>();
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
  /**
   * The nesting depth of `send`. Sending to one stream may let another drain and encode its own batch, which must not reuse
   * memory that is still being sent.
   */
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

  /**
   * The same bytes as `get`, but split into pieces if they are large, because one revision's events may take gigabytes.
   * @throws EtcdError answerTooLarge
   */
  getParts(events: readonly WatchEvent[], withPrev: boolean): Uint8Array[] {
    const last = withPrev ? this.#withPrev : this.#plain;
    if (events === last.events || !(events.some(isRun) || takeAtLeast(events, withPrev, reusedBatchBytes)))
      return [this.get(events, withPrev)];
    if (takeAtLeast(events, withPrev, this.#maxBytes + 1)) throw refusedBy('response-size', answerTooLarge);
    return this.getPieces(events, withPrev);
  }

  /** Batches share the pieces that they have in common, so slow clients do not hold a copy each. */
  getPieces(events: readonly WatchEvent[], withPrev: boolean): Uint8Array[] {
    const { pieces } = withPrev ? this.#withPrev : this.#plain;
    const parts: Uint8Array[] = [];
    for (let at = 0; at < events.length;) {
      const known = pieces.get(events[at]!) ?? [];
      let piece = known.find((one) => one.events.every((event, offset) => event === events[at + offset]));
      if (piece === undefined) {
        piece = makePiece(events, withPrev, at, pieces);
        pieces.set(events[at]!, [...known.slice(0, maxPiecesPerEvent - 1), piece]);
      }
      parts.push(piece.bytes);
      at += piece.events.length;
    }
    return parts;
  }

  /** Releases the cached batch, which may be large. Called when the last watch stream closes. */
  clear(): void {
    this.#plain = new EncodedBatch();
    this.#withPrev = new EncodedBatch();
  }
}

/**
 * Encodes the events from `from` on as one piece. It ends before the next cached piece, so that batches that start at different
 * events share the rest. A large run (an event with `runLength`) is already encoded, and is not copied.
 */
function makePiece(
  all: readonly WatchEvent[],
  withPrev: boolean,
  from: number,
  known: EncodedBatch['pieces'],
): Piece {
  const first = all[from]!;
  let to = from + 1;
  for (
    let size = eventFieldSize(first, withPrev);
    size < eventPieceBytes && to < all.length && !known.has(all[to]!);
  )
    size += eventFieldSize(all[to++]!, withPrev);
  const events = all.slice(from, to);
  if (events.length > 1 || !isRun(first)) return { events, bytes: layOutEvents(events, withPrev) };
  return { events, bytes: withPrev ? first.encodedWithPrev : first.encoded };
}

/** Whether two arrays hold the same events. Watchers that are catching up each have their own array. */
function isSame(events: readonly WatchEvent[], cached: readonly WatchEvent[] | undefined): boolean {
  if (events === cached) return true;
  if (cached === undefined || events.length !== cached.length) return false;
  for (let i = 0; i < events.length; i++) if (events[i] !== cached[i]) return false;
  return true;
}
