// `repeated Event events = 11` of a WatchResponse, encoded once for all watchers that receive the same events.
import { varintSize, writeVarint } from '@quorate/proto';
import { plainEventSize, type WatchEvent, writePlainEvent } from '@quorate/storage';
import { answerTooLarge } from '../../../apply/range.ts';
import { bytesTag } from '../encoding/protobuf-bytes.ts';

const eventsTag = bytesTag(11);

/** The encoded fields of events[from, to). @throws EtcdError answerTooLarge if they exceed `maxBytes` */
export function layOutEvents(
  events: readonly WatchEvent[],
  withPrev: boolean,
  from = 0,
  to = events.length,
  maxBytes = Number.POSITIVE_INFINITY,
): Uint8Array {
  let size = 0;
  for (let i = from; i < to; i++) {
    size += eventFieldSize(events[i]!, withPrev);
    if (size > maxBytes) throw answerTooLarge;
  }
  const out = Buffer.allocUnsafe(size);
  let at = 0;
  for (let i = from; i < to; i++) {
    const event = events[i]!;
    if (!isRun(event)) {
      out[at++] = eventsTag;
      at = writeVarint(out, at, eventSize(event, withPrev));
      if (!withPrev) {
        at = writePlainEvent(event, out, at);
        continue;
      }
    }
    const encoded = withPrev ? event.encodedWithPrev : event.encoded;
    out.set(encoded, at);
    at += encoded.length;
  }
  return out;
}

function eventSize(event: WatchEvent, withPrev: boolean): number {
  if (withPrev) return event.encodedWithPrev.length;
  return isRun(event) ? event.encoded.length : plainEventSize(event);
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

/** Bytes one event takes in the response. */
export function eventFieldSize(event: WatchEvent, withPrev: boolean): number {
  const length = eventSize(event, withPrev);
  return event.runLength === undefined ? 1 + varintSize(length) + length : length;
}

/**
 * Caches the last encoded batch, with and without previous values. Watchers of the same keys receive the same events
 * consecutively, so a put that reaches a thousand watchers is encoded once.
 */
export class EventsPartCache {
  readonly #maxBytes: number;
  #plainEvents: readonly WatchEvent[] | undefined;
  #plain: Uint8Array = new Uint8Array(0);
  #prevEvents: readonly WatchEvent[] | undefined;
  #prev: Uint8Array = new Uint8Array(0);

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  /** @throws EtcdError answerTooLarge */
  get(events: readonly WatchEvent[], withPrev: boolean): Uint8Array {
    if (withPrev) {
      if (!isSame(events, this.#prevEvents)) {
        this.#prev = layOutEvents(events, true, 0, events.length, this.#maxBytes);
        this.#prevEvents = events;
      }
      return this.#prev;
    }
    if (!isSame(events, this.#plainEvents)) {
      this.#plain = layOutEvents(events, false, 0, events.length, this.#maxBytes);
      this.#plainEvents = events;
    }
    return this.#plain;
  }

  /** The same bytes as `get`, but runs are not copied: a large revision may take gigabytes. @throws EtcdError answerTooLarge */
  getParts(events: readonly WatchEvent[], withPrev: boolean): Uint8Array[] {
    if (!events.some(isRun)) return [this.get(events, withPrev)];
    if (takeAtLeast(events, withPrev, this.#maxBytes + 1)) throw answerTooLarge;
    return events.map((event, at) => {
      if (!isRun(event)) return layOutEvents(events, withPrev, at, at + 1);
      return withPrev ? event.encodedWithPrev : event.encoded;
    });
  }

  /** Releases the cached batch, which may be large. Called when the last watch stream closes. */
  clear(): void {
    this.#plainEvents = undefined;
    this.#plain = new Uint8Array(0);
    this.#prevEvents = undefined;
    this.#prev = new Uint8Array(0);
  }
}

/** Whether two arrays hold the same events. Watchers that are catching up each have their own array. */
function isSame(events: readonly WatchEvent[], cached: readonly WatchEvent[] | undefined): boolean {
  if (events === cached) return true;
  if (cached === undefined || events.length !== cached.length) return false;
  for (let i = 0; i < events.length; i++) if (events[i] !== cached[i]) return false;
  return true;
}
