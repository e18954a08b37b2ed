// Splits a stream of bytes into frames. Chunks are appended to a buffer that is replaced when full and never overwritten,
// because decoded entries are views of it.
import { MAX_ANNOUNCED_BYTES, MIN_FRAME_BUFFER_BYTES } from '../limits.ts';

/** Parses the frames of one stream format. */
export interface FrameReader {
  /**
   * Parses one frame at `at` and returns its length. If it is incomplete, returns the negated minimum number of bytes
   * that it needs from `at`.
   * @throws Error if the frame is malformed
   */
  readFrame(bytes: Buffer, at: number): number;
}

export class FrameBuffer {
  readonly #reader: FrameReader;
  /** The unread bytes are `#buffer[#start, #end)`. */
  #buffer = Buffer.alloc(0);
  #start = 0;
  #end = 0;
  #needed = 1;

  constructor(reader: FrameReader) {
    this.#reader = reader;
  }

  /** Copies the chunk and passes complete frames to the parser. @throws Error from the parser */
  push(chunk: Buffer): void {
    if (this.#end + chunk.length > this.#buffer.length) this.#grow(chunk.length);
    this.#buffer.set(chunk, this.#end);
    this.#end += chunk.length;
    if (this.#end - this.#start < this.#needed) return;
    const bytes = this.#buffer.subarray(0, this.#end);
    while (this.#end - this.#start >= this.#needed) {
      const used = this.#reader.readFrame(bytes, this.#start);
      this.#needed = Math.max(1, -used);
      if (used <= 0) return;
      this.#start += used;
    }
  }

  #grow(chunkBytes: number): void {
    const unread = this.#end - this.#start;
    // At least double the buffer. An append reveals its length only entry by
    // entry, so exact growth would make the copying quadratic.
    const expected = Math.max(2 * unread, Math.min(this.#needed, MAX_ANNOUNCED_BYTES));
    const grown = Buffer.allocUnsafeSlow(Math.max(MIN_FRAME_BUFFER_BYTES, expected + chunkBytes));
    this.#buffer.copy(grown, 0, this.#start, this.#end);
    this.#buffer = grown;
    this.#start = 0;
    this.#end = unread;
  }
}
