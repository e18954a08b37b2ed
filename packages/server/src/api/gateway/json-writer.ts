// Writes large messages as JSON, in pieces and at the client's pace. Converting one in a single step would block the event loop,
// and could exceed the maximum length of a string.
import { type AnyMessageType, jsonPieces } from '@quorate/proto';
import { type HttpResponse, type MessageBytes, messageLength } from '@quorate/wire';
import type { ResponseMemory } from '../v3/response-memory/response-memory.ts';
import type { SlicedTask, Slices } from '../v3/sliced-work.ts';
import { JSON_PIECE_BYTES, KEPT_PART_BYTES } from './limits.ts';
import type { ReservedLine, WatchJson } from './watch-json.ts';

/** Shared by the large messages of all clients. */
export interface JsonWork {
  readonly slices: Slices;
  readonly memory: ResponseMemory;
  /** Set for Watch streams. */
  readonly watches?: WatchJson;
}

interface PendingText {
  /** A piece is empty if its step produced no output. */
  readonly pieces: Iterator<string | Uint8Array, unknown>;
  readonly bytes: number;
  /** Called when the message has been copied or written; undefined afterwards. */
  released: (() => void) | undefined;
  readonly done: (isWritten: boolean) => void;
}

export class JsonWriter implements SlicedTask {
  readonly #work: JsonWork;
  readonly #response: HttpResponse;
  /** The queued messages; the first is being written. */
  #texts: PendingText[] = [];
  /** 'blocked' lasts until the response drains. */
  #state: 'idle' | 'writing' | 'blocked' = 'idle';
  readonly #beginChunk: ((bytes: number) => void) | undefined;

  /** `chunkPerMessage`: each message is one HTTP chunk, as from Go etcd. Clients such as etcd3gw parse chunk by chunk. */
  constructor(work: JsonWork, response: HttpResponse, { chunkPerMessage = false } = {}) {
    this.#beginChunk = chunkPerMessage ? response.beginChunk?.bind(response) : undefined;
    this.#work = work;
    this.#response = response;
    response.on('drain', () => {
      if (this.#state !== 'blocked') return;
      this.#state = 'writing';
      work.slices.run(this);
    });
    response.on('close', () => {
      const texts = this.#texts;
      this.#texts = [];
      for (const text of texts) this.#end(text, false);
    });
  }

  get isIdle(): boolean {
    return this.#texts.length === 0;
  }

  /**
   * Queues a message, enclosed in `before` and `after`. The caller has already charged it to the memory budget.
   * @param done called once, with false if the client disconnected first
   * @param released called once when the caller may reuse the message's memory, which does not wait for the client
   */
  write(
    type: AnyMessageType,
    message: MessageBytes,
    around: readonly [before: string, after: string],
    done: (isWritten: boolean) => void,
    released?: () => void,
  ): void {
    const bytes = messageLength(message);
    const copied = (): void => release(text);
    const text: PendingText = {
      pieces: piecesOf(type, message, bytes, around, copied, this.#beginChunk),
      bytes,
      released,
      done,
    };
    this.#enqueue(text);
  }

  /** Like `write`, for a watch response. */
  writeReserved({ pieces, release: released }: ReservedLine, done: PendingText['done']): void {
    this.#enqueue({ pieces: pieces(this.#beginChunk), bytes: 0, released, done });
  }

  #enqueue(text: PendingText): void {
    this.#texts.push(text);
    if (this.#state !== 'idle') return;
    this.#state = 'writing';
    this.#work.slices.run(this);
  }

  step(): boolean {
    const [text] = this.#texts;
    if (text === undefined) {
      this.#state = 'idle';
      return false;
    }
    const piece = text.pieces.next();
    if (piece.done === true) {
      this.#texts.shift();
      this.#end(text, true);
      return true;
    }
    if (piece.value === '' || this.#response.write(piece.value)) return true;
    this.#state = 'blocked';
    return false;
  }

  #end(text: PendingText, isWritten: boolean): void {
    release(text);
    this.#work.memory.give(text.bytes);
    text.done(isWritten);
  }
}

function release(text: PendingText): void {
  const { released } = text;
  text.released = undefined;
  released?.();
}

/** The text in pieces. Each large part is copied in its own step. Small parts are copied now, because the caller may reuse them. */
function piecesOf(
  type: AnyMessageType,
  message: MessageBytes,
  length: number,
  [before, after]: readonly [string, string],
  copied: () => void,
  beginChunk: ((bytes: number) => void) | undefined,
): Iterator<string, void> {
  const bytes = Buffer.allocUnsafeSlow(length);
  const long: { readonly part: Uint8Array; readonly at: number }[] = [];
  let at = 0;
  const isWhole = message instanceof Uint8Array;
  for (const part of isWhole ? [message] : message) {
    if (isWhole || part.length < KEPT_PART_BYTES) bytes.set(part, at);
    else long.push({ part, at });
    at += part.length;
  }
  return (function* () {
    for (const { part, at: start } of long) {
      bytes.set(part, start);
      yield '';
    }
    long.length = 0;
    copied();
    if (beginChunk !== undefined) {
      // A chunk starts with its length. The text is generated twice, because buffering it takes many times the message's size.
      let textBytes = before.length + after.length;
      for (const piece of jsonPieces(type, bytes, JSON_PIECE_BYTES)) {
        textBytes += Buffer.byteLength(piece);
        yield '';
      }
      beginChunk(textBytes);
    }
    yield before;
    yield* jsonPieces(type, bytes, JSON_PIECE_BYTES);
    yield after;
  })();
}
