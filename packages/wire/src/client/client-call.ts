// A gRPC call on the client: stream, unary call and its deadline in one object.

import { gzipSync } from 'node:zlib';
import { addAbortListener, concatBytes, GrpcCode, removeAbortListener } from '@quorate/base';
import type { DeadlineEntry } from '../grpc/deadline-wheel.ts';
import { MessageReader, unknownEncoding } from '../grpc/message-reader.ts';
import { codeOfHttpStatus, codeOfReset, textOfHttpStatus, textOfReset } from '../grpc/status.ts';
import { writeWindowUpdate } from '../h2/control-frames.ts';
import { ErrorCode } from '../h2/frame.ts';
import type { ResponseHead } from '../h2/heads.ts';
import { messageLength, Prefix } from '../h2/message-queue.ts';
import { Http2Stream } from '../h2/stream.ts';
import { GZIP_MIN_BYTES, WINDOW_SAMPLE_BYTES } from '../limits.ts';
import {
  type CallStatus,
  type ClientCallHandle,
  type ClientStream,
  GrpcError,
  type MessageBytes,
  type Metadata,
  type UnaryCallback,
} from '../types.ts';
import { callBack } from './callbacks.ts';
import type { ClientConnection } from './client-connection.ts';
import { UNPROCESSED } from './unprocessed.ts';
import { WindowGrowth } from './window-growth.ts';

const NO_METADATA: ReadonlyMap<string, string> = new Map();

export class ClientCall extends Http2Stream implements ClientStream, ClientCallHandle, DeadlineEntry {
  declare readonly connection: ClientConnection;
  readonly path: string;
  readonly metadata: Metadata | undefined;
  readonly deadlineMs: number;
  wheelBucket = -1;
  wheelNext: DeadlineEntry | undefined = undefined;
  wheelPrevious: DeadlineEntry | undefined = undefined;
  onHeaders: ((headers: ReadonlyMap<string, string>) => void) | undefined = undefined;
  onMessage: ((message: Uint8Array) => void) | undefined = undefined;
  onEnd: ((status: CallStatus) => void) | undefined = undefined;
  onDrain: (() => void) | undefined = undefined;
  ended = false;
  /** Unary calls have a callback and keep their message; streams have none. */
  readonly #callback: UnaryCallback | undefined;
  #message: Uint8Array | undefined = undefined;
  #reader: MessageReader | undefined = undefined;
  #head: ResponseHead | undefined = undefined;
  #halfClosed = false;
  /** The stream was opened, but its request cannot have reached a handler. */
  #isRefused = false;
  /** The size of the receive window, which is the most that a paused reader buffers. */
  #windowBytes: number;
  #unmeasuredBytes = 0;
  #growth: WindowGrowth | undefined = undefined;
  /** The final status, kept until the paused reader has delivered the messages that precede it. */
  #statusDue: CallStatus | undefined = undefined;
  #signal: AbortSignal | undefined = undefined;
  readonly #onAbort = (): void => this.cancel();

  constructor(
    connection: ClientConnection,
    path: string,
    metadata: Metadata | undefined,
    deadlineMs: number,
    callback: UnaryCallback | undefined,
  ) {
    super(connection, 0);
    // Nothing is sent before the stream has an ID, so messages wait in the queue.
    this.sendWindow = 0;
    this.path = path;
    this.metadata = metadata;
    this.deadlineMs = deadlineMs;
    this.#callback = callback;
    this.#windowBytes = this.receiveWindow;
  }

  get isUnary(): boolean {
    return this.#callback !== undefined;
  }

  get bufferedBytes(): number {
    return this.queuedBytes;
  }

  // ---- sending

  send(message: MessageBytes): boolean {
    if (this.ended || this.#halfClosed) return true;
    this.sendLast(message, false);
    return !this.drainWanted;
  }

  /** Sends a message. With `last`, it also ends the stream. */
  sendLast(message: MessageBytes, last: boolean): void {
    const { sender, limits } = this.connection;
    const size = messageLength(message);
    if (size > limits.maxSendMessageBytes) {
      this.#halfClosed = true;
      this.#isRefused = this.isUnary;
      const text = `trying to send message larger than max (${size} vs. ${limits.maxSendMessageBytes})`;
      // A call always ends asynchronously.
      process.nextTick(() => this.abort(GrpcCode.ResourceExhausted, text));
      return;
    }
    if (this.connection.gzip && size >= GZIP_MIN_BYTES) {
      const whole = ArrayBuffer.isView(message) ? message : concatBytes(message);
      sender.send(this, Prefix.compressed, gzipSync(whole), last);
    } else {
      sender.send(this, Prefix.plain, message, last);
    }
    if (last) this.#halfClosed = true;
  }

  halfClose(): void {
    if (this.ended || this.#halfClosed) return;
    this.#halfClosed = true;
    this.connection.sender.finish(this);
  }

  finishOutput(): void {
    this.connection.sender.endStream(this);
  }

  onWritable(): void {
    if (!this.ended) callBack(this.onDrain);
  }

  // ---- ending

  cancel(): void {
    this.abort(GrpcCode.Canceled, 'context canceled');
  }

  /** Ends the call from our side. */
  abort(code: number, message: string): void {
    if (this.ended) return;
    this.connection.abandon(this);
    this.#endWithoutStatus(code, message);
  }

  /** Ends a call whose stream ID is above the last stream ID of a GOAWAY. */
  refuse(reason: string): void {
    this.#isRefused = true;
    this.abort(GrpcCode.Unavailable, reason);
  }

  /**
   * Ends a call that got no status from the server. It never counts as unprocessed once response headers have arrived, because
   * they prove that a handler ran.
   */
  #endWithoutStatus(code: number, message: string): void {
    const isUnprocessed = this.id === 0 || (this.#isRefused && this.#head === undefined);
    this.#end({ code, message, metadata: isUnprocessed ? UNPROCESSED : NO_METADATA });
  }

  /** Cancels the call when the signal aborts. The signal must not have aborted yet. */
  watch(signal: AbortSignal): void {
    this.#signal = signal;
    addAbortListener(signal, this.#onAbort);
  }

  onDeadline(): void {
    this.abort(DEADLINE_EXCEEDED.code, DEADLINE_EXCEEDED.message);
  }

  #end(status: CallStatus): void {
    if (this.ended) return;
    this.ended = true;
    this.connection.wheel.remove(this);
    this.#reader?.clear();
    removeAbortListener(this.#signal, this.#onAbort);
    const callback = this.#callback;
    if (callback === undefined) {
      callBack(this.onEnd, status);
    } else if (status.code !== 0) {
      callBack(callback, new GrpcError(status.code, status.message, status.metadata), null);
    } else if (this.#message === undefined) {
      callBack(callback, new GrpcError(GrpcCode.Internal, 'grpc: no response message in a unary call'), null);
    } else {
      callBack(callback, null, this.#message);
    }
  }

  // ---- receiving

  /** Response headers or trailers. */
  onHead(head: ResponseHead, endStream: boolean): void {
    if (this.ended) return;
    if (this.#head === undefined) {
      if (head.status >= 100 && head.status < 200 && !endStream) return;
      this.#head = head;
      if (!this.#checkHead(head)) return;
      if (!endStream) {
        callBack(this.onHeaders, head.map());
        return;
      }
    } else if (!endStream) {
      this.abort(GrpcCode.Internal, 'grpc: trailers without END_STREAM');
      return;
    }
    if (this.#reader?.insideMessage && !this.#reader.holding) {
      this.#finish({ code: GrpcCode.Internal, message: 'unexpected EOF', metadata: head.map() });
    } else if (head.grpcStatus === 0 && this.#callback !== undefined) {
      this.#finish(OK);
    } else if (head.grpcStatus < 0) {
      this.#finish({
        code: GrpcCode.Internal,
        message: 'server closed the stream without a grpc-status',
        metadata: head.map(),
      });
    } else {
      const code = Number.isNaN(head.grpcStatus) ? GrpcCode.Unknown : head.grpcStatus;
      const status = { code, message: head.grpcMessage, metadata: head.map() };
      this.#finish(this.#isExpiry(status) ? DEADLINE_EXCEEDED : status);
    }
  }

  #isPastDeadline(): boolean {
    return this.connection.clock.nowMs() >= this.deadlineMs;
  }

  /** etcd 3.4 and early 3.5 releases end an expired call with UNKNOWN, and their timer may fire before ours. */
  #isExpiry({ code, message }: CallStatus): boolean {
    return code === GrpcCode.Unknown && message === DEADLINE_EXCEEDED.message && this.#isPastDeadline();
  }

  #checkHead(head: ResponseHead): boolean {
    if (head.status !== 200 && head.grpcStatus < 0) {
      this.#failWith(codeOfHttpStatus(head.status), textOfHttpStatus(head.status), head);
      return false;
    }
    if (!head.contentType.startsWith('application/grpc') && head.grpcStatus < 0) {
      const type = JSON.stringify(head.contentType);
      this.#failWith(GrpcCode.Unknown, `received unexpected content-type ${type}`, head);
      return false;
    }
    if (head.grpcEncoding !== '' && head.grpcEncoding !== 'identity' && head.grpcEncoding !== 'gzip') {
      const { code, message } = unknownEncoding(head.grpcEncoding);
      this.#failWith(code, message, head);
      return false;
    }
    return true;
  }

  #failWith(code: number, message: string, head: ResponseHead): void {
    this.connection.abandon(this);
    this.#end({ code, message, metadata: head.map() });
  }

  /** The peer ended the stream. Reports the status once all earlier messages are delivered. */
  #finish(status: CallStatus): void {
    if (this.#reader?.holding || this.#reader?.paused) {
      this.#statusDue = status;
      return;
    }
    // The server answered before we were done: stop sending.
    if (!this.localClosed) this.connection.streams.reset(this, ErrorCode.noError);
    this.#end(status);
  }

  onData(bytes: Buffer, start: number, end: number, endStream: boolean): void {
    if (this.ended) return;
    const size = end - start;
    const reader = this.#reader;
    if (this.#head === undefined) {
      this.abort(GrpcCode.Internal, 'grpc: content before the response headers');
      return;
    }
    if (
      size >= 5 &&
      (reader === undefined || reader.idle) &&
      bytes[start] === 0 &&
      bytes.readUInt32BE(start + 1) === size - 5 &&
      size - 5 <= this.connection.limits.maxReceiveMessageBytes
    ) {
      this.consumed(size);
      this.onReaderMessage(bytes.subarray(start + 5, end));
    } else if (size > 0) {
      const error = this.#useReader().push(bytes, start, end);
      if (error !== undefined) {
        this.abort(error.code, error.message);
        return;
      }
    }
    if (endStream) {
      this.#finish({
        code: GrpcCode.Internal,
        message: 'server closed the stream without sending trailers',
        metadata: NO_METADATA,
      });
    }
  }

  override consumed(bytes: number): void {
    super.consumed(bytes);
    this.#unmeasuredBytes += bytes;
    if (this.#unmeasuredBytes < WINDOW_SAMPLE_BYTES) return;
    const { connection } = this;
    const { limits, clock, roundTripMs } = connection;
    this.#growth ??= new WindowGrowth(limits.streamWindowBytes);
    this.growWindow(this.#growth.measure(this.#unmeasuredBytes, clock.nowMs(), roundTripMs));
    this.#unmeasuredBytes = 0;
    if (this.isUnary) connection.unaryWindowBytes = Math.max(connection.unaryWindowBytes, this.#windowBytes);
  }

  /** Raises the receive window to this size, if it is smaller. */
  growWindow(sizeBytes: number): void {
    const moreBytes = sizeBytes - this.#windowBytes;
    if (moreBytes <= 0 || this.remoteClosed) return;
    this.#windowBytes = sizeBytes;
    this.receiveWindow += moreBytes;
    writeWindowUpdate(this.connection.sender, this.id, moreBytes);
  }

  onReaderMessage(message: Uint8Array): void {
    if (this.ended) return;
    if (this.#callback === undefined) callBack(this.onMessage, message);
    else if (this.#message === undefined) this.#message = message;
    else this.abort(GrpcCode.Internal, 'grpc: more than one response message in a unary call');
  }

  onHeld(change: number): void {
    const { connection } = this;
    if (change < 0) {
      connection.receiveWindow.release(-change);
      return;
    }
    connection.receiveWindow.hold(change);
    if (connection.receiveWindow.holdsTooMuch) {
      this.abort(GrpcCode.ResourceExhausted, 'grpc: connection holds too many incomplete messages');
    }
  }

  pause(): void {
    if (!this.ended) this.#useReader().pause();
  }

  resume(): void {
    const reader = this.#reader;
    if (reader === undefined || !reader.paused) return;
    const error = reader.resume();
    if (error !== undefined) this.abort(error.code, error.message);
    else if (this.#statusDue !== undefined && !reader.paused) {
      const status = this.#statusDue;
      const cut: CallStatus = { code: GrpcCode.Internal, message: 'unexpected EOF', metadata: NO_METADATA };
      this.#finish(reader.insideMessage ? cut : status);
    }
  }

  #useReader(): MessageReader {
    this.#reader ??= new MessageReader(
      this,
      this.connection.limits.maxReceiveMessageBytes,
      this.#head?.grpcEncoding ?? 'gzip',
    );
    return this.#reader;
  }

  onReset(code: number | undefined, reason: string): void {
    if (this.ended) return;
    // A reset after the trailers does not change the status.
    if (this.#statusDue !== undefined) return;
    if (code === undefined) {
      this.#endWithoutStatus(GrpcCode.Unavailable, reason);
    } else if (code === ErrorCode.cancel && this.#isPastDeadline()) {
      // A server may reset a call at its deadline, and its timer may fire first.
      this.#end(DEADLINE_EXCEEDED);
    } else {
      this.#isRefused ||= code === ErrorCode.refusedStream && this.connection.trustsRefusals;
      this.#endWithoutStatus(codeOfReset(code), textOfReset(code));
    }
  }
}

const OK: CallStatus = { code: 0, message: '', metadata: NO_METADATA };
const DEADLINE_EXCEEDED: CallStatus = {
  code: GrpcCode.DeadlineExceeded,
  message: 'context deadline exceeded',
  metadata: NO_METADATA,
};
