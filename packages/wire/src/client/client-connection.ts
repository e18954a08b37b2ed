// The client role of an HTTP/2 connection: opens streams in order, holds calls back while the server's stream limit is
// reached, encodes request heads, reacts to GOAWAY.

import type { Socket } from 'node:net';
import { type Clock, GrpcCode } from '@quorate/base';
import type { DeadlineWheel } from '../grpc/deadline-wheel.ts';
import { encodeMetadata, type MetadataPair } from '../grpc/metadata.ts';
import { Http2Connection } from '../h2/connection.ts';
import { GRACEFUL_STOP, writeGoAway, writePingAck } from '../h2/control-frames.ts';
import { ConnectionError, ErrorCode, errorCodeName, Flag, PREFACE, Setting } from '../h2/frame.ts';
import { HeaderCache } from '../h2/header-cache.ts';
import { formatTimeout, parseResponseHead, type ResponseHead } from '../h2/heads.ts';
import { SharedBudget } from '../h2/shared-budget.ts';
import { Template } from '../h2/template.ts';
import { Indexing } from '../hpack/encoder.ts';
import type { HeaderField } from '../hpack/header-field.ts';
import { CLIENT_WAITING_CALLS, NEARLY_EXHAUSTED_SHARE, type WireLimits } from '../limits.ts';
import type { Metadata } from '../types.ts';
import type { ClientCall } from './client-call.ts';

/** Distinct paths whose request heads are remembered. */
const REMEMBERED_HEADS = 256;

const DRAINING = 'the connection is draining';

export interface ClientConnectionOptions {
  readonly limits: WireLimits;
  readonly clock: Clock;
  readonly wheel: DeadlineWheel;
  readonly scheme: 'http' | 'https';
  readonly authority: string;
  readonly userAgent: string;
  readonly gzip: boolean;
  readonly onReady: () => void;
  readonly onDraining: () => void;
  readonly onClosed: (error: Error) => void;
}

interface RequestTemplate {
  readonly metadata: Metadata | undefined;
  readonly template: Template;
}

export class ClientConnection extends Http2Connection {
  readonly wheel: DeadlineWheel;
  readonly gzip: boolean;
  /** No new calls: the server said GOAWAY, or the owner closed the channel. */
  draining = false;
  /** When the socket connected and our SETTINGS were sent. */
  connectedAtMs: number | undefined;
  /** The time until our SETTINGS were acknowledged, which includes any TCP proxies. */
  roundTripMs = 0;
  /** The largest window that a unary call has needed. The next one starts with it, since it buffers its response anyway. */
  unaryWindowBytes = 0;
  /**
   * Whether REFUSED_STREAM proves that a request was not processed, as RFC 9113 §8.7 demands. HAProxy also sends it when its connection
   * to the server breaks, so it counts only once a GOAWAY has shown that the peer is a gRPC server.
   */
  trustsRefusals = false;
  readonly #options: ClientConnectionOptions;
  readonly #heads = new HeaderCache<ResponseHead>();
  readonly #requests = new Map<string, RequestTemplate>();
  /** Calls without a stream, oldest first. */
  readonly #waiting = new Set<ClientCall>();
  #opening = false;
  #nextStreamId = 1;
  #goAwayText = '';

  constructor(socket: Socket, options: ClientConnectionOptions) {
    super(socket, options.limits, options.clock, new SharedBudget(options.limits.maxBufferedBytes));
    this.#options = options;
    this.wheel = options.wheel;
    this.gzip = options.gzip;
    const { out } = this.sender;
    out.reserve(PREFACE.length);
    out.copy(PREFACE, 0, PREFACE.length);
    this.announce([
      [Setting.enablePush, 0],
      [Setting.initialWindowSize, this.limits.streamWindowBytes],
      [Setting.maxHeaderListSize, this.limits.maxHeaderListBytes],
      [Setting.headerTableSize, this.limits.headerTableBytes],
    ]);
  }

  get openCalls(): number {
    return this.streams.size + this.#waiting.size;
  }

  get isNearlyExhausted(): boolean {
    return this.#nextStreamId > this.limits.lastStreamId * NEARLY_EXHAUSTED_SHARE;
  }

  /** Opens a stream for a call, now or when the server's stream limit allows. Returns false if too many calls are waiting. */
  open(call: ClientCall): boolean {
    if (this.#waiting.size === 0 && this.streams.size < this.#streamLimit) {
      this.#openNow(call);
      return true;
    }
    if (this.#waiting.size >= CLIENT_WAITING_CALLS) return false;
    this.#waiting.add(call);
    return true;
  }

  /** Removes a waiting call from the queue, or resets the stream of an open call. */
  abandon(call: ClientCall): void {
    if (call.id === 0) this.#forgetWaiting(call);
    else this.streams.reset(call, ErrorCode.cancel);
  }

  /** Stops new calls; the connection ends with the last open one. */
  shutdown(): void {
    this.draining = true;
    if (this.openCalls === 0) this.#finish();
  }

  get #streamLimit(): number {
    // Open no stream until the server has announced its limit, because it would refuse the excess streams.
    return this.settings.received ? this.settings.maxConcurrentStreams : 0;
  }

  #openNow(call: ClientCall): void {
    const id = this.#nextStreamId;
    this.#nextStreamId += 2;
    call.id = id;
    call.sendWindow = this.sender.initialWindowBytes;
    this.streams.add(call);
    this.#writeHead(call);
    if (call.isUnary) call.growWindow(this.unaryWindowBytes);
    this.sender.opened(call);
    if (this.#nextStreamId > this.limits.lastStreamId) this.#drain(DRAINING);
  }

  /** Stops opening streams. Waiting calls fail with UNAVAILABLE, so that they can be retried on another connection. */
  #drain(reason: string): void {
    this.draining = true;
    this.#options.onDraining();
    for (const call of [...this.#waiting]) call.abort(GrpcCode.Unavailable, reason);
  }

  #openWaiting(): void {
    if (this.#opening) return;
    this.#opening = true;
    for (const call of this.#waiting) {
      if (this.closed || this.streams.size >= this.#streamLimit) break;
      this.#waiting.delete(call);
      this.#openNow(call);
    }
    this.#opening = false;
  }

  #forgetWaiting(call: ClientCall): void {
    this.#waiting.delete(call);
    this.sender.forget(call);
    call.localClosed = true;
    call.remoteClosed = true;
    if (this.draining && this.openCalls === 0) this.#finish();
  }

  #writeHead(call: ClientCall): void {
    const { encoder, sender } = this;
    const known = this.#requests.get(call.path);
    const usable =
      known !== undefined &&
      known.metadata === call.metadata &&
      known.template.generation === encoder.generation &&
      !encoder.updateDue;
    if (usable && call.deadlineMs === Number.POSITIVE_INFINITY) {
      sender.frame(known.template.frame, call.id);
      return;
    }
    const before = encoder.generation;
    encoder.begin();
    if (usable) encoder.again(known.template.block);
    else {
      // Index only frozen metadata. Other metadata may differ from call to call, and would churn the HPACK table.
      const stable = call.metadata === undefined || Object.isFrozen(call.metadata);
      this.#encodeHead(call.path, encodeMetadata(call.metadata), stable ? Indexing.add : Indexing.none);
      if (stable && encoder.generation === before) this.#remember(call, encoder.block(), before);
    }
    if (call.deadlineMs !== Number.POSITIVE_INFINITY) {
      const timeoutMs = call.deadlineMs - this.clock.nowMs();
      encoder.field('grpc-timeout', formatTimeout(timeoutMs), Indexing.none);
    }
    sender.headers(call.id, encoder.block(), false);
  }

  #encodeHead(path: string, metadata: readonly MetadataPair[], indexing: number): void {
    const { encoder } = this;
    const { scheme, authority, userAgent } = this.#options;
    encoder.field(':method', 'POST');
    encoder.field(':scheme', scheme);
    encoder.field(':path', path);
    encoder.field(':authority', authority);
    encoder.field('content-type', 'application/grpc');
    encoder.field('user-agent', userAgent);
    encoder.field('te', 'trailers');
    if (this.gzip) encoder.field('grpc-encoding', 'gzip');
    encoder.field('grpc-accept-encoding', 'gzip');
    for (const [name, value] of metadata) encoder.field(name, value, indexing);
  }

  #remember(call: ClientCall, block: Buffer, generation: number): void {
    if (this.#requests.size >= REMEMBERED_HEADS) this.#requests.clear();
    const template = new Template();
    template.set(block, Flag.endHeaders, generation);
    this.#requests.set(call.path, { metadata: call.metadata, template });
  }

  override onHeaderBlock(id: number, bytes: Buffer, start: number, end: number, endStream: boolean): void {
    const { decoder } = this;
    let head: ResponseHead | string | undefined = this.#heads.find(bytes, start, end, decoder.generation);
    if (head === undefined) {
      const fields: HeaderField[] = [];
      const before = decoder.generation;
      decoder.decode(bytes, start, end, fields);
      head = decoder.truncated ? 'header list too large' : parseResponseHead(fields);
      if (typeof head !== 'string' && before === decoder.generation) {
        this.#heads.add(bytes, start, end, before, head);
      }
    }
    const stream = this.streams.find(id) as ClientCall | undefined;
    if (stream === undefined) {
      if (this.isIdle(id)) throw new ConnectionError(ErrorCode.protocolError, `HEADERS on idle stream ${id}`);
      return;
    }
    if (stream.remoteClosed) {
      this.streams.fail(id, ErrorCode.streamClosed, 'HEADERS after END_STREAM');
      return;
    }
    if (typeof head === 'string') {
      this.streams.fail(id, ErrorCode.protocolError, head);
      return;
    }
    if (endStream) stream.closeRemote();
    stream.onHead(head, endStream);
  }

  override isIdle(id: number): boolean {
    return (id & 1) === 0 || id >= this.#nextStreamId;
  }

  protected override lastPeerStreamId(): number {
    return 0;
  }

  override onPeerSettings(): void {
    this.#options.onReady();
    if (this.#waiting.size > 0) this.#openWaiting();
  }

  onSettingsAck(): void {
    const nowMs = this.clock.nowMs();
    this.roundTripMs ||= nowMs - (this.connectedAtMs ?? nowMs);
  }

  override onPing(payload: Buffer): void {
    this.floods.countControl('pings');
    writePingAck(this.sender, payload);
  }

  /** RFC 9113 §6.8: streams beyond `lastStreamId` were not processed. */
  override onGoAway(lastStreamId: number, code: number, debug: string): void {
    this.trustsRefusals ||= debug === GRACEFUL_STOP;
    this.#goAwayText =
      code === ErrorCode.noError
        ? DRAINING
        : `closing transport due to: connection error: received GOAWAY ${errorCodeName(code)}, debug data: ${JSON.stringify(debug)}`;
    this.#drain(this.#goAwayText);
    for (const stream of [...this.streams.values()]) {
      if (stream.id > lastStreamId) (stream as ClientCall).refuse(this.#goAwayText);
    }
    if (this.openCalls === 0) this.#finish();
  }

  /** Opens a waiting call, or closes a draining connection after its last stream. */
  override onStreamEnded(): void {
    if (this.#waiting.size > 0) this.#openWaiting();
    else if (this.draining && this.streams.size === 0) this.#finish();
  }

  #finish(): void {
    if (this.closed) return;
    writeGoAway(this.sender, 0, ErrorCode.noError, '');
    this.end(new Error(this.#goAwayText === '' ? 'the client connection is closing' : this.#goAwayText));
  }

  protected override onClosed(error: Error): void {
    for (const call of [...this.#waiting]) {
      this.#waiting.delete(call);
      call.onReset(undefined, error.message);
    }
    this.#options.onClosed(error);
  }

  override sweep(nowMs: number): void {
    super.sweep(nowMs);
    if (this.keepalive(nowMs, { mayPing: this.streams.size > 0 }) === 'timedOut') {
      this.socketClosed(new Error('keepalive ping failed to receive ACK within timeout'));
      this.socket.destroy();
    }
  }
}
