// An HTTP/1.1 connection on the fast path. Plain requests, pipelined or not, are served one at a time and in order. At the first
// other request, the socket and its unread bytes are handed to node:http permanently.

import type { Socket } from 'node:net';
import type { Clock } from '@quorate/base';
import { Output } from '../h2/output.ts';
import {
  HEAD_WEIGHT,
  HTTP1_BODY_HELD_BYTES,
  HTTP1_PIPELINE_BYTES,
  OUTPUT_BUFFER_BYTES,
  USUAL_HEAD_BYTES,
  type WireLimits,
} from '../limits.ts';
import type { HttpHandler, MemoryShare, RequestMemory } from '../types.ts';
import { HeadParser } from './head-parser.ts';
import { type Exchange, Http1Request, Http1Response } from './messages.ts';

export interface Http1Owner {
  readonly http: HttpHandler;
  readonly limits: WireLimits;
  readonly clock: Clock;
  readonly requestMemory?: RequestMemory;
  readonly closing: boolean;
  /** Takes a socket over, with bytes that were read but not used. */
  handOver(connection: Http1Connection, socket: Socket, unread: Buffer): void;
  onHttp1Closed(connection: Http1Connection): void;
}

export class Http1Connection implements Exchange {
  readonly socket: Socket;
  bytesReceived = 0;
  readonly out: Output;
  readonly #owner: Http1Owner;
  readonly #parser = new HeadParser();
  /** Bytes that were read but not yet parsed. */
  #pending: Buffer | undefined = undefined;
  #request: Http1Request | undefined = undefined;
  #response: Http1Response | undefined = undefined;
  #bodyLeft = 0;
  /** The size of the head of the request that is being served. */
  #headBytes = 0;
  /** Created for the first long head or backlog. */
  #share: MemoryShare | undefined = undefined;
  #running = false;
  #closed = false;
  /** The client has sent its last byte. */
  #inputEnded = false;
  #readingPaused = false;
  #flushScheduled = false;
  /** Close the socket after the current response. */
  #ending = false;
  /** When the sweep first saw the connection idle, or a head incomplete; -1 if neither. */
  #idleSinceMs = -1;
  #headSinceMs = -1;
  readonly #onData = (chunk: Buffer): void => this.receive(chunk);
  readonly #onEnd = (): void => {
    this.#inputEnded = true;
    this.#run();
  };
  readonly #onGone = (): void => this.#gone();
  readonly #onError = (): void => undefined;
  readonly #onDrain = (): void => this.#drained();
  readonly #flush = (): void => this.flush();

  constructor(socket: Socket, owner: Http1Owner) {
    this.socket = socket;
    this.#owner = owner;
    this.out = new Output(socket);
    socket.allowHalfOpen = true;
    socket.on('data', this.#onData);
    socket.on('end', this.#onEnd);
    socket.on('close', this.#onGone);
    socket.on('error', this.#onError);
    socket.on('drain', this.#onDrain);
  }

  get closing(): boolean {
    return this.#owner.closing;
  }

  get behind(): boolean {
    return this.out.length + this.out.unsentBytes >= this.#owner.limits.streamHighWaterBytes;
  }

  /** Between requests. */
  get idle(): boolean {
    return this.#response === undefined && this.#bodyLeft === 0 && this.#pending === undefined;
  }

  sweep(nowMs: number): void {
    this.#endWithInput();
    if (this.#owner.closing) this.drain();
    const { limits } = this.#owner;
    const sending = this.out.unsentBytes > 0;
    // A client that is still reading a response is subject to neither the idle timeout nor the header timeout.
    if (!this.idle || sending) this.#idleSinceMs = -1;
    else if (this.#idleSinceMs < 0) this.#idleSinceMs = nowMs;
    else if (nowMs - this.#idleSinceMs > limits.http1KeepAliveTimeoutMs) this.socket.destroy();
    const headUnfinished =
      this.#pending !== undefined && this.#response === undefined && this.#bodyLeft === 0 && !sending;
    if (!headUnfinished) this.#headSinceMs = -1;
    else if (this.#headSinceMs < 0) this.#headSinceMs = nowMs;
    else if (nowMs - this.#headSinceMs > limits.http1HeadersTimeoutMs) {
      this.#ending = true;
      this.socket.write('HTTP/1.1 408 Request Timeout\r\nConnection: close\r\n\r\n');
      this.socket.destroySoon();
    }
  }

  // ---- reading

  receive(chunk: Buffer): void {
    if (this.#closed || this.#ending) return;
    this.bytesReceived += chunk.length;
    let rest = chunk;
    if (this.#bodyLeft > 0) {
      const take = Math.min(this.#bodyLeft, chunk.length);
      this.#giveBody(take === chunk.length ? chunk : chunk.subarray(0, take));
      if (take === chunk.length) return;
      rest = chunk.subarray(take);
    }
    this.#pending = this.#pending === undefined ? rest : Buffer.concat([this.#pending, rest]);
    this.#run();
    if (this.#pending !== undefined && this.#pending.length > HTTP1_PIPELINE_BYTES) this.#pauseReading();
  }

  /** Starts each buffered request once the previous response is complete. */
  #run(): void {
    if (this.#running) return; // the handler responded synchronously; the running loop continues
    this.#running = true;
    let at = 0;
    while (
      !this.#closed &&
      !this.#ending &&
      this.#response === undefined &&
      this.#bodyLeft === 0 &&
      this.#pending !== undefined &&
      this.out.length + this.out.unsentBytes < this.#owner.limits.outputHighWaterBytes
    ) {
      const bytes = this.#pending;
      const head = this.#parser.parse(bytes, at);
      if (this.#inputEnded && typeof head === 'string') {
        // The request can never be completed, and node:http does not accept an ended socket.
        this.#pending = undefined;
        break;
      }
      const headBytes = (head === 'incomplete' ? bytes.length : this.#parser.end) - at;
      if (head === 'unusual' || headBytes > this.#owner.limits.http1MaxHeaderBytes) {
        this.#leave(bytes.subarray(at));
        break;
      }
      if (head === 'incomplete') {
        // Copied, so that the consumed part of the chunk can be freed.
        if (at > 0) this.#pending = Buffer.from(bytes.subarray(at));
        at = 0;
        break;
      }
      at = this.#parser.end;
      this.#headBytes = headBytes;
      const request = new Http1Request(this, head);
      const response = new Http1Response(this, head);
      this.#request = request;
      this.#response = response;
      this.#bodyLeft = head.contentLength;
      if (this.#bodyLeft > 0) {
        const take = Math.min(this.#bodyLeft, bytes.length - at);
        if (take > 0) {
          this.#bodyLeft -= take;
          request.receive(bytes.subarray(at, at + take));
          at += take;
        }
      }
      if (this.#bodyLeft === 0) request.complete();
      // Store the rest first, so that `receive` and a reentrant end of the response see it.
      if (at === bytes.length) {
        this.#pending = undefined;
        at = 0;
      }
      this.#owner.http(request, response);
      request.deliver();
    }
    if (at > 0 && this.#pending !== undefined) this.#pending = this.#pending.subarray(at);
    this.#running = false;
    this.#countMemory();
    this.#endWithInput();
  }

  /** Charges a long head and the unparsed input to the memory budget. Bodies are charged by their readers. */
  #countMemory(): void {
    const isHeadHeld = this.#request !== undefined && this.#headBytes > USUAL_HEAD_BYTES;
    const bytes = (isHeadHeld ? HEAD_WEIGHT * this.#headBytes : 0) + (this.#pending?.length ?? 0);
    if (bytes > USUAL_HEAD_BYTES)
      this.#share ??= this.#owner.requestMemory?.share(() => this.socket.destroy());
    this.#share?.resize(this.#closed ? 0 : bytes);
  }

  #giveBody(chunk: Buffer): void {
    this.#bodyLeft -= chunk.length;
    const request = this.#request;
    if (request !== undefined) {
      request.receive(chunk);
      if (this.#bodyLeft === 0) request.complete();
      request.deliver();
    }
    if (this.#bodyLeft === 0) this.#nextRequest();
  }

  bodyDemandChanged(): void {
    const held = this.#request?.heldBytes ?? 0;
    if (held > HTTP1_BODY_HELD_BYTES) this.#pauseReading();
    else this.#resumeReading();
  }

  #pauseReading(): void {
    if (this.#readingPaused || this.#closed) return;
    this.#readingPaused = true;
    this.socket.pause();
  }

  #resumeReading(): void {
    if (!this.#readingPaused || this.#closed) return;
    if (this.#pending !== undefined && this.#pending.length > HTTP1_PIPELINE_BYTES) return;
    this.#readingPaused = false;
    this.socket.resume();
  }

  // ---- writing

  writeHead(text: string): void {
    this.out.latin1(text);
    this.#scheduleFlush();
  }

  writeBody(bytes: Uint8Array | string): void {
    if (typeof bytes === 'string') {
      this.out.utf8(bytes);
    } else {
      // Copy a large body through the pooled buffers, because a dedicated buffer would be garbage after one use.
      for (let at = 0; at < bytes.length;) {
        if (this.out.length >= OUTPUT_BUFFER_BYTES) this.out.flush();
        const count = Math.min(bytes.length - at, OUTPUT_BUFFER_BYTES - this.out.length);
        this.out.reserve(count);
        this.out.copy(bytes, at, at + count);
        at += count;
      }
    }
    this.#scheduleFlush();
  }

  /** Writes the output now. The other work of `flush` is left to the scheduled call. */
  flushNow(): void {
    this.out.flush();
  }

  #scheduleFlush(): void {
    if (this.#flushScheduled) return;
    this.#flushScheduled = true;
    process.nextTick(this.#flush);
  }

  flush(): void {
    this.#flushScheduled = false;
    this.out.flush();
    // The socket emits no `drain` event if the kernel accepted the whole write.
    if (this.#response?.wantsDrain === true && !this.behind) this.#drained();
    if (this.#ending || (this.#owner.closing && this.idle)) this.socket.destroySoon();
    // Start a request that was waiting for the output to drain or for the previous response.
    else if (!this.#running) this.#nextRequest();
  }

  responseEnded(close: boolean): void {
    this.#response = undefined;
    if (this.#bodyLeft === 0) this.#request = undefined;
    else this.#request?.discard();
    if (close) {
      this.#ending = true;
      this.#pending = undefined;
    }
    // A caller that ends a response asynchronously may be in the middle of a state change, so the next request starts
    // from the flush.
    if (close || !this.#running) this.#scheduleFlush();
    else this.#nextRequest();
  }

  #nextRequest(): void {
    if (this.#response !== undefined || this.#bodyLeft > 0) return;
    this.#request = undefined;
    this.#run();
    this.#resumeReading();
  }

  /** Deferred, so that one long response to a fast reader cannot block the event loop. */
  #drained(): void {
    setImmediate(() => {
      if (this.#closed) return;
      this.#response?.drained();
      this.#run();
      this.#resumeReading();
    });
  }

  // ---- ending

  /** Graceful shutdown: closes the connection now or after the current response. Event streams are not waited for. */
  drain(): void {
    if (this.#response?.isOpenEnded) this.#end();
    else if (this.idle) this.flush();
  }

  /** node:http takes over at a request boundary. */
  #leave(unread: Buffer): void {
    this.#pending = undefined;
    this.flush();
    this.#detach();
    this.#owner.handOver(this, this.socket, unread);
  }

  #detach(): void {
    this.#closed = true;
    const { socket } = this;
    socket.allowHalfOpen = false;
    socket.off('data', this.#onData);
    socket.off('end', this.#onEnd);
    socket.off('close', this.#onGone);
    socket.off('error', this.#onError);
    socket.off('drain', this.#onDrain);
    if (this.#readingPaused) socket.resume();
  }

  /**
   * Closes a half-closed connection once nothing is left to do. The client may be waiting for its responses (`nc -N`)
   * or may be gone, so pending requests are served, but watches and other open-ended waits are not.
   */
  #endWithInput(): void {
    if (!this.#inputEnded || this.#closed) return;
    const response = this.#response;
    const isOver =
      response === undefined ? this.#pending === undefined : this.#bodyLeft > 0 || response.isOpenEnded;
    if (isOver) this.#end();
  }

  #end(): void {
    this.out.flush();
    this.socket.destroySoon();
    this.#gone();
  }

  #gone(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#pending = undefined;
    this.#share?.resize(0);
    this.#request?.abort();
    this.#response?.abort();
    this.#owner.onHttp1Closed(this);
  }
}
