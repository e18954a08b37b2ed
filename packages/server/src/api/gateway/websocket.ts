// WebSockets on the JSON gateway, as in etcd. An upgrade of a gateway path is treated as a POST to that path. The client's frames
// form the request body, and each line of the response is sent as a frame.

import { type Duplex, Readable, Writable } from 'node:stream';
import { loadLibrary } from '@quorate/host';
import type { HttpHandler, HttpRequest, HttpResponse, UpgradeHandler } from '@quorate/wire';
import type { WebSocket, WebSocketServer } from 'ws';
import { JSON_BYTES_PER_MESSAGE_BYTE, WEBSOCKET_CLOSE_TIMEOUT_MS, WEBSOCKET_READ_BYTES } from './limits.ts';
import { isGatewayPath, methodAt } from './methods.ts';

const LINE_END = 10;

/** Creates the upgrade handler. It ignores everything except WebSocket upgrades of gateway paths. `http` serves the calls. */
export function createWebSockets(http: HttpHandler, maxRequestBytes: number): UpgradeHandler {
  const options = {
    noServer: true,
    clientTracking: false,
    perMessageDeflate: false,
    autoPong: false,
    maxPayload: maxRequestBytes * JSON_BYTES_PER_MESSAGE_BYTE,
    closeTimeout: WEBSOCKET_CLOSE_TIMEOUT_MS, // missing from the type declarations of `ws`
    handleProtocols: (protocols: Set<string>) => protocols.has('Bearer') && 'Bearer',
  } as const;
  let server: WebSocketServer | undefined;
  return (request, socket, head) => {
    const path = (request.url ?? '').split('?', 1)[0] as string;
    if (request.headers.upgrade?.toLowerCase() !== 'websocket' || !isGatewayPath(path)) return false;
    // Loaded on first use, since few members ever see a WebSocket.
    const ws = loadLibrary('ws') as typeof import('ws');
    server ??= new ws.WebSocketServer(options);
    server.handleUpgrade(request, socket, head, (client) => {
      countUnfinishedMessages(client, socket, request.memory);
      answerPings(client);
      const answer = new Answer(client);
      const body = bodyFrom(client, methodAt(path)?.clientStreaming === true);
      // A WebSocket has no half-close, so a close means that the client has disconnected.
      const end = (): void => {
        body.destroy();
        answer.destroy();
      };
      client.on('close', end);
      client.on('error', end);
      const { url, httpVersion, socket: peer, memory } = request;
      const headers = { ...request.headers, ...authorization(request) };
      const reset = (): void => client.terminate();
      const call = { method: 'POST', url, headers, httpVersion, socket: peer, memory, reset };
      http(Object.assign(body, call), answer);
    });
    return true;
  };
}

/**
 * `ws` does not report how much it has buffered, so this counts the bytes read from the socket minus those of complete messages.
 */
function countUnfinishedMessages(client: WebSocket, socket: Duplex, memory: HttpRequest['memory']): void {
  const share = memory?.share(() => client.terminate());
  let heldBytes = 0;
  let lastReadBytes = 0;
  socket.prependListener('data', (chunk: Buffer) => {
    lastReadBytes = chunk.length;
    heldBytes += chunk.length + WEBSOCKET_READ_BYTES;
    share?.resize(heldBytes);
  });
  client.on('message', (message: Buffer) => {
    // Only the last read can contain the start of the next message.
    heldBytes = Math.max(0, Math.min(heldBytes - message.length, lastReadBytes));
    share?.resize(heldBytes);
  });
  client.on('close', () => share?.resize(0));
}

/** One pong at a time, for the latest ping (RFC 6455 §5.5.3): they must not pile up for a client that does not read. */
function answerPings(client: WebSocket): void {
  let latest: Buffer | undefined;
  const pong = (data: Buffer): void =>
    client.pong(data, false, () => {
      if (latest === data) latest = undefined;
      else if (latest !== undefined) pong(latest);
    });
  client.on('ping', (data) => {
    const isIdle = latest === undefined;
    latest = Buffer.from(data);
    if (isIdle) pong(latest);
  });
}

/** Takes the token from the subprotocols (`Bearer, <token>`), the only header that a browser can set on a WebSocket. */
function authorization({ headers }: HttpRequest): { readonly authorization?: string } {
  const [scheme, token] = String(headers['sec-websocket-protocol']).split(',');
  return scheme === 'Bearer' && token !== undefined ? { authorization: `Bearer ${token.trim()}` } : {};
}

function bodyFrom(client: WebSocket, isStream: boolean): Readable {
  const body = new Readable({ read: () => client.resume() });
  const take = (message: Buffer): void => {
    const hasRoom = body.push(message);
    if (isStream) {
      if (!hasRoom) client.pause();
    } else {
      client.off('message', take);
      body.push(null);
    }
  };
  client.on('message', take);
  return body;
}

/** A response over a WebSocket, which has no status or headers. Each piece of a line is sent as a fragment of one message. */
class Answer extends Writable implements HttpResponse {
  statusCode = 200;
  headersSent = false;
  readonly #client: WebSocket;
  #isInLine = false;

  constructor(client: WebSocket) {
    super();
    this.#client = client;
  }

  override _write(piece: Buffer, _encoding: string, callback: () => void): void {
    this.#isInLine = piece.at(-1) !== LINE_END;
    this.#send(this.#isInLine ? piece : piece.subarray(0, -1), callback);
  }

  override _final(callback: () => void): void {
    const wasInLine = this.#isInLine;
    this.#isInLine = false;
    if (wasInLine) this.#send(Buffer.alloc(0), () => {});
    // Keep reading, because the client's close frame may come after requests that are no longer consumed.
    this.#client.removeAllListeners('message');
    this.#client.resume();
    this.#client.close(1000);
    callback();
  }

  /** Errors are ignored: a send fails only if the client has disconnected, which the `close` event reports. */
  #send(piece: Buffer, callback: () => void): void {
    this.#client.send(piece, { binary: false, fin: !this.#isInLine }, () => callback());
  }

  flushHeaders(): void {
    this.headersSent = true;
  }

  setHeader(): void {}
  getHeader(): undefined {}
  removeHeader(): void {}
  hasHeader(): boolean {
    return false;
  }
  writeHead(): void {}
}
