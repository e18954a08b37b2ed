// Gives a stream's handler the JSON values of an HTTP body as they arrive. One read from the socket can hold tens of
// thousands of them, so they are delivered in time slices, and reading stops meanwhile.
import { type Clock, GrpcCode } from '@quorate/base';
import {
  dropRequest,
  type HttpRequest,
  isFragmented,
  type MemoryShare,
  REQUEST_BUFFER_FULL,
} from '@quorate/wire';
import type { SlicedTask, Slices } from '../v3/sliced-work.ts';
import type { HttpServerStream } from './http-call.ts';
import { JsonSplitter } from './json-splitter.ts';
import { HEARTBEAT_GAP_MS, MAX_EMPTY_REQUESTS_PER_SECOND } from './limits.ts';

export interface FeedOptions {
  readonly clock: Clock;
  readonly slices: Slices;
  /** The size limit of one value. */
  readonly maxBytes: number;
  /** @throws Error saying what is wrong with the text */
  readonly encode: (text: string) => Uint8Array;
}

export class RequestFeed implements SlicedTask {
  readonly #request: HttpRequest;
  readonly #stream: HttpServerStream;
  readonly #options: FeedOptions;
  readonly #splitter: JsonSplitter;
  readonly #share: MemoryShare | undefined;
  /** Complete values; those before `#next` have been delivered. */
  #values: string[] = [];
  #next = 0;
  /** Pieces received since the last complete value or pause, and their size. */
  #pieces = 0;
  #piecesBytes = 0;
  #lastPieceMs = Number.NEGATIVE_INFINITY;
  #emptyRequests = 0;
  #emptySinceMs = Number.NEGATIVE_INFINITY;
  #isScheduled = false;
  #hasBodyEnded = false;
  #isOver = false;

  constructor(request: HttpRequest, stream: HttpServerStream, options: FeedOptions) {
    this.#request = request;
    this.#stream = stream;
    this.#options = options;
    this.#splitter = new JsonSplitter(options.maxBytes);
    this.#share = request.memory?.share(() => this.#fail(GrpcCode.ResourceExhausted, REQUEST_BUFFER_FULL));
    stream.onResume = () => this.#schedule();
    request.on('data', (chunk) => this.#receive(chunk));
    request.on('end', () => {
      this.#hasBodyEnded = true;
      this.#schedule();
    });
    // node:http closes a request as soon as its body has ended, which may be before its values are delivered.
    request.on('close', () => {
      if (this.#hasBodyEnded) this.#share?.resize(0);
      else this.#close();
    });
  }

  step(): boolean {
    if (this.#stream.isOver) this.#close();
    const text = this.#stream.isPaused ? undefined : this.#values[this.#next];
    if (text !== undefined) {
      this.#next++;
      this.#deliver(text);
      return true;
    }
    this.#isScheduled = false;
    if (this.#stream.isPaused && !this.#isOver) return false;
    this.#values = [];
    this.#next = 0;
    if (this.#hasBodyEnded) this.#finish();
    else this.#request.resume();
    return false;
  }

  #receive(chunk: Buffer): void {
    const nowMs = this.#options.clock.nowMs();
    if (nowMs - this.#lastPieceMs >= HEARTBEAT_GAP_MS) this.#pieces = this.#piecesBytes = 0;
    this.#lastPieceMs = nowMs;
    this.#piecesBytes += chunk.length;
    if (isFragmented(++this.#pieces, this.#piecesBytes)) dropRequest(this.#request);
    if (this.#isOver) return;
    let values: string[];
    try {
      values = this.#splitter.push(chunk);
    } catch (error) {
      this.#fail(GrpcCode.ResourceExhausted, (error as Error).message);
      return;
    }
    this.#share?.resize(this.#splitter.heldBytes);
    if (values.length === 0 || this.#isOver) return;
    this.#pieces = this.#piecesBytes = 0;
    this.#values = this.#values.concat(values);
    this.#schedule();
    if (this.#isScheduled) this.#request.pause();
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#options.slices.run(this);
  }

  #deliver(text: string): void {
    let message: Uint8Array;
    try {
      message = this.#options.encode(text);
    } catch (error) {
      this.#fail(GrpcCode.InvalidArgument, (error as Error).message);
      return;
    }
    if (message.length > 0 || this.#admitsEmptyRequest()) this.#stream.receive(message);
    else this.#fail(GrpcCode.ResourceExhausted, 'too many empty requests');
  }

  #admitsEmptyRequest(): boolean {
    const nowMs = this.#options.clock.nowMs();
    if (nowMs - this.#emptySinceMs > 1000) {
      this.#emptySinceMs = nowMs;
      this.#emptyRequests = 0;
    }
    return ++this.#emptyRequests <= MAX_EMPTY_REQUESTS_PER_SECOND;
  }

  #finish(): void {
    if (this.#isOver) return;
    const isComplete = this.#splitter.rest === '';
    this.#close();
    if (isComplete) this.#stream.onHalfClose?.();
    else this.#stream.reject(GrpcCode.InvalidArgument, 'unexpected EOF');
  }

  #fail(code: number, message: string): void {
    this.#close();
    this.#stream.reject(code, message);
  }

  #close(): void {
    this.#isOver = true;
    this.#values = [];
    this.#splitter.clear();
    this.#share?.resize(0);
  }
}
