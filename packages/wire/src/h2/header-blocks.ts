// Assembles header blocks from HEADERS and CONTINUATION frames (RFC 9113 §6.2, §6.10). The frames of a block must be
// contiguous, and their number and total size are limited.

import type { WireLimits } from '../limits.ts';
import { ConnectionError, ErrorCode, Flag, frameSizeError, MAX_STREAM_ID, protocolError } from './frame.ts';

export interface HeaderBlockSink {
  /** Receives a complete header block. The sink must decode it even if the stream is refused or closed. */
  onHeaderBlock(streamId: number, bytes: Buffer, start: number, end: number, endStream: boolean): void;
}

export class HeaderBlocks {
  readonly #sink: HeaderBlockSink;
  readonly #limits: WireLimits;
  /** The stream whose header block is incomplete, or 0. */
  streamId = 0;
  #parts: Buffer[] = [];
  #bytes = 0;
  #endsStream = false;
  #continuations = 0;
  /** Incremented when a block that spans frames begins or completes. */
  progress = 0;

  constructor(sink: HeaderBlockSink, limits: WireLimits) {
    this.#sink = sink;
    this.#limits = limits;
  }

  onHeaders(bytes: Buffer, flags: number, id: number, start: number, end: number): void {
    if (id === 0) throw protocolError('HEADERS on stream 0');
    let from = start;
    let to = end;
    if ((flags & Flag.padded) !== 0) {
      if (from === to) throw frameSizeError('padded HEADERS');
      to -= bytes[from] as number;
      from++;
    }
    let selfDependent = false;
    if ((flags & Flag.priority) !== 0) {
      if (to - from < 5) throw frameSizeError('HEADERS priority');
      selfDependent = (bytes.readUInt32BE(from) & MAX_STREAM_ID) === id;
      from += 5;
    }
    if (to < from) throw protocolError('padding longer than the frame');
    if (selfDependent) throw protocolError('stream depends on itself');
    const endStream = (flags & Flag.endStream) !== 0;
    if ((flags & Flag.endHeaders) !== 0) {
      this.#sink.onHeaderBlock(id, bytes, from, to, endStream);
      return;
    }
    this.streamId = id;
    this.#parts = [bytes.subarray(from, to)];
    this.#bytes = to - from;
    this.#endsStream = endStream;
    this.#continuations = 0;
    this.progress++;
  }

  onContinuation(bytes: Buffer, flags: number, id: number, start: number, end: number): void {
    if (this.streamId === 0) throw protocolError('CONTINUATION without HEADERS');
    this.#continuations++;
    this.#bytes += end - start;
    if (
      this.#continuations > this.#limits.maxContinuationFrames ||
      this.#bytes > this.#limits.maxHeaderBlockBytes
    ) {
      throw new ConnectionError(ErrorCode.enhanceYourCalm, 'header block too long');
    }
    this.#parts.push(bytes.subarray(start, end));
    if ((flags & Flag.endHeaders) === 0) return;
    const block = Buffer.concat(this.#parts, this.#bytes);
    this.#parts = [];
    this.streamId = 0;
    this.progress++;
    this.#sink.onHeaderBlock(id, block, 0, block.length, this.#endsStream);
  }

  /** The connection ended. */
  clear(): void {
    this.#parts = [];
  }
}
