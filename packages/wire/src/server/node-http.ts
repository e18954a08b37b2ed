// Passes accepted sockets to node:http, for the HTTP/1.1 requests that the fast path does not support.

import type { EventEmitter } from 'node:events';
import { createServer, type IncomingMessage, type Server, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { allowHalfOpen } from '@quorate/host/sockets';
import {
  HEAD_WEIGHT,
  HEADER_FIELD_BYTES,
  HTTP1_CHECK_INTERVAL_MS,
  USUAL_HEAD_BYTES,
  type WireLimits,
} from '../limits.ts';
import type { HttpHandler, HttpResponse, MemoryShare, RequestMemory, UpgradeHandler } from '../types.ts';
import type { ReportError } from './context.ts';

export interface NodeHttpOptions {
  readonly limits: WireLimits;
  readonly http: HttpHandler;
  readonly requestMemory: RequestMemory;
  readonly upgrade: UpgradeHandler | undefined;
  readonly reportError: ReportError;
}

/** Extends node:http's response with `isOpenEnded` and `beginChunk`, as on the fast path. */
class NodeResponse extends ServerResponse implements HttpResponse {
  isOpenEnded = false;
  /** The unwritten bytes of the chunk that `beginChunk` announced. */
  #chunkBytesLeft = 0;
  #hasClosed = false;

  /** Emits `close` only once. For a destroyed response that has no socket yet, both `closeWith` and node:http emit it. */
  override emit(event: string | symbol, ...args: unknown[]): boolean {
    if (event === 'close') {
      if (this.#hasClosed) return false;
      this.#hasClosed = true;
    }
    return super.emit(event, ...args);
  }

  /** Turns off node:http's own framing until this chunk is complete. */
  beginChunk(bytes: number): void {
    if (!this.chunkedEncoding) return;
    this.chunkedEncoding = false;
    this.#chunkBytesLeft = bytes;
    super.write(`${bytes.toString(16)}\r\n`);
  }

  override write(chunk: string | Uint8Array): boolean {
    if (!this.headersSent) this.writeHead(this.statusCode);
    // Frame each write as its own chunk. Otherwise node:http would merge the writes of one turn into one chunk, and hold them
    // back until the turn ends.
    if (this.#chunkBytesLeft === 0 && chunk.length > 0) this.beginChunk(Buffer.byteLength(chunk));
    const hasRoom = super.write(chunk);
    if (this.#chunkBytesLeft === 0) return hasRoom;
    this.#chunkBytesLeft -= Buffer.byteLength(chunk);
    if (this.#chunkBytesLeft > 0) return hasRoom;
    const hasMoreRoom = super.write('\r\n');
    this.chunkedEncoding = true;
    return hasMoreRoom;
  }

  override flushHeaders(): void {
    this.isOpenEnded = true;
    super.flushHeaders();
  }
}

export class NodeHttp {
  readonly #server: Server<typeof IncomingMessage, typeof NodeResponse>;
  /** The pending responses of each socket, in request order. */
  readonly #answers = new Map<Socket, Set<NodeResponse>>();
  /**
   * The memory charged for each idle socket's next request head. node:http does not report the size of an incomplete head, so
   * each sweep charges the bytes read since the socket became idle.
   */
  readonly #nextHeads = new Map<Socket, { startBytes: number; readonly share: MemoryShare }>();
  readonly #memory: RequestMemory;
  #closing = false;

  constructor({ limits, http, requestMemory, upgrade, reportError }: NodeHttpOptions) {
    this.#memory = requestMemory;
    const { http1HeadersTimeoutMs, http1KeepAliveTimeoutMs, http1MaxHeaderBytes } = limits;
    const server = createServer({
      ServerResponse: NodeResponse,
      maxHeaderSize: http1MaxHeaderBytes,
      headersTimeout: http1HeadersTimeoutMs,
      keepAliveTimeout: http1KeepAliveTimeoutMs,
      // Bodies may be long-lived streams (peer messages, watches): no time limit for a whole request.
      requestTimeout: 0,
      noDelay: true,
      connectionsCheckingInterval: Math.max(10, Math.min(HTTP1_CHECK_INTERVAL_MS, http1HeadersTimeoutMs / 4)),
    });
    server.timeout = 0;
    // No limit, so that no header is lost when a request is parsed again after a declined upgrade.
    server.maxHeadersCount = 0;
    // A half-closed client may still be waiting for responses (`nc -N`). By default, node:http would close the socket.
    allowHalfOpen(server);
    // This server never listens, but node:http starts its timeout checks only on this event.
    server.emit('listening');
    server.on('request', (request, response) => {
      if (this.#closing) response.setHeader('connection', 'close');
      toOriginForm(request);
      if (response.socket === null) closeWith(request.socket, response);
      this.#expect(response, request.socket);
      this.#countHead(request, response);
      http(request, response);
    });
    if (upgrade !== undefined) {
      // Do not treat a request with a body as an upgrade: node:http would consume the body, and the request could not be parsed
      // again if the upgrade is declined.
      const shouldUpgradeCallback = ({ headers }: IncomingMessage): boolean =>
        headers['transfer-encoding'] === undefined && Number(headers['content-length'] ?? 0) === 0;
      Object.assign(server, { shouldUpgradeCallback });
      server.on('upgrade', (request, socket, head) => {
        this.#forget(socket as Socket);
        if (upgrade(Object.assign(request, { memory: requestMemory }), socket, head))
          this.#countHead(request, socket);
        else this.take(socket as Socket, withoutOffer(request, head));
      });
    }
    server.on('clientError', (error: NodeJS.ErrnoException, socket) => {
      // A disconnect is not a protocol error.
      if (error.code !== 'ECONNRESET') reportError(error, (socket as Socket).remoteAddress ?? '');
      answerBadInput(error, socket as Socket);
    });
    this.#server = server;
  }

  /** Serves a socket from now on, beginning with bytes that were read already. */
  take(socket: Socket, first: Buffer | undefined): void {
    if (first !== undefined) {
      socket.pause();
      socket.unshift(first);
    }
    this.#server.emit('connection', socket);
    socket.allowHalfOpen = true;
    this.#answers.set(socket, new Set());
    const startBytes = socket.bytesRead - (first?.length ?? 0);
    this.#nextHeads.set(socket, { startBytes, share: this.#memory.share(() => socket.destroy()) });
    socket.once('close', () => this.#forget(socket));
    socket.once('end', () => this.#endIfOver(socket));
    if (first !== undefined) socket.resume();
  }

  #forget(socket: Socket): void {
    this.#answers.delete(socket);
    this.#nextHeads.get(socket)?.share.resize(0);
    this.#nextHeads.delete(socket);
  }

  /** Charges a long request head to the memory budget until `user` closes. */
  #countHead({ url = '', rawHeaders, socket }: IncomingMessage, user: EventEmitter): void {
    let bytes = url.length + (rawHeaders.length / 2) * HEADER_FIELD_BYTES;
    for (const text of rawHeaders) bytes += text.length;
    if (bytes <= USUAL_HEAD_BYTES) return;
    const share = this.#memory.share(() => socket.destroy());
    user.once('close', () => share.resize(0));
    share.resize(HEAD_WEIGHT * bytes);
  }

  #expect(response: NodeResponse, socket: Socket): void {
    const answers = this.#answers.get(socket);
    answers?.add(response);
    response.once('close', () => {
      answers?.delete(response);
      const next = this.#nextHeads.get(socket);
      if (next !== undefined) next.startBytes = socket.bytesRead;
      this.#endIfOver(socket);
    });
  }

  /**
   * After a half-close or during shutdown, closes the connection once it is idle or its next response is open-ended.
   */
  #endIfOver(socket: Socket): void {
    const answers = this.#answers.get(socket);
    if (answers === undefined || !(this.#closing || socket.readableEnded)) return;
    const [next] = answers;
    if (next === undefined || next.isOpenEnded) socket.destroySoon();
  }

  /** Polls, because a response may become open-ended after the client has half-closed. */
  sweep(): void {
    for (const socket of this.#answers.keys()) this.#endIfOver(socket);
    for (const [socket, { startBytes, share }] of this.#nextHeads)
      share.resize(this.#answers.get(socket)?.size === 0 ? socket.bytesRead - startBytes : 0);
  }

  /** Closes idle connections and those with open-ended responses. The others close after their responses. */
  drain(): void {
    this.#closing = true;
    this.sweep();
  }

  close(): void {
    this.#closing = true;
    this.#server.close();
  }
}

const AUTHORITY = /^https?:\/\/([^/?]*)/i;

/** Rewrites an absolute-form target, `http://host/path`. Its host overrides the Host header (RFC 9112 §3.2.2). */
function toOriginForm(request: IncomingMessage): void {
  const [start, host] = AUTHORITY.exec(request.url ?? '') ?? [];
  if (start === undefined) return;
  const target = request.url?.slice(start.length) ?? '';
  request.url = target.startsWith('/') ? target : `/${target}`;
  request.headers.host = host;
}

/**
 * Serializes a request without its Upgrade header, which may be ignored (RFC 9110 §7.8). node:http must parse it again,
 * because it stops parsing at an upgrade, before the body.
 */
function withoutOffer({ method, url, httpVersion, rawHeaders }: IncomingMessage, rest: Buffer): Buffer {
  let head = `${method} ${url} HTTP/${httpVersion}\r\n`;
  for (let at = 0; at < rawHeaders.length; at += 2) {
    const [name, value] = rawHeaders.slice(at, at + 2) as [string, string];
    if (name.toLowerCase() !== 'upgrade') head += `${name}: ${value}\r\n`;
  }
  return Buffer.concat([Buffer.from(`${head}\r\n`, 'latin1'), rest]);
}

/** An error from node:http's parser. */
interface ParseError extends NodeJS.ErrnoException {
  readonly rawPacket?: Buffer;
}

const REQUEST_LINE = /^\S+ \S+ HTTP\/1\.[01]\r?\n/;

function answerBadInput(error: ParseError, socket: Socket): void {
  const status = statusOf(error);
  if (!socket.writable || status === undefined) {
    socket.destroy();
    return;
  }
  socket.end(
    `HTTP/1.1 ${status}\r\nContent-Type: text/plain; charset=utf-8\r\nConnection: close\r\n\r\n${status}`,
  );
}

/** Returns undefined if the client has disconnected or does not speak HTTP. */
function statusOf({ code, rawPacket }: ParseError): string | undefined {
  switch (code) {
    case 'ECONNRESET':
      return undefined;
    case 'HPE_INVALID_METHOD':
    case 'HPE_INVALID_CONSTANT':
      // The parser accepts only known methods. Without a valid request line, the client is not speaking HTTP/1.1.
      return REQUEST_LINE.test(rawPacket?.toString('latin1') ?? '') ? '405 Method Not Allowed' : undefined;
    case 'HPE_HEADER_OVERFLOW':
      return '431 Request Header Fields Too Large';
    case 'ERR_HTTP_REQUEST_TIMEOUT':
      return '408 Request Timeout';
    default:
      return '400 Bad Request';
  }
}

/**
 * When a socket closes, node:http closes only the active response. This closes a pipelined one too, whose handler would
 * otherwise run forever.
 */
function closeWith(socket: Socket, response: ServerResponse): void {
  const close = (): void => {
    response.destroy();
    response.emit('close');
  };
  socket.setMaxListeners(0); // each pipelined request adds a listener
  socket.once('close', close);
  response.once('socket', () => socket.off('close', close));
}
