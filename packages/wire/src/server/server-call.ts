// A gRPC call on the server: one object that is the HTTP/2 stream, the unary call and the server stream, because
// it is made for every request. Status and texts for protocol violations follow grpc-go.

import { countRefusal, GrpcCode } from '@quorate/base';
import type { DeadlineEntry } from '../grpc/deadline-wheel.ts';
import { type MessageError, MessageReader, unknownEncoding } from '../grpc/message-reader.ts';
import { type MetadataPair, metadataPair } from '../grpc/metadata.ts';
import { PREFIX_BYTES, packedMessages } from '../grpc/packed-messages.ts';
import type { Route } from '../grpc/router.ts';
import { ErrorCode } from '../h2/frame.ts';
import type { RequestHead } from '../h2/heads.ts';
import { messageLength, Prefix } from '../h2/message-queue.ts';
import { Http2Stream } from '../h2/stream.ts';
import { HALF_CLOSE_GRACE_MS } from '../limits.ts';
import type {
  CallMeter,
  MessageBytes,
  OutputGate,
  PeerInfo,
  Postponed,
  ServerStream,
  UnaryCall,
} from '../types.ts';
import { compressResponse } from './compress-response.ts';
import { pacedWork } from './paced-work.ts';
import type { ServerConnection } from './server-connection.ts';

export class ServerCall extends Http2Stream implements UnaryCall, ServerStream, DeadlineEntry, Postponed {
  declare readonly connection: ServerConnection;
  readonly deadlineMs: number;
  wheelBucket = -1;
  wheelNext: DeadlineEntry | undefined = undefined;
  wheelPrevious: DeadlineEntry | undefined = undefined;
  cancelled = false;
  state: unknown = undefined;
  onCancel: (() => void) | undefined = undefined;
  meter: CallMeter | undefined = undefined;
  gate: OutputGate | undefined = undefined;
  onMessage: ((message: Uint8Array) => void) | undefined = undefined;
  onHalfClose: (() => void) | undefined = undefined;
  onDrain: (() => void) | undefined = undefined;
  readonly #head: RequestHead;
  readonly #route: Route;
  #reader: MessageReader | undefined = undefined;
  /** Unary: the message, until its handler receives it. */
  #request: Uint8Array | undefined = undefined;
  /** Unary: the message was accepted, and whatever follows it is ignored. */
  #isServed = false;
  /** The response is complete (queued or sent), or the call is cancelled. */
  #ended = false;
  #headersSent = false;
  /** END_STREAM arrived while the reader was paused or had buffered data, and has yet to be handled. */
  #halfCloseDue = false;
  #statusCode = 0;
  #statusMessage = '';
  /** Set only if the route records call durations. */
  #startedMs = 0;
  #extraHeaders: MetadataPair[] | undefined = undefined;
  #extraTrailers: MetadataPair[] | undefined = undefined;

  constructor(connection: ServerConnection, id: number, head: RequestHead, route: Route, deadlineMs: number) {
    super(connection, id);
    this.#head = head;
    this.#route = route;
    this.deadlineMs = deadlineMs;
    this.expectedBytes = head.contentLength;
    this.headBytes = head.heldBytes;
    this.framesEachMessage = !head.readsSharedFrames;
  }

  get path(): string {
    return this.#head.path;
  }

  get peer(): PeerInfo {
    return this.connection.peer;
  }

  override get paced(): boolean {
    return this.#route.unary === undefined;
  }

  get bufferedBytes(): number {
    return this.queuedBytes;
  }

  header(name: string): string | undefined {
    for (const field of this.#head.fields) if (field.name === name) return field.value;
    return undefined;
  }

  headerBytes(name: string): Uint8Array | undefined {
    const value = this.header(name);
    return value === undefined ? undefined : Buffer.from(value, 'base64');
  }

  headers(): readonly MetadataPair[] {
    return this.#head.fields.map((field) => [field.name, field.value] as const);
  }

  setHeader(name: string, value: string | Uint8Array): void {
    if (this.#headersSent) throw new Error(`header ${name} set after the headers were sent`);
    this.#extraHeaders ??= [];
    this.#extraHeaders.push(metadataPair(name, value));
  }

  setTrailer(name: string, value: string | Uint8Array): void {
    this.#extraTrailers ??= [];
    this.#extraTrailers.push(metadataPair(name, value));
  }

  drainConnection(delaysReturn?: () => boolean): void {
    this.connection.drain(delaysReturn);
  }

  // ---- responding

  reply(message: MessageBytes, released?: () => void): void {
    if (this.#ended) {
      released?.();
      return;
    }
    const sent = this.#sendMessage(message);
    if (this.queuedBytes === 0) released?.();
    else this.onQueueReleased = released;
    if (sent) this.endNow(0, '');
  }

  /**
   * Defers building the response if the connection has too many unsent response bytes. The call does not queue behind other
   * deferred requests, because it was already admitted.
   */
  postpone(answer: Postponed): boolean {
    const { held } = this.connection;
    if (!held.behind) return false;
    held.add(answer);
    return true;
  }

  fail(code: number, message: string): void {
    this.endNow(code === 0 ? GrpcCode.Unknown : code, message);
  }

  send(message: MessageBytes): boolean {
    return this.gate === undefined ? this.sendNow(message) : this.gate.send(message);
  }

  sendPacked(messages: Uint8Array, count: number): boolean {
    return this.gate === undefined
      ? this.sendPackedNow(messages, count)
      : this.gate.sendPacked(messages, count);
  }

  end(code?: number, message?: string): void {
    if (this.gate === undefined) this.endNow(code, message);
    else this.gate.end(code, message);
  }

  sendNow(message: MessageBytes): boolean {
    if (this.#ended) return true;
    this.#sendMessage(message);
    return !this.drainWanted;
  }

  sendPackedNow(messages: Uint8Array, count: number): boolean {
    if (this.#ended) return true;
    if (this.#gzip || this.framesEachMessage) {
      for (const message of packedMessages(messages)) this.#sendMessage(message);
      return !this.drainWanted;
    }
    if (!this.#headersSent) this.sendHeaders();
    const { context, sender } = this.connection;
    context.counters.grpcBytesSent += messages.length - count * PREFIX_BYTES;
    this.#route.counters.messagesSent += count;
    this.meter?.sent(messages.length - count * PREFIX_BYTES);
    sender.send(this, Prefix.none, messages, false);
    return !this.drainWanted;
  }

  sendHeaders(): void {
    if (this.#ended || this.#headersSent) return;
    this.#headersSent = true;
    this.connection.responses.headers(this.id, this.#head.contentType, this.#extraHeaders, this.#gzip);
  }

  endNow(code = 0, message = ''): void {
    if (this.#ended) return;
    this.#ended = true;
    this.#statusCode = code;
    this.#statusMessage = message;
    this.#count(code);
    this.connection.context.wheel.remove(this);
    this.#reader?.clear();
    if (this.#request !== undefined) this.#takeRequest();
    this.onCancel = undefined;
    if (this.queuedBytes === 0) this.finishOutput();
    else this.finishPending = true;
  }

  finishOutput(): void {
    const connection = this.connection;
    if (this.#headersSent) {
      connection.responses.trailers(this.id, this.#statusCode, this.#statusMessage, this.#extraTrailers);
    } else {
      this.#headersSent = true;
      connection.responses.trailersOnly(
        this.id,
        this.#head.contentType,
        this.#statusCode,
        this.#statusMessage,
        this.#extraHeaders,
        this.#extraTrailers,
      );
    }
    this.closeLocal();
    if (!this.remoteClosed) this.#stopRequest();
  }

  /** The response is complete before the request is, so ask the client to stop sending (RFC 9113 §8.1). */
  #stopRequest(): void {
    const reset = (): void => this.connection.streams.reset(this, ErrorCode.noError);
    // Some libraries send a unary request's END_STREAM in a separate frame, which may arrive after a fast response.
    if (this.#isServed) this.connection.clock.setTimer(HALF_CLOSE_GRACE_MS, reset);
    else reset();
  }

  get #gzip(): boolean {
    return this.#head.grpcEncoding === 'gzip' && this.#head.acceptsGzip;
  }

  #sendMessage(message: MessageBytes): boolean {
    const { context, sender } = this.connection;
    const size = messageLength(message);
    if (size > context.limits.maxSendMessageBytes) {
      this.endNow(
        GrpcCode.ResourceExhausted,
        `grpc: trying to send message larger than max (${size} vs. ${context.limits.maxSendMessageBytes})`,
      );
      return false;
    }
    if (!this.#headersSent) this.sendHeaders();
    context.counters.grpcBytesSent += size;
    this.#route.counters.messagesSent++;
    this.meter?.sent(size);
    const compressed = this.#gzip ? compressResponse(message, size) : undefined;
    if (compressed === undefined) sender.send(this, Prefix.plain, message, false);
    else sender.send(this, Prefix.compressed, compressed, false);
    return true;
  }

  // ---- receiving

  /** Called once, after construction: the request's head is complete. */
  start(endStream: boolean): void {
    const { counters } = this.#route;
    counters.started++;
    if (counters.onHandled !== undefined) this.#startedMs = this.connection.context.clock.nowMs();
    const { grpcEncoding } = this.#head;
    if (grpcEncoding !== '' && grpcEncoding !== 'identity' && grpcEncoding !== 'gzip') {
      this.#reject(unknownEncoding(grpcEncoding));
      return;
    }
    if (this.#route.stream !== undefined) this.#route.stream(this);
    if (endStream) this.#onEndStream();
  }

  onData(bytes: Buffer, start: number, end: number, endStream: boolean): void {
    if (this.#ended || this.#isServed) return;
    const size = end - start;
    if (this.#route.unary !== undefined) {
      // The common case: the whole message in one frame.
      if (
        size >= 5 &&
        this.#reader === undefined &&
        bytes[start] === 0 &&
        readUint32(bytes, start + 1) === size - 5 &&
        size - 5 <= this.connection.limits.maxReceiveMessageBytes
      ) {
        this.connection.context.counters.grpcBytesReceived += size - 5;
        this.#route.counters.messagesReceived++;
        this.#serve(bytes.subarray(start + 5, end));
        return;
      }
    } else if (
      size >= 5 &&
      (this.#reader === undefined || this.#reader.idle) &&
      bytes[start] === 0 &&
      readUint32(bytes, start + 1) === size - 5 &&
      size - 5 <= this.connection.limits.maxReceiveMessageBytes
    ) {
      this.consumed(size);
      this.onReaderMessage(bytes.subarray(start + 5, end));
      if (endStream) this.#onEndStream();
      return;
    }
    if (size > 0) {
      const error = this.#useReader().push(bytes, start, end);
      if (error !== undefined) {
        this.#reject(error);
        return;
      }
    }
    if (endStream) this.#onEndStream();
    else this.#serveIfComplete();
  }

  onReaderMessage(message: Uint8Array): void {
    if (this.#ended) return;
    this.connection.context.counters.grpcBytesReceived += message.length;
    this.#route.counters.messagesReceived++;
    if (this.#route.unary === undefined) {
      this.onMessage?.(message);
    } else if (this.#request !== undefined) {
      this.endNow(GrpcCode.Internal, 'grpc: more than one request message in a unary call');
    } else {
      this.#keepRequest(message);
    }
  }

  /** Like grpc-go, a unary call does not wait for END_STREAM, which some clients never send. */
  #serveIfComplete(): void {
    if (this.#request !== undefined && this.#reader?.idle === true) this.#serve(this.#takeRequest());
  }

  #serve(request: Uint8Array): void {
    this.#isServed = true;
    const { held } = this.connection;
    if (!held.behind) {
      this.#route.unary?.(this, request);
      return;
    }
    held.add(this);
    // A copy: a view would keep the whole receive buffer alive.
    this.#keepRequest(Buffer.from(request));
  }

  begin(): void {
    this.#route.unary?.(this, this.#takeRequest());
  }

  /** Until its handler receives it, a request is charged to the connection's memory, like an incomplete message. */
  #keepRequest(request: Uint8Array): void {
    this.#request = request;
    this.onHeld(request.length);
  }

  #takeRequest(): Uint8Array {
    const request = this.#request as Uint8Array;
    this.#request = undefined;
    this.connection.held.delete(this);
    this.onHeld(-request.length);
    return request;
  }

  onHeld(change: number): void {
    const connection = this.connection;
    if (change < 0) {
      connection.receiveWindow.release(-change);
      return;
    }
    connection.receiveWindow.hold(change);
    if (connection.receiveWindow.holdsTooMuch && !this.#ended) {
      countRefusal('request-buffer');
      this.endNow(GrpcCode.ResourceExhausted, 'grpc: connection holds too many incomplete messages');
    }
  }

  pause(): void {
    if (!this.#ended) this.#useReader().pause();
  }

  resume(): void {
    const reader = this.#reader;
    if (reader === undefined || !reader.paused) return;
    this.onInflated(reader.resume());
  }

  onInflated(error: MessageError | undefined): void {
    if (error !== undefined) this.#reject(error);
    else if (this.#halfCloseDue) this.#onEndStream();
    else this.#serveIfComplete();
  }

  onTrailers(): void {
    if (!this.#ended && !this.#isServed) this.#onEndStream();
  }

  onReset(): void {
    if (this.#ended) return;
    this.#cancel(GrpcCode.Canceled);
  }

  onWritable(): void {
    if (!this.#ended) this.onDrain?.();
  }

  onDeadline(): void {
    if (this.#ended) return;
    // Reset the stream instead of sending a status: a message may be partly sent, and must not be followed by trailers.
    if (this.queuedBytes > 0) {
      this.connection.streams.reset(this, ErrorCode.cancel);
      this.#cancel(GrpcCode.DeadlineExceeded);
      return;
    }
    this.cancelled = true;
    const { onCancel } = this;
    this.endNow(GrpcCode.DeadlineExceeded, 'context deadline exceeded');
    onCancel?.();
  }

  #cancel(code: number): void {
    this.#ended = true;
    this.#count(code);
    this.cancelled = true;
    this.connection.context.wheel.remove(this);
    this.#reader?.clear();
    if (this.#request !== undefined) this.#takeRequest();
    const { onCancel } = this;
    this.onCancel = undefined;
    onCancel?.();
  }

  #count(code: number): void {
    const { counters } = this.#route;
    counters.ended(code);
    counters.onHandled?.(this.connection.context.clock.nowMs() - this.#startedMs);
    this.meter?.ended(code);
    // Drop the meter, because it holds the request, and a queued response may keep this call alive for a long time.
    this.meter = undefined;
    this.gate?.closed();
  }

  #useReader(): MessageReader {
    this.#reader ??= new MessageReader(
      this,
      this.connection.limits.maxReceiveMessageBytes,
      this.#head.grpcEncoding,
      pacedWork,
    );
    return this.#reader;
  }

  #onEndStream(): void {
    const reader = this.#reader;
    if (reader?.holding || reader?.paused) {
      this.#halfCloseDue = true;
      return;
    }
    this.#halfCloseDue = false;
    if (this.#ended) return;
    if (reader?.insideMessage) {
      this.#reject({ code: GrpcCode.Internal, message: 'unexpected EOF' });
    } else if (this.#route.unary === undefined) {
      this.onHalfClose?.();
    } else if (this.#request === undefined) {
      this.#reject({ code: GrpcCode.Internal, message: 'grpc: no request message in a unary call' });
    } else {
      this.#serve(this.#takeRequest());
    }
  }

  /** Rejects the client's message: sends the status and cancels the handler. */
  #reject(error: MessageError): void {
    if (this.#ended) return;
    const { onCancel } = this;
    this.cancelled = true;
    this.endNow(error.code, error.message);
    onCancel?.();
  }
}

function readUint32(bytes: Buffer, at: number): number {
  return (
    (bytes[at] as number) * 0x1000000 +
    (((bytes[at + 1] as number) << 16) | ((bytes[at + 2] as number) << 8) | (bytes[at + 3] as number))
  );
}
