// Writes long messages as JSON, a piece at a time and at the client's pace: made in one go the text would hold the loop, and
// may be longer than a string can be.
import { type AnyMessageType, jsonPieces } from '@quorate/proto';
import { type HttpResponse, type MessageBytes, messageLength } from '@quorate/wire';
import type { ResponseMemory } from '../api/v3/response-memory/response-memory.ts';
import type { SlicedTask, Slices } from '../api/v3/sliced-work.ts';
import { JSON_PIECE_BYTES, KEPT_PART_BYTES } from './limits.ts';

/** What the long messages of all clients share. */
export interface JsonWork {
  readonly slices: Slices;
  readonly answers: ResponseMemory;
}

interface LongText {
  /** Some of them are empty. */
  readonly pieces: Iterator<string, void>;
  readonly bytes: number;
  /** To be called once the message is no longer looked at; undefined afterwards. */
  released: (() => void) | undefined;
  readonly over: (isWritten: boolean) => void;
}

export class JsonWriter implements SlicedTask {
  readonly #work: JsonWork;
  readonly #response: HttpResponse;
  /** The first is being written. */
  #texts: LongText[] = [];
  /** While 'blocked', the client has to take something first. */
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
   * Writes a message behind those before it, and `before` and `after` around it. The memory for it has been taken.
   * @param over called once, with whether it was written: the client may leave
   * @param released called once when the message's memory is the caller's again, which is long before a slow client has the text
   */
  write(
    type: AnyMessageType,
    message: MessageBytes,
    around: readonly [before: string, after: string],
    over: (isWritten: boolean) => void,
    released?: () => void,
  ): void {
    const bytes = messageLength(message);
    const copied = (): void => release(text);
    const text: LongText = {
      pieces: piecesOf(type, message, bytes, around, copied, this.#beginChunk),
      bytes,
      released,
      over,
    };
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

  #end(text: LongText, isWritten: boolean): void {
    release(text);
    this.#work.answers.give(text.bytes);
    text.over(isWritten);
  }
}

function release(text: LongText): void {
  const { released } = text;
  text.released = undefined;
  released?.();
}

/** The text in pieces. Long parts are copied in steps of their own, which yield nothing; short ones may change soon. */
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
      // A chunk starts with its length. The text is made twice, because keeping it would take many times the message's memory.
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
