// Splits a connection's bytes into frames (RFC 9113 §4.1) in place. Only a frame that spans chunks is copied.

import { RECEIVE_FRAME_BYTES } from '../limits.ts';
import { FRAME_HEADER_BYTES, frameSizeError } from './frame.ts';

export interface FrameSink {
  /** One complete frame at bytes[at..end). @throws ConnectionError */
  onFrame(bytes: Buffer, at: number, end: number): void;
}

export class FrameReader {
  readonly #sink: FrameSink;
  // The start of a frame that continues in the next chunk.
  #carry: Buffer | undefined;
  #carryLength = 0;
  #stopped = false;
  /** Incremented when a frame that spans chunks begins or completes. */
  progress = 0;

  constructor(sink: FrameSink) {
    this.#sink = sink;
  }

  /** The rest of a frame is still to come. */
  get unfinished(): boolean {
    return this.#carry !== undefined;
  }

  read(chunk: Buffer): void {
    const end = chunk.length;
    let at = this.#carry === undefined ? 0 : this.#resume(chunk);
    while (!this.#stopped) {
      if (end - at < FRAME_HEADER_BYTES) break;
      const length =
        ((chunk[at] as number) << 16) | ((chunk[at + 1] as number) << 8) | (chunk[at + 2] as number);
      if (length > RECEIVE_FRAME_BYTES) throw frameSizeError(`frame of ${length} bytes`);
      const next = at + FRAME_HEADER_BYTES + length;
      if (next > end) break;
      this.#sink.onFrame(chunk, at, next);
      at = next;
    }
    if (at < end && !this.#stopped) this.#keep(chunk, at, end);
  }

  /** The connection ended, perhaps in the middle of a chunk: no frame is read any more. */
  stop(): void {
    this.#stopped = true;
    this.#carry = undefined;
  }

  /** Stores the beginning of a frame until the rest arrives. */
  #keep(chunk: Buffer, at: number, end: number): void {
    let size = FRAME_HEADER_BYTES;
    if (end - at >= FRAME_HEADER_BYTES) size += chunk.readUIntBE(at, 3);
    this.#carry = Buffer.allocUnsafeSlow(size);
    this.#carryLength = chunk.copy(this.#carry, 0, at, end);
    this.progress++;
  }

  /** Completes the stored frame from a new chunk; returns where the chunk's own frames begin. */
  #resume(chunk: Buffer): number {
    let carry = this.#carry as Buffer;
    let at = 0;
    if (this.#carryLength < FRAME_HEADER_BYTES) {
      at = chunk.copy(carry, this.#carryLength, 0, FRAME_HEADER_BYTES - this.#carryLength);
      this.#carryLength += at;
      if (this.#carryLength < FRAME_HEADER_BYTES) return at;
      const length = carry.readUIntBE(0, 3);
      if (length > RECEIVE_FRAME_BYTES) throw frameSizeError(`frame of ${length} bytes`);
      const whole = Buffer.allocUnsafeSlow(FRAME_HEADER_BYTES + length);
      carry.copy(whole, 0, 0, FRAME_HEADER_BYTES);
      carry = whole;
      this.#carry = whole;
    }
    const missing = carry.length - this.#carryLength;
    const take = Math.min(missing, chunk.length - at);
    chunk.copy(carry, this.#carryLength, at, at + take);
    this.#carryLength += take;
    if (take === missing) {
      this.#carry = undefined;
      this.progress++;
      this.#sink.onFrame(carry, 0, carry.length);
    }
    return at + take;
  }
}
