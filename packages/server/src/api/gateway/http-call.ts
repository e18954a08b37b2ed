// Adapts HTTP requests with JSON bodies to the calls that gRPC handlers expect.
import { type Clock, countRefusal, GrpcCode } from '@quorate/base';
import type { AnyMethodInfo, MessageType } from '@quorate/proto';
import { toJson } from '@quorate/proto';
import {
  type CallMeter,
  type HttpRequest,
  type HttpResponse,
  type MessageBytes,
  messageLength,
  type OutputGate,
  type PeerInfo,
  packedMessages,
  type RouteCounters,
  type ServerStream,
  type UnaryCall,
} from '@quorate/wire';
import { peerLookup } from '../dispatch/http-peer.ts';
import { responseBufferFull } from '../v3/response-memory/response-memory.ts';
import { deadlineExceeded } from './deadline.ts';
import { errorBody, httpStatus, sendError, streamErrorLine } from './http-status.ts';
import { type JsonWork, JsonWriter } from './json-writer.ts';
import { JSON_AT_ONCE_BYTES, STREAM_HIGH_WATER_BYTES } from './limits.ts';
import { splitResponse } from './watch-json.ts';

/** gRPC metadata comes from `Grpc-Metadata-*` headers, and the token from `Authorization`. */
function metadata(request: HttpRequest, name: string): string | undefined {
  if (name === 'token' || name === 'authorization') {
    const value = request.headers['authorization'];
    return typeof value === 'string' ? value.replace(/^Bearer /, '') : undefined;
  }
  const value = request.headers[`grpc-metadata-${name}`];
  return Array.isArray(value) ? value[0] : value;
}

/** Client certificates do not identify users on the gateway. */
const peerOf = peerLookup(() => undefined);

function oneBuffer(message: MessageBytes): Uint8Array {
  return message instanceof Uint8Array ? message : Buffer.concat(message);
}

/** What unary and streaming calls over HTTP share. */
abstract class HttpCall {
  readonly path: string;
  readonly peer: PeerInfo;
  deadlineMs = Number.POSITIVE_INFINITY;
  cancelled = false;
  state: unknown = undefined;
  onCancel: (() => void) | undefined = undefined;
  meter: CallMeter | undefined = undefined;
  protected readonly request: HttpRequest;
  protected readonly response: HttpResponse;
  protected readonly method: AnyMethodInfo;
  protected ended = false;
  protected readonly counters: RouteCounters;
  /** −1 until the call is dispatched. Earlier failures are not counted in the metrics. */
  #startedMs = -1;

  constructor(method: AnyMethodInfo, counters: RouteCounters, request: HttpRequest, response: HttpResponse) {
    this.counters = counters;
    this.path = method.path;
    this.method = method;
    this.request = request;
    this.response = response;
    this.peer = peerOf(request);
    response.on('close', () => this.#closed());
  }

  set isOpenEnded(value: boolean) {
    this.response.isOpenEnded = value;
  }

  header(name: string): string | undefined {
    return metadata(this.request, name);
  }

  headerBytes(name: string): Uint8Array | undefined {
    const value = metadata(this.request, name);
    return value === undefined ? undefined : Buffer.from(value, 'base64');
  }

  headers(): readonly (readonly [string, string])[] {
    return Object.entries(this.request.headers).flatMap(([name, value]) =>
      typeof value === 'string' ? [[name, value] as const] : [],
    );
  }

  setHeader(name: string, value: string | Uint8Array): void {
    const text = typeof value === 'string' ? value : Buffer.from(value).toString('base64');
    this.response.setHeader(`Grpc-Metadata-${name}`, text);
  }

  drainConnection(): void {
    if (!this.response.headersSent) this.response.setHeader('Connection', 'close');
  }

  /** Counts the call as started. */
  begin(): void {
    this.counters.started++;
    this.#startedMs = performance.now();
  }

  expireAt(clock: Clock, deadlineMs: number): void {
    if (deadlineMs === Number.POSITIVE_INFINITY) return;
    this.deadlineMs = deadlineMs;
    const { code, message } = deadlineExceeded;
    const timer = clock.setTimer(Math.max(0, deadlineMs - clock.nowMs()), () => this.reject(code, message));
    this.response.on('finish', () => timer.cancel());
    this.response.on('close', () => timer.cancel());
  }

  /** Sends an error to the client and cancels the handler. */
  abstract reject(code: number, message: string): void;

  /** Counts the call as ended. */
  protected count(code: number): void {
    if (this.#startedMs < 0) return;
    this.counters.ended(code);
    this.counters.onHandled?.(performance.now() - this.#startedMs);
    this.meter?.ended(code);
    this.meter = undefined;
  }

  /** The gateway's responses have no trailers. */
  setTrailer(): void {}

  protected json(message: MessageBytes): string {
    const type = this.method.response as unknown as MessageType<unknown>;
    return toJson(type, type.decode(oneBuffer(message)));
  }

  #closed(): void {
    if (this.ended || this.cancelled) return;
    this.cancelled = true;
    this.count(GrpcCode.Canceled);
    this.onCancel?.();
  }
}

/** A unary call over HTTP. */
export class HttpUnaryCall extends HttpCall implements UnaryCall {
  readonly #work: JsonWork;

  constructor(
    method: AnyMethodInfo,
    counters: RouteCounters,
    request: HttpRequest,
    response: HttpResponse,
    work: JsonWork,
  ) {
    super(method, counters, request, response);
    this.#work = work;
  }

  reply(message: MessageBytes, released?: () => void): void {
    if (this.ended || this.cancelled) {
      released?.();
      return;
    }
    const length = messageLength(message);
    const body = length <= JSON_AT_ONCE_BYTES ? this.json(message) : undefined;
    this.counters.messagesSent++;
    this.meter?.sent(length);
    this.count(GrpcCode.OK);
    if (body !== undefined) {
      released?.();
      this.#finish(200, body);
      return;
    }
    // The response is never refused for lack of memory, because the request has already taken effect.
    this.#work.memory.take(length);
    const { response, method } = this;
    this.#begin(200);
    const done = (isWritten: boolean): void => {
      if (isWritten) response.end();
    };
    new JsonWriter(this.#work, response).write(method.response, message, ['', ''], done, released);
  }

  fail(code: number, message: string): void {
    if (this.ended || this.cancelled) return;
    this.count(code);
    this.#finish(httpStatus(code), errorBody(code, message));
  }

  reject(code: number, message: string): void {
    if (this.ended || this.cancelled) return;
    this.fail(code, message);
    this.cancelled = true;
    this.onCancel?.();
  }

  #begin(status: number): void {
    this.ended = true;
    this.response.statusCode = status;
    this.response.setHeader('Content-Type', 'application/json');
    if (status === 200) this.response.setHeader('Grpc-Metadata-Content-Type', 'application/grpc');
  }

  #finish(status: number, body: string): void {
    this.#begin(status);
    this.response.setHeader('Content-Length', Buffer.byteLength(body));
    this.response.end(body);
  }
}

/** A streaming call over HTTP: one JSON object per line, wrapped as `result`. */
export class HttpServerStream extends HttpCall implements ServerStream {
  gate: OutputGate | undefined = undefined;
  onMessage: ((message: Uint8Array) => void) | undefined = undefined;
  onHalfClose: (() => void) | undefined = undefined;
  onDrain: (() => void) | undefined = undefined;
  /** Set by the reader of the body, which resumes the request once it has delivered its buffered messages. */
  onResume: (() => void) | undefined = undefined;
  readonly #work: JsonWork;
  readonly #writer: JsonWriter;
  #buffered = 0;
  /** `send` has returned false, so the handler expects `onDrain`. */
  #drainWanted = false;
  /** Ends the response once the pending large messages are written. */
  #finish: (() => void) | undefined = undefined;
  #paused = false;

  constructor(
    method: AnyMethodInfo,
    counters: RouteCounters,
    request: HttpRequest,
    response: HttpResponse,
    work: JsonWork,
  ) {
    super(method, counters, request, response);
    this.isOpenEnded = true;
    this.#work = work;
    // Registered before the writer's listener, so that it runs before the writer resumes.
    response.on('drain', () => this.#drained());
    this.#writer = new JsonWriter(work, response, { chunkPerMessage: true });
  }

  get bufferedBytes(): number {
    return this.#buffered;
  }

  get isPaused(): boolean {
    return this.#paused;
  }

  get isOver(): boolean {
    return this.ended || this.cancelled;
  }

  receive(message: Uint8Array): void {
    this.counters.messagesReceived++;
    this.onMessage?.(message);
  }

  send(message: MessageBytes): boolean {
    return this.gate === undefined ? this.sendNow(message) : this.gate.send(message);
  }

  sendPacked(messages: Uint8Array, count: number): boolean {
    return this.gate === undefined ? this.sendPackedNow(messages) : this.gate.sendPacked(messages, count);
  }

  end(code?: number, message?: string): void {
    if (this.gate === undefined) this.endNow(code, message);
    else this.gate.end(code, message);
  }

  sendNow(message: MessageBytes): boolean {
    if (this.ended || this.cancelled) return true;
    const length = messageLength(message);
    const isSliced = length > JSON_AT_ONCE_BYTES || !this.#writer.isIdle;
    const queued = isSliced ? this.#reserve(message, length) : undefined;
    if (isSliced && queued === undefined) {
      countRefusal('response-buffer');
      this.reject(responseBufferFull.code, responseBufferFull.message);
      return true;
    }
    this.sendHeaders();
    this.counters.messagesSent++;
    this.meter?.sent(length);
    if (queued !== undefined) {
      this.#buffered += queued.bytes;
      queued.write();
    } else {
      const { watches } = this.#work;
      const events = watches && splitResponse(message);
      const line = watches && events ? watches.line(events) : `{"result":${this.json(message)}}\n`;
      if (!this.response.write(line)) this.#buffered += line.length;
    }
    this.#drainWanted = this.#buffered >= STREAM_HIGH_WATER_BYTES;
    return !this.#drainWanted;
  }

  /** Charges a message to the memory budget. @returns undefined if it does not fit */
  #reserve(message: MessageBytes, length: number): { readonly bytes: number; write(): void } | undefined {
    const { watches, memory } = this.#work;
    const done = (isWritten: boolean): void => {
      if (isWritten) this.#drained();
    };
    const events = watches && splitResponse(message);
    if (watches !== undefined && events !== undefined) {
      const text = watches.reserve(events, memory);
      return text && { bytes: text.bytes, write: () => this.#writer.writeReserved(text, done) };
    }
    if (!memory.tryTake(length)) return undefined;
    return {
      bytes: length,
      write: () => this.#writer.write(this.method.response, message, ['{"result":', '}\n'], done),
    };
  }

  #drained(): void {
    if (!this.#writer.isIdle) return;
    this.#buffered = 0;
    this.#finish?.();
    if (!this.#drainWanted) return;
    this.#drainWanted = false;
    this.onDrain?.();
  }

  sendPackedNow(messages: Uint8Array): boolean {
    let open = true;
    for (const message of packedMessages(messages)) open = this.sendNow(message);
    return open;
  }

  sendHeaders(): void {
    if (this.response.headersSent) return;
    this.response.statusCode = 200;
    this.response.setHeader('Content-Type', 'application/json');
    this.response.setHeader('Grpc-Metadata-Content-Type', 'application/grpc');
    this.response.flushHeaders();
  }

  pause(): void {
    this.#paused = true;
    this.request.pause();
  }

  resume(): void {
    this.#paused = false;
    this.onResume?.();
  }

  endNow(code = 0, message = ''): void {
    if (this.ended || this.cancelled) return;
    this.ended = true;
    this.count(code);
    if (this.#writer.isIdle) this.#endResponse(code, message);
    else this.#finish = () => this.#endResponse(code, message);
  }

  protected override count(code: number): void {
    super.count(code);
    this.gate?.closed();
  }

  #endResponse(code: number, message: string): void {
    this.#finish = undefined;
    if (code === 0) this.response.end();
    else if (this.response.headersSent) this.response.end(streamErrorLine(code, message));
    else sendError(this.response, { code, message });
  }

  reject(code: number, message: string): void {
    if (this.ended || this.cancelled) return;
    this.endNow(code, message);
    this.cancelled = true;
    this.onCancel?.();
  }
}
