// Minimal implementations of `HttpRequest` and `HttpResponse` for the HTTP/1.1 fast path.

import { EventEmitter } from 'node:events';
import { STATUS_CODES } from 'node:http';
import type { Socket } from 'node:net';
import type { HttpRequest, HttpResponse } from '../types.ts';
import type { Http1Head } from './head-parser.ts';
import { type Header, lower, responseHeader } from './response-header.ts';

export interface Exchange {
  readonly socket: Socket;
  /** Tells the connection to check whether reading should pause or resume. */
  bodyDemandChanged(): void;
  /** Response output. `behind` is true under backpressure. */
  writeHead(text: string): void;
  writeBody(bytes: Uint8Array | string): void;
  readonly behind: boolean;
  /** The response is complete. */
  responseEnded(close: boolean): void;
  /** Gives the output to the socket at once. */
  flushNow(): void;
  /** The server is shutting down, so responses carry `connection: close`. */
  readonly closing: boolean;
}

export class Http1Request extends EventEmitter implements HttpRequest {
  readonly method: string;
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly httpVersion = '1.1';
  readonly socket: Socket;
  memory: HttpRequest['memory'] = undefined;
  readonly #lines: string;
  readonly #exchange: Exchange;
  #chunks: Buffer[] = [];
  #heldBytes = 0;
  #complete = false;
  #ended = false;
  #closed = false;
  /** Undefined until a `data` listener is added, or `pause` or `resume` is called. */
  #flowing: boolean | undefined = undefined;
  #deliveryDue = false;

  constructor(exchange: Exchange, head: Http1Head) {
    super();
    this.#exchange = exchange;
    this.method = head.method;
    this.url = head.url;
    this.headers = head.headers;
    this.#lines = head.lines;
    this.socket = exchange.socket;
  }

  get rawHeaders(): string[] {
    return [...this.#lines.matchAll(/([^:]+):([^\r]*)\r\n/g)].flatMap(([, name, value]) => [
      name!,
      value!.trim(),
    ]);
  }

  /** The buffered body bytes that the handler has not read. */
  get heldBytes(): number {
    return this.#heldBytes;
  }

  override on(event: string, listener: (...args: never[]) => void): this {
    super.on(event, listener as (...args: unknown[]) => void);
    if (event === 'data' && this.#flowing === undefined) this.resume();
    return this;
  }

  pause(): this {
    this.#flowing = false;
    return this;
  }

  resume(): this {
    this.#flowing = true;
    if (!this.#deliveryDue) {
      this.#deliveryDue = true;
      process.nextTick(() => {
        this.#deliveryDue = false;
        this.deliver();
      });
    }
    return this;
  }

  takeBody(): Buffer | undefined {
    if (!this.#complete || this.#chunks.length !== 1 || this.#flowing !== undefined) return undefined;
    this.#ended = true;
    this.#heldBytes = 0;
    return this.#chunks.pop();
  }

  destroy(): void {
    this.socket.destroy();
  }

  receive(chunk: Buffer): void {
    if (this.#closed) return;
    this.#chunks.push(chunk);
    this.#heldBytes += chunk.length;
  }

  complete(): void {
    this.#complete = true;
  }

  /** Emits the buffered chunks while the request is flowing. */
  deliver(): void {
    while (this.#flowing === true && this.#chunks.length > 0 && !this.#closed) {
      const chunk = this.#chunks.shift() as Buffer;
      this.#heldBytes -= chunk.length;
      this.emit('data', chunk);
    }
    if (
      this.#flowing === true &&
      this.#complete &&
      this.#chunks.length === 0 &&
      !this.#ended &&
      !this.#closed
    ) {
      this.#ended = true;
      this.emit('end');
    }
    this.#exchange.bodyDemandChanged();
  }

  /** The response is complete, so the rest of the request body is discarded. */
  discard(): void {
    this.#drop();
    this.emit('close');
  }

  #drop(): void {
    this.#chunks = [];
    this.#heldBytes = 0;
    this.#closed = true;
    this.#exchange.bodyDemandChanged();
  }

  /** The connection is gone. */
  abort(): void {
    if (this.#closed) return;
    const unfinished = !this.#complete;
    this.#drop();
    if (unfinished) this.emit('aborted');
    this.emit('close');
  }
}

let dateText = '';
let dateUntilMs = 0;

/** The Date header, made once a second. */
function httpDate(): string {
  const now = Date.now();
  if (now >= dateUntilMs) {
    dateText = new Date(now).toUTCString();
    dateUntilMs = now - (now % 1000) + 1000;
  }
  return dateText;
}

export class Http1Response extends EventEmitter implements HttpResponse {
  statusCode = 200;
  statusMessage = '';
  headersSent = false;
  writableEnded = false;
  isOpenEnded = false;
  readonly copiesWrites = true;
  readonly #exchange: Exchange;
  readonly #headOnly: boolean;
  #headers: Header[] = [];
  #close: boolean;
  #chunked = false;
  /** The unwritten bytes of the chunk that `beginChunk` announced. */
  #chunkBytesLeft = 0;
  #closed = false;
  /** A writer was told to wait. */
  #drainWanted = false;

  constructor(exchange: Exchange, head: Http1Head) {
    super();
    this.#exchange = exchange;
    this.#headOnly = head.method === 'HEAD';
    this.#close = head.close;
  }

  get destroyed(): boolean {
    return this.#closed;
  }

  setHeader(name: string, value: string | number | readonly string[]): this {
    if (this.headersSent) throw new Error(`header ${name} set after the headers were sent`);
    const header = responseHeader(name, value);
    const headers = this.#headers;
    let at = 0;
    while (at < headers.length && (headers[at] as Header).lower !== header.lower) at++;
    headers[at] = header;
    return this;
  }

  getHeader(name: string): string | number | string[] | undefined {
    const value = this.#find(lower(name))?.value;
    return typeof value === 'object' ? [...value] : value;
  }

  hasHeader(name: string): boolean {
    return this.#find(lower(name)) !== undefined;
  }

  removeHeader(name: string): void {
    const key = lower(name);
    this.#headers = this.#headers.filter((header) => header.lower !== key);
  }

  writeHead(status: number, headers?: Record<string, string | number | string[]>): this {
    this.statusCode = status;
    for (const name in headers) this.setHeader(name, headers[name] as Header['value']);
    return this;
  }

  flushHeaders(): void {
    if (this.headersSent || this.#closed) return;
    // Headers flushed without a body mark an event stream.
    this.isOpenEnded = true;
    this.#sendHead(undefined);
  }

  flush(): void {
    if (!this.#closed) this.#exchange.flushNow();
  }

  beginChunk(bytes: number): void {
    if (!this.#chunked || this.#closed) return;
    this.#chunkBytesLeft = bytes;
    this.#exchange.writeHead(`${bytes.toString(16)}\r\n`);
  }

  write(chunk: string | Uint8Array): boolean {
    if (this.writableEnded) throw new Error('write after end');
    if (this.#closed) return true;
    if (!this.headersSent) this.#sendHead(undefined);
    this.#sendBody(chunk);
    if (!this.#exchange.behind) return true;
    this.#drainWanted = true;
    return false;
  }

  end(chunk?: string | Uint8Array): this {
    if (this.writableEnded) return this;
    this.writableEnded = true;
    if (this.#closed) return this;
    if (!this.headersSent) this.#sendHead(chunk === undefined ? 0 : byteLength(chunk));
    if (chunk !== undefined) this.#sendBody(chunk);
    if (this.#chunked) this.#exchange.writeHead('0\r\n\r\n');
    this.#closed = true;
    if (this.listenerCount('finish') + this.listenerCount('close') > 0) {
      process.nextTick(() => {
        this.emit('finish');
        this.emit('close');
      });
    }
    this.#exchange.responseEnded(this.#close);
    return this;
  }

  destroy(): void {
    if (!this.#closed) this.#exchange.socket.destroy();
  }

  /** Whether a writer is waiting for `drain`. */
  get wantsDrain(): boolean {
    return this.#drainWanted;
  }

  /** The socket has drained. */
  drained(): void {
    if (!this.#drainWanted || this.#closed) return;
    this.#drainWanted = false;
    this.emit('drain');
  }

  /** The connection is gone. */
  abort(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.emit('close');
  }

  #find(key: string): Header | undefined {
    for (const header of this.#headers) if (header.lower === key) return header;
    return undefined;
  }

  get #bodyless(): boolean {
    return this.#headOnly || this.statusCode === 204 || this.statusCode === 304;
  }

  /** @param length bytes of the whole body, if they are known already */
  #sendHead(length: number | undefined): void {
    this.headersSent = true;
    const reason =
      this.statusMessage === '' ? (STATUS_CODES[this.statusCode] ?? 'unknown') : this.statusMessage;
    let text = `HTTP/1.1 ${this.statusCode} ${reason}\r\n`;
    let hasLength = false;
    let hasDate = false;
    for (const { lower: key, value, lines } of this.#headers) {
      if (key === 'transfer-encoding') continue;
      if (key === 'connection') {
        if (String(value).toLowerCase() === 'close') this.#close = true;
        continue;
      }
      if (key === 'content-length') hasLength = true;
      else if (key === 'date') hasDate = true;
      text += lines;
    }
    if (!hasDate) text += `Date: ${httpDate()}\r\n`;
    if (this.#exchange.closing) this.#close = true;
    text += this.#close ? 'Connection: close\r\n' : 'Connection: keep-alive\r\n';
    if (!hasLength && this.statusCode !== 204 && this.statusCode !== 304) {
      if (length !== undefined) {
        if (!(this.#headOnly && length === 0)) text += `Content-Length: ${length}\r\n`;
      } else {
        text += 'Transfer-Encoding: chunked\r\n';
        this.#chunked = !this.#headOnly;
      }
    }
    this.#exchange.writeHead(`${text}\r\n`);
  }

  #sendBody(chunk: string | Uint8Array): void {
    if (this.#bodyless) return;
    if (!this.#chunked) {
      this.#exchange.writeBody(chunk);
      return;
    }
    const length = byteLength(chunk);
    if (length === 0) return;
    if (this.#chunkBytesLeft === 0) this.beginChunk(length);
    this.#exchange.writeBody(chunk);
    this.#chunkBytesLeft -= length;
    if (this.#chunkBytesLeft === 0) this.#exchange.writeHead('\r\n');
  }
}

function byteLength(chunk: string | Uint8Array): number {
  return typeof chunk === 'string' ? Buffer.byteLength(chunk) : chunk.length;
}
