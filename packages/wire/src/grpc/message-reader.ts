// Parses gRPC's length-prefixed messages from DATA payloads. This is the slow path, for messages that span frames,
// paused readers and compressed messages. Memory grows with the bytes received, not with the declared length.

import { gunzipSync } from 'node:zlib';
import { GrpcCode, isError } from '@quorate/base';
import { BodyBuffer } from '../h2/body-buffer.ts';
import { isFragmented } from '../limits.ts';

const PREFIX_BYTES = 5;
const FIRST_ALLOCATION_BYTES = 4096;
/** Memory for an incomplete message is at most this multiple of what has arrived. */
const GROWTH_FACTOR = 4;

/** The peer's message is rejected, and the call ends with this status. */
export class MessageError {
  readonly code: number;
  readonly message: string;
  constructor(code: number, message: string) {
    this.code = code;
    this.message = message;
  }
}

export interface ReaderOwner {
  /** A whole message. */
  onReaderMessage(message: Uint8Array): void;
  /** `bytes` may be credited to the stream's flow-control window. */
  consumed(bytes: number): void;
  /** Reports a change in the number of bytes buffered for this stream. */
  onHeld(change: number): void;
  /**
   * A deferred decompression has finished, and the data after it was parsed. `error` is the peer's first error, if any.
   */
  onInflated?(error: MessageError | undefined): void;
}

/** Schedules CPU-heavy work so that it does not block the event loop for long. */
export interface Later {
  add(work: () => void): void;
}

export class MessageReader {
  readonly #owner: ReaderOwner;
  readonly #maxBytes: number;
  /** `grpc-encoding` of the peer: '' or 'identity', 'gzip', or something we do not know. */
  readonly #encoding: string;
  readonly #later: Later | undefined;
  // The prefix and content received so far of the current message.
  #flag = 0;
  #prefixBytes = 0;
  #size = 0;
  #content: Buffer | undefined;
  #contentBytes = 0;
  #contentPieces = 0;
  // Content that arrived while paused.
  readonly #held = new BodyBuffer();
  #paused = false;
  /** A message that awaits decompression. Parsing is suspended until then. */
  #compressed: Buffer | undefined;
  #inflateTask: (() => void) | undefined;
  #draining = false;
  /** The call has ended. This can happen inside `#read`, because the owner may end it in any callback. */
  #cleared = false;

  /** @param later schedules decompression; without it, messages are decompressed synchronously */
  constructor(owner: ReaderOwner, maxBytes: number, encoding: string, later?: Later) {
    this.#owner = owner;
    this.#maxBytes = maxBytes;
    this.#encoding = encoding;
    this.#later = later;
  }

  get paused(): boolean {
    return this.#paused;
  }

  /** True between messages, with nothing held back: fast paths may deliver directly. */
  get idle(): boolean {
    return this.#prefixBytes === 0 && this.#held.bytes === 0 && !this.#isStopped && !this.#draining;
  }

  get #isStopped(): boolean {
    return this.#paused || this.#compressed !== undefined;
  }

  /** True if the stream must not end here: a message is incomplete. */
  get insideMessage(): boolean {
    return this.#prefixBytes > 0;
  }

  /** True while data is buffered or being delivered. The end of the stream must be reported after it. */
  get holding(): boolean {
    return this.#held.bytes > 0 || this.#draining || this.#compressed !== undefined;
  }

  pause(): void {
    this.#paused = true;
  }

  /** Delivers the buffered messages. Returns an error if one is invalid. */
  resume(): MessageError | undefined {
    this.#paused = false;
    if (this.#compressed !== undefined) this.#scheduleInflate();
    if (this.#draining) return undefined;
    this.#draining = true;
    try {
      while (!this.#isStopped) {
        const chunk = this.#held.shift();
        if (chunk === undefined) break;
        this.#owner.onHeld(-chunk.length);
        const result = this.#read(chunk, 0, chunk.length);
        if (result instanceof MessageError) return result;
        if (result < chunk.length && !this.#cleared) {
          this.#held.unshift(chunk.subarray(result));
          this.#owner.onHeld(chunk.length - result);
        }
      }
      return undefined;
    } finally {
      this.#draining = false;
    }
  }

  /** Parses a DATA payload. Returns an error if a message is invalid. */
  push(bytes: Buffer, start: number, end: number): MessageError | undefined {
    if (this.#isStopped || this.#held.bytes > 0 || this.#draining) {
      if (start < end) this.#hold(bytes, start, end);
      return undefined;
    }
    const result = this.#read(bytes, start, end);
    if (result instanceof MessageError) return result;
    if (result < end) this.#hold(bytes, result, end);
    return undefined;
  }

  /** Drops everything (the call is over). */
  clear(): void {
    this.#cleared = true;
    const held = (this.#content?.length ?? 0) + this.#held.bytes + (this.#compressed?.length ?? 0);
    this.#held.clear();
    this.#content = undefined;
    this.#compressed = undefined;
    if (held > 0) this.#owner.onHeld(-held);
  }

  #hold(bytes: Buffer, start: number, end: number): void {
    if (this.#cleared) return;
    this.#held.push(bytes, start, end);
    this.#owner.onHeld(end - start);
  }

  /** Parses messages until `end` or a pause, and returns the offset reached. */
  #read(bytes: Buffer, start: number, end: number): number | MessageError {
    let at = start;
    while (at < end && !this.#isStopped) {
      if (this.#cleared) return end;
      const from = at;
      if (this.#prefixBytes < PREFIX_BYTES) {
        const take = Math.min(PREFIX_BYTES - this.#prefixBytes, end - at);
        for (; at < from + take; at++) {
          const isFlag = this.#prefixBytes++ === 0;
          if (isFlag) this.#flag = bytes[at] as number;
          this.#size = isFlag ? 0 : this.#size * 256 + (bytes[at] as number);
        }
        this.#owner.consumed(take);
        if (this.#prefixBytes < PREFIX_BYTES) return at;
        this.#contentBytes = 0;
        this.#contentPieces = 0;
        const error = checkPrefix(this.#flag, this.#size, this.#maxBytes, this.#encoding);
        if (error !== undefined) return error;
        if (this.#size > end - at) {
          this.#content = Buffer.allocUnsafeSlow(Math.min(this.#size, FIRST_ALLOCATION_BYTES));
          this.#owner.onHeld(this.#content.length);
          if (this.#cleared) return end;
        }
      }
      let whole: Buffer | undefined;
      if (this.#content === undefined) {
        // The rest of the message is here: no copy.
        whole = bytes.subarray(at, at + this.#size);
        at += this.#size;
        this.#owner.consumed(this.#size);
      } else {
        const take = Math.min(this.#size - this.#contentBytes, end - at);
        if (isFragmented(++this.#contentPieces, this.#contentBytes))
          return new MessageError(
            GrpcCode.ResourceExhausted,
            'grpc: the message is split into too many frames',
          );
        this.#append(bytes, at, at + take);
        at += take;
        this.#owner.consumed(take);
        if (this.#content !== undefined && this.#contentBytes === this.#size) {
          whole = this.#content.subarray(0, this.#size);
          this.#owner.onHeld(-this.#content.length);
          this.#content = undefined;
        }
      }
      if (whole !== undefined) {
        this.#prefixBytes = 0;
        if (this.#flag === 1 && this.#later !== undefined) {
          this.#inflateLater(whole);
          continue;
        }
        const message = this.#flag === 1 ? inflate(whole, this.#maxBytes) : whole;
        if (message instanceof MessageError) return message;
        this.#owner.onReaderMessage(message);
      } else if (at === from) {
        return at;
      }
    }
    return at;
  }

  #inflateLater(whole: Buffer): void {
    // A copy: a view would keep the whole receive buffer alive.
    this.#compressed = Buffer.from(whole);
    this.#scheduleInflate();
    this.#owner.onHeld(whole.length);
  }

  #scheduleInflate(): void {
    this.#inflateTask ??= () => this.#inflate();
    this.#later?.add(this.#inflateTask);
  }

  #inflate(): void {
    const compressed = this.#compressed;
    // The reader may have been paused, or the call may have ended, since this was scheduled.
    if (compressed === undefined || this.#paused) return;
    this.#compressed = undefined;
    this.#owner.onHeld(-compressed.length);
    const message = inflate(compressed, this.#maxBytes);
    if (message instanceof MessageError) {
      this.#owner.onInflated?.(message);
      return;
    }
    this.#owner.onReaderMessage(message);
    if (!this.#paused) this.#owner.onInflated?.(this.resume());
  }

  #append(bytes: Buffer, start: number, end: number): void {
    let content = this.#content as Buffer;
    const needed = this.#contentBytes + end - start;
    if (needed > content.length) {
      // The steps are counted back from the message's size, so that all of them together copy only a third of it.
      let capacity = this.#size;
      while (capacity > needed * GROWTH_FACTOR) capacity = Math.ceil(capacity / GROWTH_FACTOR);
      const grown = Buffer.allocUnsafeSlow(capacity);
      content.copy(grown, 0, 0, this.#contentBytes);
      this.#content = grown;
      this.#owner.onHeld(grown.length - content.length);
      content = grown;
    }
    bytes.copy(content, this.#contentBytes, start, end);
    this.#contentBytes = needed;
  }
}

/** Checks a message prefix; texts as grpc-go's. */
export function checkPrefix(
  flag: number,
  size: number,
  maxBytes: number,
  encoding: string,
): MessageError | undefined {
  if (flag > 1) {
    return new MessageError(GrpcCode.Internal, `grpc: received unexpected payload format ${flag}`);
  }
  if (size > maxBytes) {
    return new MessageError(
      GrpcCode.ResourceExhausted,
      `grpc: received message larger than max (${size} vs. ${maxBytes})`,
    );
  }
  if (flag === 1 && encoding !== 'gzip') {
    return encoding === '' || encoding === 'identity'
      ? new MessageError(GrpcCode.Internal, 'grpc: compressed flag set with identity or empty encoding')
      : unknownEncoding(encoding);
  }
  return undefined;
}

export function unknownEncoding(encoding: string): MessageError {
  return new MessageError(
    GrpcCode.Unimplemented,
    `grpc: Decompressor is not installed for grpc-encoding ${JSON.stringify(encoding)}`,
  );
}

function inflate(bytes: Buffer, maxBytes: number): Uint8Array | MessageError {
  // zlib does not accept an output limit of 0.
  const limit = Math.max(1, Math.min(maxBytes, 0x7fffffff));
  try {
    return gunzipSync(bytes, { maxOutputLength: limit });
  } catch (error) {
    if (isError(error) && (error as NodeJS.ErrnoException).code === 'ERR_BUFFER_TOO_LARGE') {
      return new MessageError(
        GrpcCode.ResourceExhausted,
        `grpc: received message after decompression larger than max (${limit + 1} vs. ${maxBytes})`,
      );
    }
    const reason = isError(error) ? error.message : String(error);
    return new MessageError(GrpcCode.Internal, `grpc: failed to decompress the received message: ${reason}`);
  }
}
