// HTTP/1.1 requests to one server over kept-alive connections, one request at a time on each. It serves hot paths, where
// node:http's request, response and stream objects cost more than the network.
import { validateHeaderName, validateHeaderValue } from 'node:http';
import type { OnReadOpts, Socket } from 'node:net';
import { HTTP1_READ_BUFFER_BYTES } from '../limits.ts';
import { ResponseError, type ResponseEvents, ResponseReader } from './response-reader.ts';

export interface Http1ClientRequest {
  readonly method: string;
  /** Path and query. */
  readonly path: string;
  /** Without `Host`, `Content-Length` and `Transfer-Encoding`. */
  readonly headers?: Readonly<Record<string, string | number | readonly string[] | undefined>> | undefined;
  readonly body?: Uint8Array | string | undefined;
}

/** The bytes given to `received` are valid only during the call. Nothing follows `ended` or `failed`. */
export interface Http1CallEvents extends ResponseEvents {
  failed(error: Error): void;
}

export interface Http1Call {
  /** For timeouts and backpressure. It belongs to the call until the call ends. */
  readonly socket: Socket;
  /** Whether an earlier request used the connection. */
  readonly reused: boolean;
  /** Closes the connection without further events. Has no effect after the call has ended. */
  cancel(): void;
}

export interface Http1PoolOptions {
  /** The `Host` header. */
  readonly authority: string;
  dial(onread: OnReadOpts): Socket;
  readonly maxIdle: number;
  readonly idleTimeoutMs: number;
}

export class Http1Pool {
  readonly #options: Http1PoolOptions;
  readonly #all = new Set<Connection>();
  #idle: Connection[] = [];

  constructor(options: Http1PoolOptions) {
    this.#options = options;
  }

  /** Sends a request; events follow in later turns. @throws TypeError for an invalid method, path or header */
  send(request: Http1ClientRequest, events: Http1CallEvents): Http1Call {
    const head = requestHead(this.#options.authority, request);
    let connection = this.#idle.pop();
    while (connection?.socket.writable === false) connection = this.#idle.pop();
    return (connection ?? this.#connect()).send(head, request, events);
  }

  /** Closes all connections. Calls in progress fail. */
  close(): void {
    for (const { socket } of this.#all) socket.destroy();
  }

  #connect(): Connection {
    const connection = new Connection(this.#options, () => {
      if (this.#idle.length < this.#options.maxIdle) this.#idle.push(connection);
      else connection.socket.destroy();
    });
    this.#all.add(connection);
    connection.socket.on('close', () => {
      this.#all.delete(connection);
      this.#idle = this.#idle.filter((other) => other !== connection);
    });
    return connection;
  }
}

class Connection implements ResponseEvents {
  readonly socket: Socket;
  readonly #onIdle: () => void;
  readonly #idleTimer: NodeJS.Timeout;
  /** Undefined between calls. */
  #events: Http1CallEvents | undefined;
  #reader: ResponseReader | undefined;

  constructor(options: Http1PoolOptions, onIdle: () => void) {
    const buffer = Buffer.allocUnsafeSlow(HTTP1_READ_BUFFER_BYTES);
    const callback = (length: number): boolean => {
      this.#read(buffer.subarray(0, length));
      return true;
    };
    this.socket = options.dial({ buffer, callback });
    this.#onIdle = onIdle;
    this.#idleTimer = setTimeout(() => {
      if (this.#events === undefined) this.socket.destroy();
    }, options.idleTimeoutMs).unref();
    this.socket.on('error', (error) => this.#fail(error));
    this.socket.on('end', () => {
      this.#reader?.closed();
      this.socket.destroy();
    });
    this.socket.on('close', () => {
      clearTimeout(this.#idleTimer);
      this.#fail(Object.assign(new Error('socket hang up'), { code: 'ECONNRESET' }));
    });
  }

  send(head: string, { method, body }: Http1ClientRequest, events: Http1CallEvents): Http1Call {
    const { socket } = this;
    const reused = this.#reader !== undefined;
    const reader = new ResponseReader(this, method);
    this.#reader = reader;
    this.#events = events;
    socket.ref();
    if (body === undefined || body.length === 0) socket.write(head, 'latin1');
    else {
      socket.cork();
      socket.write(head, 'latin1');
      socket.write(body);
      socket.uncork();
    }
    const cancel = (): void => {
      if (this.#reader === reader && this.#takeEvents() !== undefined) socket.destroy();
    };
    return { socket, reused, cancel };
  }

  answered(...head: Parameters<ResponseEvents['answered']>): void {
    this.#events?.answered(...head);
  }

  received(bytes: Buffer): void {
    this.#events?.received(bytes);
  }

  ended(): void {
    this.#takeEvents()?.ended();
  }

  #read(bytes: Buffer): void {
    const { socket } = this;
    try {
      this.#reader?.push(bytes);
    } catch (error) {
      if (!(error instanceof ResponseError)) throw error;
      this.#fail(error);
    }
    if (this.#events !== undefined || socket.destroyed) return;
    // Wait for the end of the turn if a write seems pending. TLS reports a finished write only then, and a fast response can come
    // first.
    if (socket.writableLength > 0) setImmediate(() => socket.destroyed || this.#release());
    else this.#release();
  }

  #release(): void {
    const { socket } = this;
    // Do not reuse a connection with unsent output: after an early response, the server could mistake the rest of the body for
    // another request.
    if (this.#reader?.allowsReuse !== true || socket.writableLength > 0) {
      socket.destroy();
      return;
    }
    if (socket.isPaused()) socket.resume();
    socket.unref();
    this.#idleTimer.refresh();
    this.#onIdle();
  }

  #fail(error: Error): void {
    this.socket.destroy();
    this.#takeEvents()?.failed(error);
  }

  #takeEvents(): Http1CallEvents | undefined {
    const events = this.#events;
    this.#events = undefined;
    return events;
  }
}

function requestHead(authority: string, { method, path, headers, body }: Http1ClientRequest): string {
  if (!/^[A-Za-z-]+$/.test(method)) throw new TypeError(`invalid method ${JSON.stringify(method)}`);
  if (!/^[\x21-\x7e\x80-\xff]+$/.test(path)) throw new TypeError(`invalid path ${JSON.stringify(path)}`);
  let head = `${method} ${path} HTTP/1.1\r\n${headerLine('Host', authority)}`;
  for (const name in headers) {
    const value = headers[name];
    if (typeof value === 'object') for (const item of value) head += headerLine(name, item);
    else if (value !== undefined) head += headerLine(name, String(value));
  }
  const length = Buffer.byteLength(body ?? '');
  if (length > 0 || method === 'POST' || method === 'PUT') head += `Content-Length: ${length}\r\n`;
  return `${head}\r\n`;
}

function headerLine(name: string, value: string): string {
  validateHeaderName(name);
  validateHeaderValue(name, value);
  return `${name}: ${value}\r\n`;
}
