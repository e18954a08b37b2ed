// The HTTP request of a Raft stream: a GET on a dedicated connection. The response is parsed directly from the socket,
// which keeps the cost of a heartbeat low.
import { validateHeaderValue } from 'node:http';
import { Socket } from 'node:net';
import type { ClientTlsOptions } from '@quorate/tls';
import { ResponseError, type ResponseEvents, ResponseReader } from '@quorate/wire';
import { addressOf, dial } from '../http/address.ts';
import { STREAM_READ_BYTES } from '../limits.ts';

export interface StreamRequest {
  readonly url: string;
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  /** Timeout for the response headers. */
  readonly timeoutMs: number;
  readonly localAddress?: string | undefined;
}

/** All reads share one buffer: the bytes given to `received` are valid only during the call. */
export interface StreamCallEvents extends ResponseEvents {
  /** The connection failed or closed before the response was complete. Called at most once, and last. */
  failed(error: Error): void;
}

export class StreamCall {
  readonly #socket: Socket;
  readonly #events: StreamCallEvents;
  readonly #timer: NodeJS.Timeout;
  #settled = false;

  constructor(request: StreamRequest, tls: ClientTlsOptions | undefined, events: StreamCallEvents) {
    this.#events = events;
    const reader = new ResponseReader({
      answered: (...head) => {
        clearTimeout(this.#timer);
        events.answered(...head);
      },
      received: (bytes) => {
        if (!this.#settled) events.received(bytes);
      },
      ended: () => this.#ended(),
    });
    this.#timer = setTimeout(
      () => this.destroy(new Error(`no response within ${request.timeoutMs} ms`)),
      request.timeoutMs,
    );
    const socket = sendRequest(request, tls, (chunk) => {
      if (this.#settled) return;
      try {
        reader.push(chunk);
      } catch (error) {
        if (!(error instanceof ResponseError)) throw error;
        this.destroy(error);
      }
    });
    this.#socket = socket;
    socket.on('error', (error) => this.#fail(error));
    socket.on('close', () => {
      reader.closed();
      this.#fail(new Error('connection closed'));
    });
  }

  /** Closes the connection. `failed` is called only if a reason is given. */
  destroy(reason?: Error): void {
    if (reason === undefined) this.#settled = true;
    else this.#fail(reason);
    clearTimeout(this.#timer);
    this.#socket.destroy();
  }

  #ended(): void {
    if (this.#settled) return;
    this.#settled = true;
    this.#socket.destroy();
    this.#events.ended();
  }

  #fail(error: Error): void {
    clearTimeout(this.#timer);
    if (this.#settled) return;
    this.#settled = true;
    this.#events.failed(error);
  }
}

/** Dials and sends the request. An invalid request fails in a later turn, like a refused connection. */
function sendRequest(
  request: StreamRequest,
  tls: ClientTlsOptions | undefined,
  onData: (chunk: Buffer) => void,
): Socket {
  const buffer = Buffer.allocUnsafeSlow(STREAM_READ_BYTES);
  const callback = (length: number): boolean => {
    onData(buffer.subarray(0, length));
    return true;
  };
  try {
    const address = addressOf(request.url);
    const head = requestHead(address.authority, request);
    const socket = dial(address, tls, request.localAddress, { buffer, callback });
    socket.write(head, 'latin1');
    return socket;
  } catch (error) {
    return new Socket().destroy(error as Error);
  }
}

/** @throws TypeError if a header value is invalid */
function requestHead(authority: string, { path, headers }: StreamRequest): string {
  let text = `GET ${path} HTTP/1.1\r\n`;
  for (const [name, value] of Object.entries({ Host: authority, ...headers })) {
    validateHeaderValue(name, value);
    text += `${name}: ${value}\r\n`;
  }
  return `${text}Connection: close\r\n\r\n`;
}
