// Converts watch responses to JSON lines. Events that several watchers share are converted only once. It relies on how
// WatchSender builds a response: the events come last, and each part holds whole fields. Watchers of a large batch get the same
// parts, which never change.
import { equalBytes } from '@quorate/base';
import { cursor, ExactWatchResponse, readTag, skipField, toJson } from '@quorate/proto';
import { type MessageBytes, messageLength } from '@quorate/wire';
import { PENDING_EVENTS_BYTES } from '../../contracts/memory.ts';
import type { ResponseMemory } from '../v3/response-memory/response-memory.ts';
import { ENCODED_LINE_CHARS, JSON_AT_ONCE_BYTES, KEPT_PART_BYTES, RECENT_WATCH_LINES } from './limits.ts';

/** `events = 11`, length-delimited. */
const EVENTS_TAG = 0x5a;
const EVENTS_START = '"events":[';
const LINE_END = ']}}\n';

interface EventsResponse {
  /** The fields before the events. */
  readonly head: Uint8Array;
  readonly parts: readonly Uint8Array[];
  /** The parts are valid only during the call that sends them. */
  readonly isBorrowed?: true;
}

/** A JSON line that is charged to the memory budget, because it waits for a slow client or is too long to write in one step. */
export interface ReservedLine {
  readonly bytes: number;
  pieces(beginChunk?: (bytes: number) => void): Iterator<string | Uint8Array, unknown>;
  /** Returns its memory to the budget. */
  release(): void;
}

/** Undefined if the response has no events, or if it is one large buffer, which its sender may reuse. */
export function splitResponse(message: MessageBytes): EventsResponse | undefined {
  if (!(message instanceof Uint8Array)) {
    const at = message.findIndex((part) => part[0] === EVENTS_TAG);
    return at < 0 ? undefined : { head: Buffer.concat(message.slice(0, at)), parts: message.slice(at) };
  }
  if (message.length > JSON_AT_ONCE_BYTES) return undefined;
  for (let at = 0; at < message.length;) {
    const tag = readTag(message, at, message.length);
    if (tag === EVENTS_TAG)
      return { head: message.subarray(0, at), parts: [message.subarray(at)], isBorrowed: true };
    at = skipField(message, cursor.pos, message.length, tag);
  }
  return undefined;
}

interface RecentLine {
  readonly message: Buffer;
  readonly headBytes: number;
  readonly line: string;
  /** The line as bytes, cached when a long line is used a second time. */
  encoded: Buffer | undefined;
}

interface PartText {
  /** The events, each after a comma. Undefined once it is evicted. */
  text: Buffer | undefined;
  readonly bytes: number;
}

export class WatchJson {
  /** The newest comes first. Small batches are encoded in reused memory, so they are recognized by their contents. */
  readonly #recent: RecentLine[] = [];
  readonly #texts = new WeakMap<Uint8Array, PartText>();
  /**
   * The sizes of the cached texts, oldest first.
   * The references are weak, so a text is garbage-collected together with its part.
   */
  readonly #cached = new Map<WeakRef<PartText>, number>();
  #freeBytes: number;
  /** How many queued responses hold each part. */
  readonly #holders = new Map<Uint8Array, number>();

  constructor(maxCachedBytes = PENDING_EVENTS_BYTES) {
    this.#freeBytes = maxCachedBytes;
  }

  /** The whole line of a response of at most JSON_AT_ONCE_BYTES. */
  line(response: EventsResponse): string | Uint8Array {
    const { head, parts } = response;
    if (parts.length > 1) return Buffer.concat([...this.#pieces(response)] as Uint8Array[]);
    const events = parts[0] as Uint8Array;
    for (const recent of this.#recent) {
      const { message, headBytes, line } = recent;
      if (!endsWith(message, headBytes, events)) continue;
      if (!equalBytes(message.subarray(0, headBytes), head))
        return lineStart(head) + line.slice(line.indexOf(EVENTS_START) + EVENTS_START.length);
      if (line.length > ENCODED_LINE_CHARS) recent.encoded ??= Buffer.from(line);
      return recent.encoded ?? line;
    }
    const message = Buffer.concat([head, events]);
    const line = `{"result":${jsonOf(message)}}\n`;
    const count = this.#recent.unshift({ message, headBytes: head.length, line, encoded: undefined });
    if (count > RECENT_WATCH_LINES) this.#recent.pop();
    return line;
  }

  /** Undefined if the response does not fit `memory`. */
  reserve(response: EventsResponse, memory: ResponseMemory): ReservedLine | undefined {
    const bytes = messageLength(response.parts);
    if (response.isBorrowed || bytes < KEPT_PART_BYTES) {
      const line = this.line(response);
      if (!memory.tryTake(line.length)) return undefined;
      return { bytes: line.length, pieces: () => [line].values(), release: () => memory.give(line.length) };
    }
    const release = this.#hold(response, memory);
    return release && { bytes, pieces: (beginChunk) => this.#pieces(response, beginChunk), release };
  }

  /** The line in short steps. With `beginChunk`, the first steps only measure it, and their pieces are empty. */
  *#pieces(
    { head, parts }: EventsResponse,
    beginChunk?: (bytes: number) => void,
  ): Generator<'' | Uint8Array, void> {
    const start = Buffer.from(lineStart(head));
    let commaBytes = 1;
    if (beginChunk !== undefined) {
      let bytes = start.length - commaBytes + LINE_END.length;
      for (const part of parts) {
        bytes += this.#texts.get(part)?.bytes ?? this.#convert(part).length;
        yield '';
      }
      beginChunk(bytes);
    }
    yield start;
    for (const part of parts) {
      const text = this.#texts.get(part)?.text ?? this.#convert(part);
      for (let at = commaBytes; at < text.length; at += JSON_AT_ONCE_BYTES)
        yield text.subarray(at, at + JSON_AT_ONCE_BYTES);
      commaBytes = 0;
    }
    yield Buffer.from(LINE_END);
  }

  /** Charges the parts that no other response holds. @returns the function that releases them, or undefined if they do not fit */
  #hold({ parts }: EventsResponse, memory: ResponseMemory): (() => void) | undefined {
    const holders = this.#holders;
    if (!memory.tryTake(parts.reduce((sum, part) => sum + (holders.has(part) ? 0 : part.length), 0)))
      return undefined;
    for (const part of parts) holders.set(part, (holders.get(part) ?? 0) + 1);
    return () => {
      for (const part of parts) {
        const others = (holders.get(part) as number) - 1;
        if (others > 0) holders.set(part, others);
        else if (holders.delete(part)) memory.give(part.length);
      }
    };
  }

  #convert(part: Uint8Array): Buffer {
    const text = Buffer.from(`,${jsonOf(part).slice(`{${EVENTS_START}`.length, -']}'.length)}`);
    this.#freeBytes -= text.length;
    for (const [reference, bytes] of this.#cached) {
      const oldest = reference.deref();
      if (oldest !== undefined && this.#freeBytes >= 0) break;
      if (oldest !== undefined) oldest.text = undefined;
      this.#cached.delete(reference);
      this.#freeBytes += bytes;
    }
    const converted = { text, bytes: text.length };
    this.#texts.set(part, converted);
    this.#cached.set(new WeakRef(converted), text.length);
    return text;
  }
}

/** Whether `message` from `start` on equals `events`. Most events differ early, which is seen faster without a native call. */
function endsWith(message: Buffer, start: number, events: Uint8Array): boolean {
  if (message.length - start !== events.length) return false;
  const early = Math.min(events.length, 96);
  for (let at = 0; at < early; at++) if (message[start + at] !== events[at]) return false;
  return early === events.length || equalBytes(message.subarray(start), events);
}

function jsonOf(fields: Uint8Array): string {
  return toJson(ExactWatchResponse, ExactWatchResponse.decode(fields));
}

function lineStart(head: Uint8Array): string {
  const json = jsonOf(head);
  return `{"result":${json.slice(0, -1)}${json === '{}' ? '' : ','}${EVENTS_START}`;
}
