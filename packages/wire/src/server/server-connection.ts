// The server role of an HTTP/2 connection: opens streams for requests, writes response heads, enforces keepalive
// policy, drains.

import type { Socket } from 'node:net';
import { countRefusal, GrpcCode, isTlsSocket } from '@quorate/base';
import { hasClientOnlyCertificate, verifiedCommonName } from '@quorate/tls';
import { Http2Connection } from '../h2/connection.ts';
import { GRACEFUL_STOP, writeGoAway, writePing, writeReset } from '../h2/control-frames.ts';
import { ConnectionError, ErrorCode, MAX_STREAM_ID, PREFACE, Setting } from '../h2/frame.ts';
import { HeaderCache } from '../h2/header-cache.ts';
import { checkTrailers, parseRequestHead, type RequestHead } from '../h2/heads.ts';
import { StallTimer } from '../h2/stall-timer.ts';
import type { HeaderField } from '../hpack/header-field.ts';
import {
  DRAIN_PING_TIMEOUT_MS,
  IDLE_PING_INTERVAL_MS,
  PING_FLOOD_COUNT,
  PING_FLOOD_GAP_MS,
  QUIET_PING_MS,
  RECEIVE_FRAME_BYTES,
} from '../limits.ts';
import type { PeerInfo } from '../types.ts';
import type { Served, ServerContext } from './context.ts';
import { DeferredRequests } from './deferred-requests.ts';
import { HttpExchange } from './http-exchange.ts';
import { PingAcks } from './ping-acks.ts';
import { ResponseHeads } from './response-heads.ts';
import { ServerCall } from './server-call.ts';

/** How requests with a given head are treated; worked out once per head. */
const Disposition = {
  undecided: 0,
  grpc: 1,
  unknownMethod: 2,
  http: 3,
  wrongContentType: 4,
  notPost: 5,
  connect: 6,
};

/**
 * Matches the user agents of gRPC's own libraries and of Quorate's, which accept several messages in one DATA frame. A
 * hand-written client may read only one message of each frame.
 */
const READS_SHARED_FRAMES = /(?:^| )grpc-(?:go|c|java-\w+|node-js|dotnet|quorate)\//;

const DRAIN_PING = Buffer.from('qr-drain', 'latin1');
const QUIET_PING = Buffer.from('qr-quiet', 'latin1');

export interface ServerConnectionOwner {
  readonly context: ServerContext;
  onConnectionClosed(connection: ServerConnection, error: Error): void;
  delayReturn?(connection: ServerConnection, isWanted: () => boolean): void;
}

export class ServerConnection extends Http2Connection {
  readonly context: ServerContext;
  readonly peer: PeerInfo;
  readonly held: DeferredRequests;
  readonly responses: ResponseHeads;
  readonly #owner: ServerConnectionOwner;
  readonly #serve: Served;
  readonly #heads = new HeaderCache<RequestHead>();
  readonly #startedMs: number;
  #prefaceBytes = 0;
  #lastStreamId = 0;
  // State for enforcing the keepalive policy on the client's pings.
  readonly #pingAcks = new PingAcks(this.sender);
  #pingStrikes = 0;
  #lastPingMs = Number.NEGATIVE_INFINITY;
  /** The total bytes sent as of the last sweep, and the time since which the connection has been quiet. */
  #sentBytes = 0;
  #quietSinceMs: number;
  // Graceful shutdown: 0 no, 1 first GOAWAY sent, 2 final GOAWAY sent.
  #drainStage = 0;
  #drainStartedMs = 0;
  #peerLeaving = false;
  /** True for gRPC's C core, on which Python, Ruby and PHP build. Undefined until the first request. */
  #readsOnlyDuringCalls: boolean | undefined;
  #knownUserAgent: string | undefined;
  #readingPaused = false;
  readonly #answerStall = new StallTimer();

  constructor(socket: Socket, owner: ServerConnectionOwner, serve: Served) {
    super(socket, owner.context.limits, owner.context.clock, owner.context.budget);
    this.#owner = owner;
    this.context = owner.context;
    this.#serve = serve;
    this.#startedMs = this.clock.nowMs();
    this.#quietSinceMs = this.#startedMs;
    this.peer = peerInfo(socket);
    this.responses = new ResponseHeads(this.encoder, this.sender);
    this.held = new DeferredRequests(this.sender, this.limits, owner.context.answerBudget);
    this.sender.onBacklog = (bytes) => this.#onBacklog(bytes);
    const { limits } = this;
    this.announce([
      [Setting.maxConcurrentStreams, Math.min(limits.maxConcurrentStreams, 0xffffffff)],
      [Setting.initialWindowSize, limits.streamWindowBytes],
      [Setting.maxFrameSize, RECEIVE_FRAME_BYTES],
      [Setting.maxHeaderListSize, limits.maxHeaderListBytes],
      [Setting.headerTableSize, limits.headerTableBytes],
    ]);
  }

  get draining(): boolean {
    return this.#drainStage > 0;
  }

  override receive(chunk: Buffer): void {
    if (this.#prefaceBytes === PREFACE.length) {
      super.receive(chunk);
      return;
    }
    if (this.closed) return;
    const take = Math.min(PREFACE.length - this.#prefaceBytes, chunk.length);
    for (let i = 0; i < take; i++) {
      if (chunk[i] !== PREFACE[this.#prefaceBytes + i]) {
        this.fail(ErrorCode.protocolError, 'bad connection preface');
        return;
      }
    }
    this.#prefaceBytes += take;
    if (chunk.length > take) super.receive(chunk.subarray(take));
  }

  // ---- requests

  override onHeaderBlock(id: number, bytes: Buffer, start: number, end: number, endStream: boolean): void {
    if (id <= this.#lastStreamId || (id & 1) === 0) {
      this.#onLateHeaders(id, bytes, start, end, endStream);
      return;
    }
    const head =
      this.#heads.find(bytes, start, end, this.decoder.generation) ?? this.#decodeHead(bytes, start, end);
    this.#lastStreamId = id;
    if (this.#drainStage === 2) {
      this.streams.fail(id, ErrorCode.refusedStream, 'server is draining');
      return;
    }
    if (this.streams.size >= this.limits.maxConcurrentStreams) {
      this.streams.fail(id, ErrorCode.refusedStream, 'too many streams');
      return;
    }
    if (typeof head === 'string') {
      if (head === TOO_LARGE) this.#answerBare(id, 431, endStream);
      else this.streams.fail(id, ErrorCode.protocolError, head);
      return;
    }
    if (endStream && head.contentLength > 0) {
      this.streams.fail(id, ErrorCode.protocolError, 'content-length without content');
      return;
    }
    if (head.heldBytes > 0 && this.receiveWindow.holdsTooMuch) {
      countRefusal('request-buffer');
      this.streams.fail(id, ErrorCode.enhanceYourCalm, 'request header buffer limit exceeded');
      return;
    }
    this.#open(id, head, endStream);
  }

  #decodeHead(bytes: Buffer, start: number, end: number): RequestHead | string {
    const fields: HeaderField[] = [];
    const { decoder } = this;
    const before = decoder.generation;
    decoder.decode(bytes, start, end, fields);
    if (decoder.truncated) return TOO_LARGE;
    this.#readsOnlyDuringCalls ??= fields.some(
      ({ name, value }) => name === 'user-agent' && value.includes('grpc-c/'),
    );
    const head = parseRequestHead(fields);
    if (typeof head !== 'string' && decoder.generation === before) {
      this.#heads.add(bytes, start, end, before, head);
    }
    return head;
  }

  /** HEADERS on a stream that exists or existed: trailers, or an error of the client. */
  #onLateHeaders(id: number, bytes: Buffer, start: number, end: number, endStream: boolean): void {
    const fields: HeaderField[] = [];
    this.decoder.decode(bytes, start, end, fields);
    if ((id & 1) === 0) throw new ConnectionError(ErrorCode.protocolError, `client opened stream ${id}`);
    const stream = this.streams.find(id);
    if (stream === undefined) {
      if (this.streams.closed.wasReset(id)) return;
      if (this.streams.closed.ended(id)) {
        throw new ConnectionError(ErrorCode.streamClosed, `HEADERS on closed stream ${id}`);
      }
      throw new ConnectionError(ErrorCode.protocolError, `stream id ${id} is not increasing`);
    }
    if (stream.remoteClosed) {
      this.streams.fail(id, ErrorCode.streamClosed, 'HEADERS after END_STREAM');
      return;
    }
    const wrong = endStream ? checkTrailers(fields) : 'trailers without END_STREAM';
    if (wrong !== undefined || stream.expectedBytes > 0) {
      this.streams.fail(id, ErrorCode.protocolError, wrong ?? 'content-length does not match');
      return;
    }
    stream.closeRemote();
    (stream as ServerCall | HttpExchange).onTrailers();
  }

  #open(id: number, head: RequestHead, endStream: boolean): void {
    if (head.disposition === Disposition.undecided) this.#decide(head);
    switch (head.disposition) {
      case Disposition.grpc: {
        const { context } = this;
        if (context.probeReserve.refuses(this.peer, head.path)) {
          // Send GOAWAY first, because Quorate's client treats REFUSED_STREAM as safe to retry only after it has received one.
          this.drain();
          this.streams.fail(id, ErrorCode.refusedStream, 'too many client connections');
          return;
        }
        context.counters.callsStarted++;
        let deadlineMs = Number.POSITIVE_INFINITY;
        if (head.timeoutMs !== Number.POSITIVE_INFINITY) {
          if (Number.isNaN(head.timeoutMs)) {
            this.responses.refusal(
              id,
              400,
              GrpcCode.Internal,
              'malformed grpc-timeout: expected up to eight digits and a unit',
            );
            this.#closeAnswered(id, endStream);
            return;
          }
          deadlineMs = this.clock.nowMs() + head.timeoutMs;
        }
        const call = new ServerCall(
          this,
          id,
          head,
          head.route as NonNullable<RequestHead['route']>,
          deadlineMs,
        );
        this.streams.add(call);
        if (endStream) call.remoteClosed = true;
        if (deadlineMs !== Number.POSITIVE_INFINITY) context.wheel.add(call);
        call.start(endStream);
        return;
      }
      case Disposition.http: {
        const exchange = new HttpExchange(this, id, head);
        this.streams.add(exchange);
        if (endStream) exchange.remoteClosed = true;
        exchange.start(this.context.http, endStream);
        return;
      }
      case Disposition.unknownMethod:
        this.responses.trailersOnly(
          id,
          head.contentType,
          GrpcCode.Unimplemented,
          this.context.router.describeUnknown(head.path),
          undefined,
          undefined,
        );
        break;
      case Disposition.wrongContentType: {
        const message = `invalid gRPC request content-type ${quoted(head.contentType)}`;
        this.responses.refusal(id, 415, GrpcCode.InvalidArgument, message);
        break;
      }
      case Disposition.notPost: {
        const message = `Received a HEADERS frame with :method ${quoted(head.method)} which should be POST`;
        this.responses.refusal(id, 405, GrpcCode.Internal, message);
        break;
      }
      default:
        this.responses.bare(id, 405);
    }
    this.#closeAnswered(id, endStream);
  }

  #decide(head: RequestHead): void {
    const { router } = this.context;
    const grpc = this.#serve !== 'http' && isGrpcContentType(head.contentType);
    if (head.method === 'CONNECT') {
      head.disposition = Disposition.connect;
    } else if (!grpc) {
      const registered = this.#serve !== 'http' && head.method === 'POST' && router.has(head.path);
      const refused = registered || this.#serve === 'grpc';
      head.disposition = refused ? Disposition.wrongContentType : Disposition.http;
    } else if (head.method !== 'POST') {
      head.disposition = Disposition.notPost;
    } else {
      head.route = router.find(head.path);
      head.readsSharedFrames = this.#isKnownLibrary(head);
      head.disposition = head.route === undefined ? Disposition.unknownMethod : Disposition.grpc;
    }
  }

  /** Checks the user agent. The last match is remembered, because heads with a deadline are rarely in the header cache. */
  #isKnownLibrary({ fields }: RequestHead): boolean {
    for (const { name, value } of fields) {
      if (name !== 'user-agent') continue;
      if (value !== this.#knownUserAgent && !READS_SHARED_FRAMES.test(value)) return false;
      this.#knownUserAgent = value;
      return true;
    }
    return false;
  }

  /** Sends a status-only HTTP response. */
  #answerBare(id: number, status: number, endStream: boolean): void {
    this.responses.bare(id, status);
    this.#closeAnswered(id, endStream);
  }

  /** Closes a stream that got its response without being registered as open. */
  #closeAnswered(id: number, endStream: boolean): void {
    if (endStream) {
      this.streams.closed.add(id, false);
    } else {
      writeReset(this.sender, id, ErrorCode.noError);
      this.streams.closed.add(id, true);
    }
  }

  // ---- connection

  override isIdle(id: number): boolean {
    return id > this.#lastStreamId || (id & 1) === 0;
  }

  protected override lastPeerStreamId(): number {
    return this.#lastStreamId;
  }

  override onPeerSettings(): void {}

  /**
   * Enforces the keepalive policy as grpc-go does: an early ping is a strike, unless headers or data were sent since the last
   * ping.
   */
  override onPing(payload: Buffer): void {
    this.#pingAcks.acknowledge(payload);
    const now = this.clock.nowMs();
    if (this.sender.contentSent) {
      this.sender.contentSent = false;
      this.#pingStrikes = 0;
      this.#lastPingMs = now;
      return;
    }
    // Enforce the policy only where etcd does. It serves a TLS port that also carries HTTP with Go's HTTP/2 server, which has no
    // keepalive policy.
    const isEnforced = this.#serve === 'grpc' || !isTlsSocket(this.socket);
    const policyMs = this.streams.size === 0 ? IDLE_PING_INTERVAL_MS : this.limits.keepaliveMinTimeMs;
    if (now - this.#lastPingMs < (isEnforced ? policyMs : PING_FLOOD_GAP_MS)) this.#pingStrikes++;
    else if (!isEnforced) this.#pingStrikes = 0;
    this.#lastPingMs = now;
    if (this.#pingStrikes > (isEnforced ? this.limits.maxPingStrikes : PING_FLOOD_COUNT)) {
      throw new ConnectionError(ErrorCode.enhanceYourCalm, 'too_many_pings');
    }
  }

  override onPingAck(payload: Buffer): void {
    super.onPingAck(payload);
    if (this.#drainStage === 1 && payload.equals(DRAIN_PING)) this.#finishDrain();
  }

  override onGoAway(): void {
    this.#peerLeaving = true;
    if (this.streams.size === 0) this.#leave();
  }

  override onStreamEnded(): void {
    if (this.streams.size === 0 && (this.#drainStage === 2 || this.#peerLeaving)) this.#leave();
  }

  #leave(): void {
    if (this.closed) return;
    if (this.#drainStage < 2) writeGoAway(this.sender, this.#lastStreamId, ErrorCode.noError, '');
    this.end(new Error('drained'));
  }

  protected override onClosed(error: Error): void {
    this.#owner.onConnectionClosed(this, error);
  }

  /** Starts a graceful shutdown (RFC 9113 §6.8): sends GOAWAY, waits one round trip, and then refuses new streams. */
  drain(delaysReturn?: () => boolean): void {
    if (this.closed || this.#drainStage > 0) return;
    if (delaysReturn !== undefined) this.#owner.delayReturn?.(this, delaysReturn);
    this.#drainStage = 1;
    this.#drainStartedMs = this.clock.nowMs();
    writeGoAway(this.sender, MAX_STREAM_ID, ErrorCode.noError, GRACEFUL_STOP);
    writePing(this.sender, DRAIN_PING);
    for (const stream of [...this.streams.values()]) if (stream instanceof HttpExchange) stream.drain();
  }

  /** Closes the socket if the client will neither acknowledge the drain nor close its side before its next call. */
  closeIfNotRead(): void {
    if (this.#readsOnlyDuringCalls !== true || this.streams.size > 0) return;
    this.#leave();
    this.socket.destroySoon();
  }

  #finishDrain(): void {
    this.#drainStage = 2;
    writeGoAway(this.sender, this.#lastStreamId, ErrorCode.noError, '');
    if (this.streams.size === 0) this.#leave();
  }

  override sweep(nowMs: number): void {
    super.sweep(nowMs);
    if (this.closed) return;
    if (!this.settings.received && nowMs - this.#startedMs > this.limits.handshakeTimeoutMs) {
      this.fail(ErrorCode.protocolError, 'timed out waiting for SETTINGS');
      return;
    }
    this.held.goOn();
    // Detect a client that stops granting flow-control window. It leaves the socket's buffer empty, so the socket's stall timer
    // misses it.
    const isBehind = this.held.behind || this.#isWriterWaiting;
    const untakenMs = this.#answerStall.stalledMs(isBehind, this.sender.answerBytesTaken, nowMs);
    if (untakenMs > this.limits.writeStallTimeoutMs) {
      if (this.held.behind) countRefusal('response-buffer');
      this.fail(ErrorCode.enhanceYourCalm, 'client is not reading responses');
      return;
    }
    if (this.#drainStage === 1 && nowMs - this.#drainStartedMs > DRAIN_PING_TIMEOUT_MS) this.#finishDrain();
    if (this.keepalive(nowMs, { mayPing: true }) === 'timedOut')
      this.socket.destroy(new Error('keepalive ping timed out'));
    this.#pingIfQuiet(nowMs);
  }

  /** Keeps proxies from closing a connection with quiet streams. No response is required: the client may be paused. */
  #pingIfQuiet(nowMs: number): void {
    if (this.closed) return;
    const { bytesSent } = this.sender.out;
    if (bytesSent === this.#sentBytes && this.streams.size > 0) {
      if (nowMs - this.#quietSinceMs < QUIET_PING_MS) return;
      writePing(this.sender, QUIET_PING);
    }
    this.#sentBytes = bytesSent;
    this.#quietSinceMs = nowMs;
  }

  get #isWriterWaiting(): boolean {
    if (this.sender.answerBytes === 0) return false;
    for (const stream of this.streams.values()) {
      if (stream instanceof HttpExchange && stream.isWriterWaiting) return true;
    }
    return false;
  }

  /** Pauses reading while the client is not reading, because more requests would only queue more responses. */
  #onBacklog(bytes: number): void {
    if (!this.#readingPaused && bytes >= this.limits.outputHighWaterBytes) {
      this.#readingPaused = true;
      this.socket.pause();
    } else if (this.#readingPaused && bytes * 2 < this.limits.outputHighWaterBytes) {
      this.#readingPaused = false;
      this.socket.resume();
    }
  }
}

const TOO_LARGE = 'header list too large';

/** Quotes and truncates a header value. It is truncated because, with HPACK, one byte of a request can expand to a long header. */
const quoted = (value: string): string => JSON.stringify(value.slice(0, 100));

/** `application/grpc`, alone or followed by a sub-type or parameters. */
function isGrpcContentType(value: string): boolean {
  if (!value.startsWith('application/grpc')) return false;
  const next = value.charAt('application/grpc'.length);
  return next === '' || next === '+' || next === ';';
}

function peerInfo(socket: Socket): PeerInfo {
  return {
    remoteAddress: socket.remoteAddress ?? '',
    remotePort: socket.remotePort ?? 0,
    localAddress: socket.localAddress,
    localPort: socket.localPort,
    encrypted: isTlsSocket(socket),
    tlsCommonName: verifiedCommonName(socket),
    hasClientOnlyCertificate: hasClientOnlyCertificate(socket),
  };
}
