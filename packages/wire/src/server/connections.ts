// A server's connections after protocol detection: HTTP/2, HTTP/1.1 on the fast path, and HTTP/1.1 through node:http.

import type { Socket } from 'node:net';
import type { Clock, Timer } from '@quorate/base';
import { ConnectionError } from '../h2/frame.ts';
import { Http1Connection, type Http1Owner } from '../http1/http1-connection.ts';
import { IDLE_CLIENT_GRACE_MS, type WireLimits } from '../limits.ts';
import type { HttpHandler, RequestMemory } from '../types.ts';
import type { ReportError, Served, ServerContext } from './context.ts';
import { DelayedReconnects } from './delayed-reconnects.ts';
import type { NodeHttp } from './node-http.ts';
import { ServerConnection, type ServerConnectionOwner } from './server-connection.ts';

export interface ConnectionsOptions {
  readonly context: ServerContext;
  readonly nodeHttp: NodeHttp;
  /** Whether plain HTTP/1.1 requests use the fast path. */
  readonly lean: boolean;
  readonly reportError: ReportError;
}

export class Connections implements ServerConnectionOwner, Http1Owner {
  readonly context: ServerContext;
  readonly http: HttpHandler;
  readonly limits: WireLimits;
  readonly clock: Clock;
  readonly requestMemory: RequestMemory;
  closing = false;
  readonly #options: ConnectionsOptions;
  readonly #reconnects: DelayedReconnects;
  readonly #http2 = new Set<ServerConnection>();
  readonly #http1 = new Set<Http1Connection>();

  constructor(options: ConnectionsOptions) {
    const { context } = options;
    this.#options = options;
    this.#reconnects = new DelayedReconnects(context.clock);
    this.context = context;
    this.http = context.http;
    this.limits = context.limits;
    this.clock = context.clock;
    this.requestMemory = context.requestMemory;
  }

  startHttp2(socket: Socket, served: Served, first: Buffer | undefined): void {
    this.#reconnects.accept(socket, first, (received) => this.#startHttp2(socket, served, received));
  }

  delayReturn(connection: ServerConnection, isWanted: () => boolean): void {
    this.#reconnects.add(connection, () => !this.closing && isWanted());
  }

  #startHttp2(socket: Socket, served: Served, first: Buffer | undefined): ServerConnection {
    const connection = new ServerConnection(socket, this, served);
    this.#http2.add(connection);
    let failure = new Error('connection closed by peer');
    if (first === undefined)
      socket.once('data', (chunk: Buffer) => this.#reconnects.identify(connection, chunk));
    else this.#reconnects.identify(connection, first);
    socket.on('data', (chunk: Buffer) => connection.receive(chunk));
    socket.on('error', (error) => {
      failure = error;
    });
    socket.on('end', () => connection.socketClosed(failure));
    socket.on('close', () => connection.socketClosed(failure));
    if (this.closing) connection.drain();
    if (first !== undefined) connection.receive(first);
    return connection;
  }

  startHttp1(socket: Socket, served: Served, first: Buffer | undefined): void {
    const { lean, nodeHttp, reportError } = this.#options;
    // gRPC needs HTTP/2. Go etcd also closes such connections without a response.
    if (served === 'grpc') {
      reportError(new Error('HTTP/1.1 is not served on this port'), socket.remoteAddress ?? '');
      socket.destroy();
      return;
    }
    if (!lean) {
      nodeHttp.take(socket, first);
      return;
    }
    // Register it first: its first bytes may hand it over to node:http immediately, which unregisters it.
    const connection = new Http1Connection(socket, this);
    this.#http1.add(connection);
    if (first !== undefined) connection.receive(first);
  }

  /** Closes each connection once its requests in flight have finished. @returns a timer to cancel when all are closed */
  drain(): Timer {
    this.closing = true;
    const draining = [...this.#http2];
    for (const connection of draining) connection.drain();
    this.#options.nodeHttp.drain();
    for (const connection of [...this.#http1]) connection.drain();
    // Wait only briefly for idle clients that read only during calls. The listeners are already closed, so any wait here
    // lengthens the outage for every other client.
    return this.clock.setTimer(IDLE_CLIENT_GRACE_MS, () => {
      for (const connection of draining) connection.closeIfNotRead();
    });
  }

  sweep(nowMs: number): void {
    this.#reconnects.sweep();
    for (const connection of [...this.#http2]) connection.sweep(nowMs);
    for (const connection of [...this.#http1]) connection.sweep(nowMs);
    this.#options.nodeHttp.sweep();
  }

  /** The traffic totals of open and closed connections. */
  traffic(): { openStreams: number; bytesReceived: number; bytesSent: number } {
    let { bytesReceived, bytesSent } = this.context.counters;
    let openStreams = 0;
    for (const connection of this.#http2) {
      openStreams += connection.streams.size;
      bytesReceived += connection.bytesReceived;
      bytesSent += connection.sender.out.bytesSent;
    }
    for (const connection of this.#http1) {
      bytesReceived += connection.bytesReceived;
      bytesSent += connection.out.bytesSent;
    }
    return { openStreams, bytesReceived, bytesSent };
  }

  onConnectionClosed(connection: ServerConnection, error: Error): void {
    this.#http2.delete(connection);
    this.context.counters.bytesReceived += connection.bytesReceived;
    this.context.counters.bytesSent += connection.sender.out.bytesSent;
    if (error instanceof ConnectionError) this.#options.reportError(error, connection.peer.remoteAddress);
  }

  handOver(connection: Http1Connection, socket: Socket, unread: Buffer): void {
    this.onHttp1Closed(connection);
    this.#options.nodeHttp.take(socket, unread);
  }

  onHttp1Closed(connection: Http1Connection): void {
    this.#http1.delete(connection);
    this.context.counters.bytesReceived += connection.bytesReceived;
    this.context.counters.bytesSent += connection.out.bytesSent;
  }
}
