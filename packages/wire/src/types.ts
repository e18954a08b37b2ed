// The interfaces between the wire layer and those who use it. Bytes only: messages are opaque.

import type { SecureContextOptions } from 'node:tls';
import type { Clock } from '@quorate/base';
import type { ClientTlsOptions, ServerTlsOptions } from '@quorate/tls';
import type { WireLimits } from './limits.ts';

export type { ClientTlsOptions, ServerTlsOptions };

/**
 * One gRPC message, as a buffer or as parts to concatenate. The bytes are copied, except for parts of at least
 * KEPT_PART_BYTES, which are queued by reference and must not be modified.
 * The client's code tells the two apart with `ArrayBuffer.isView`, because `instanceof` fails for bytes of another realm.
 */
export type MessageBytes = Uint8Array | readonly Uint8Array[];

export interface PeerInfo {
  readonly remoteAddress: string;
  readonly remotePort: number;
  readonly localAddress?: string | undefined;
  readonly localPort?: number | undefined;
  /** Whether the connection uses TLS. */
  readonly encrypted: boolean;
  /** Common name of the verified client certificate, if there is one. */
  readonly tlsCommonName: string | undefined;
  /** Whether there is a verified client certificate that no server can use. */
  readonly hasClientOnlyCertificate?: boolean;
}

/** Observes the bytes that a call sends and its final status, whichever side ends it. Neither method may throw. */
export interface CallMeter {
  /** Message bytes, before compression and framing. */
  sent(bytes: number): void;
  /** Called once. */
  ended(code: number): void;
}

/** What every server-side call offers: request metadata, deadline, peer, response metadata. */
export interface CallContext {
  /** `/package.Service/Method`. */
  readonly path: string;
  readonly peer: PeerInfo;
  /** Clock milliseconds; Infinity without `grpc-timeout`. */
  readonly deadlineMs: number;
  /** True once the peer reset the call, its deadline passed or the connection ended. */
  readonly cancelled: boolean;
  /** Free for the handler. */
  state: unknown;
  /** Called at most once when `cancelled` becomes true before the call was answered. */
  onCancel: (() => void) | undefined;
  meter?: CallMeter | undefined;
  /** See `HttpResponse.isOpenEnded`. Applies to calls that arrive as plain HTTP. */
  isOpenEnded?: boolean;
  /**
   * Asks the client to use a new connection for its later calls, with a GOAWAY or `Connection: close`. Open calls continue.
   * @param delaysReturn while it is true, the handshakes of this client's new HTTP/2 connections are delayed
   */
  drainConnection?(delaysReturn?: () => boolean): void;
  /** First value of a request header (lower-case name), undefined if absent. */
  header(name: string): string | undefined;
  /** Decoded value of a `-bin` request header. */
  headerBytes(name: string): Uint8Array | undefined;
  /** All request headers but pseudo-headers, in order. */
  headers(): readonly (readonly [string, string])[];
  /** Response header; only before the first reply, send or sendHeaders. `-bin` values are bytes. */
  setHeader(name: string, value: string | Uint8Array): void;
  /** Response trailer; only before the end. */
  setTrailer(name: string, value: string | Uint8Array): void;
}

/** Work that is deferred until the client has read more of its responses. */
export interface Postponed {
  begin(): void;
}

/** A unary call. Respond exactly once, now or later. A response after cancellation is ignored. */
export interface UnaryCall extends CallContext {
  /** The message must not be modified until `released` is called, which happens whether it was sent or dropped. */
  reply(message: MessageBytes, released?: () => void): void;
  /**
   * Call this before building a response that may be large. If it returns true, the client has too many unread
   * responses, and `answer.begin` is called once the backlog shrinks, even if the call has ended by then. Transports
   * without a backlog omit it.
   */
  postpone?(answer: Postponed): boolean;
  /** Ends the call with a gRPC status other than 0. */
  fail(code: number, message: string): void;
}

/** Receives a stream's output in place of the transport, and passes it to the stream's `…Now` methods, at once or later. */
export interface OutputGate extends Pick<ServerStream, 'send' | 'sendPacked' | 'end'> {
  /** The transport has ended the stream, for whatever reason. Called before `onCancel`. */
  closed(): void;
}

/** A call with streaming in at least one direction. */
export interface ServerStream extends CallContext {
  /** If it is set, `send`, `sendPacked` and `end` go to it. The transport's own errors, such as a deadline, do not. */
  gate: OutputGate | undefined;
  /** A received message; a view into the receive buffer. */
  onMessage: ((message: Uint8Array) => void) | undefined;
  /** The client sent its last message. */
  onHalfClose: (() => void) | undefined;
  /** `bufferedBytes` fell below the high-water mark again. */
  onDrain: (() => void) | undefined;
  /** Message bytes queued and not yet given to the socket. At zero, the stream refers to no part of any message. */
  readonly bufferedBytes: number;
  /** Queues one message. Returns false past the high-water mark: the message is still queued, but wait for `onDrain`. */
  send(message: MessageBytes): boolean;
  /**
   * Queues `count` concatenated messages, each with its gRPC prefix (`writeMessagePrefix`), uncompressed and within the
   * size limit. The bytes are copied. The result is that of `send`.
   */
  sendPacked(messages: Uint8Array, count: number): boolean;
  /** Sends the response headers without waiting for a message. */
  sendHeaders(): void;
  /** Stops onMessage; at most one stream window of further bytes is held back. */
  pause(): void;
  resume(): void;
  /** Ends the stream with a status, after everything queued. */
  end(code?: number, message?: string): void;
  /** These bypass the gate, and only the gate calls them. */
  sendNow(message: MessageBytes): boolean;
  sendPackedNow(messages: Uint8Array, count: number): boolean;
  endNow(code?: number, message?: string): void;
}

export type UnaryHandler = (call: UnaryCall, request: Uint8Array) => void;
export type StreamHandler = (stream: ServerStream) => void;

/** A server's memory for partly received requests (`maxBufferedBytes`). */
export interface RequestMemory {
  /** @param evict must free the memory charged to the share. Any `resize` may call it, including this share's. */
  share(evict: () => void): MemoryShare;
}

export interface MemoryShare {
  /** States how many bytes are held now; 0 when the request is complete or gone. */
  resize(bytes: number): void;
}

/** The part of node:http's IncomingMessage that HTTP handlers may use. */
export interface HttpRequest {
  readonly method?: string | undefined;
  readonly url?: string | undefined;
  /** Lower-case names; list headers joined as node:http does. */
  readonly headers: Readonly<Record<string, string | string[] | undefined>>;
  /** Names and values in turn, as they were sent. Only with HTTP/1.1. */
  readonly rawHeaders?: readonly string[];
  readonly httpVersion: string;
  /** The budget to which a reader charges the body bytes that it buffers. The server sets it before it calls the handler. */
  memory?: RequestMemory | undefined;
  readonly socket: {
    readonly remoteAddress?: string | undefined;
    readonly remotePort?: number | undefined;
    readonly localAddress?: string | undefined;
    readonly localPort?: number | undefined;
    /** True with TLS. */
    readonly encrypted?: boolean | undefined;
  };
  on(event: 'data', listener: (chunk: Buffer) => void): unknown;
  on(event: 'end' | 'aborted' | 'close', listener: () => void): unknown;
  on(event: 'error', listener: (error: Error) => void): unknown;
  pause(): unknown;
  resume(): unknown;
  /** Returns the body if it came in one piece and nobody reads it yet. No `data` or `end` event then follows. */
  takeBody?(): Buffer | undefined;
  /** Closes an HTTP/1.1 connection. */
  destroy?(): unknown;
  /** Resets an HTTP/2 stream. */
  reset?(): void;
}

/** The part of node:http's ServerResponse that HTTP handlers may use. */
export interface HttpResponse {
  statusCode: number;
  /**
   * Set while the response may wait indefinitely for something that a disconnect should cancel, such as a lock. A
   * half-closed client may be gone or still waiting, so its open-ended responses are aborted and all others are sent.
   */
  isOpenEnded?: boolean;
  readonly headersSent: boolean;
  readonly writableEnded: boolean;
  /** The response has ended or the client has disconnected. `close` was or will be emitted, and writes are dropped. */
  readonly destroyed: boolean;
  setHeader(name: string, value: string | number | readonly string[]): unknown;
  getHeader(name: string): string | number | string[] | undefined;
  removeHeader(name: string): void;
  hasHeader(name: string): boolean;
  writeHead(status: number, headers?: Record<string, string | number | string[]>): unknown;
  write(chunk: string | Uint8Array): boolean;
  end(chunk?: string | Uint8Array): unknown;
  flushHeaders(): void;
  /** With chunked encoding, makes one chunk of the next writes, which must add up to `bytes`. The headers must be sent. */
  beginChunk?(bytes: number): void;
  /** Writes the pending output to the socket now instead of at the end of the turn. Not every transport supports this. */
  flush?(): void;
  /** True if the caller may reuse a chunk's memory as soon as `write` returns. */
  readonly copiesWrites?: boolean;
  /** Aborts the response, so that the client sees that it is incomplete. */
  destroy?(): unknown;
  on(event: 'close' | 'drain' | 'finish', listener: () => void): unknown;
}

export type HttpHandler = (request: HttpRequest, response: HttpResponse) => void;

/** Handles HTTP/1.1 upgrades (WebSocket). To have one served as a plain request, return false without side effects. */
export type UpgradeHandler = (
  request: import('node:http').IncomingMessage & Pick<HttpRequest, 'memory'>,
  socket: import('node:stream').Duplex,
  head: Buffer,
) => boolean;

export interface ListenAddress {
  readonly host?: string;
  readonly port?: number;
  /** Unix socket path, instead of host and port. */
  readonly path?: string;
  /** TLS for this listener. Absent: plain sockets, unless the server has `tls`. */
  readonly tls?: ServerTlsOptions | false;
  /** With TLS: serve plain connections on the same port, too; the first byte tells them apart. */
  readonly plainToo?: boolean;
  /** Set SO_REUSEPORT. */
  readonly reusePort?: boolean;
  /** With the host `::`, do not accept IPv4 connections. */
  readonly ipv6Only?: boolean;
  /** Which protocols the listener serves; default both. A gRPC request on an http-only listener goes to `http`. */
  readonly serve?: 'all' | 'grpc' | 'http';
}

/** An open listening socket. */
export interface Listener {
  readonly host: string;
  readonly port: number;
  readonly path: string | undefined;
  /** `http` and `https` can share a port. */
  readonly acceptsPlaintext?: boolean;
  readonly acceptsTls?: boolean;
  readonly serves?: 'all' | 'grpc' | 'http';
  /** Replaces the certificates for future handshakes. Has no effect on a plain listener. @throws Error if they are unusable */
  updateTls(context: SecureContextOptions): void;
  close(): Promise<void>;
}

export interface ServerStats {
  readonly connections: number;
  readonly openStreams: number;
  readonly connectionsAccepted: number;
  /** The lower of `maxConnections` and `maxConnectionsOfAll`. */
  readonly connectionLimit: number;
  /** Open connections that were accepted beyond the limit, for probes only. */
  readonly probeConnections: number;
  /** Closed because of the connection limit. */
  readonly connectionsRefused: number;
  readonly callsStarted: number;
  readonly bytesReceived: number;
  readonly bytesSent: number;
  /** gRPC message bytes without framing (etcd_network_client_grpc_*_bytes_total). */
  readonly grpcBytesReceived: number;
  readonly grpcBytesSent: number;
}

export type Metadata = Readonly<Record<string, string | Uint8Array | readonly (string | Uint8Array)[]>>;

export interface CallOptions {
  /** A frozen object used for many calls is encoded once; any other is encoded with every call. */
  readonly metadata?: Metadata | undefined;
  /** Absolute, on the channel's clock. */
  readonly deadlineMs?: number | undefined;
  /** Relative to now; the earlier of the two holds. */
  readonly timeoutMs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
}

export interface ConnectOptions {
  readonly tls?: ClientTlsOptions | undefined;
  readonly clock?: Clock | undefined;
  /** `:authority`; default host:port. */
  readonly authority?: string | undefined;
  readonly userAgent?: string | undefined;
  readonly maxReceiveBytes?: number | undefined;
  /** Compress requests with gzip. */
  readonly gzip?: boolean | undefined;
  /** Time for TCP and TLS to come up. Pauses of this process do not count. */
  readonly connectTimeoutMs?: number | undefined;
  /** The clock time by which TCP and TLS must be up, including any pauses. */
  readonly connectDeadlineMs?: number | undefined;
  readonly limits?: Partial<WireLimits> | undefined;
  /** The IP address to dial. The target's host name still serves for `:authority` and TLS. */
  readonly address?: string | undefined;
  /** The socket does not keep the process alive. */
  readonly unref?: boolean | undefined;
}

export type ChannelState = 'connecting' | 'ready' | 'draining' | 'closed';

export interface CallStatus {
  readonly code: number;
  readonly message: string;
  /** Trailers (and, for trailers-only answers, headers). */
  readonly metadata: ReadonlyMap<string, string>;
}

/** A client-side stream. */
export interface ClientStream {
  onHeaders: ((headers: ReadonlyMap<string, string>) => void) | undefined;
  onMessage: ((message: Uint8Array) => void) | undefined;
  /** Called exactly once. */
  onEnd: ((status: CallStatus) => void) | undefined;
  onDrain: (() => void) | undefined;
  readonly bufferedBytes: number;
  readonly ended: boolean;
  /** False: past the high-water mark, wait for onDrain. Ignored once the stream ended. */
  send(message: MessageBytes): boolean;
  halfClose(): void;
  /** RST_STREAM CANCEL; onEnd follows with CANCELLED. */
  cancel(): void;
  pause(): void;
  resume(): void;
}

/** The error of a rejected or failed client call. */
export class GrpcError extends Error {
  readonly code: number;
  readonly metadata: ReadonlyMap<string, string>;
  constructor(code: number, message: string, metadata: ReadonlyMap<string, string> = new Map()) {
    super(message);
    this.name = 'GrpcError';
    this.code = code;
    this.metadata = metadata;
  }
}

export type UnaryCallback = (error: GrpcError | null, message: Uint8Array | null) => void;

/** One HTTP/2 connection to a gRPC server. Does not reconnect: make a new channel after onClose. */
export interface GrpcChannel {
  readonly state: ChannelState;
  /** Most of the stream IDs are used. The channel drains after the last one, so it is time to open another. */
  readonly isNearlyExhausted?: boolean;
  /** Called once, when no further calls are possible on this channel. */
  onClose: ((reason: GrpcError) => void) | undefined;
  /** Resolves when the server's SETTINGS arrived; rejects with the GrpcError that ended the attempt. */
  ready(): Promise<void>;
  unary(path: string, request: MessageBytes, options?: CallOptions): Promise<Uint8Array>;
  /** Callback form of `unary`. The returned handle cancels the call. */
  call(path: string, request: MessageBytes, callback: UnaryCallback, options?: CallOptions): ClientCallHandle;
  stream(path: string, options?: CallOptions): ClientStream;
  /** Calls open on this channel. */
  readonly openCalls: number;
  /** Bytes read from the socket so far. */
  readonly bytesReceived?: number;
  /** Closes the connection after the open calls finish. With `force`, they fail at once with UNAVAILABLE. */
  close(options?: { readonly force?: boolean }): void;
}

export interface ClientCallHandle {
  cancel(): void;
}
