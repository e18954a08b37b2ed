// The base class of an HTTP/2 connection (RFC 9113). It connects the components and handles shutdown. The subclasses in
// `server/` and `client/` implement the two roles.

import type { Socket } from 'node:net';
import type { Clock } from '@quorate/base';
import { writeProgress } from '@quorate/host/sockets';
import { HpackDecoder, HpackError } from '../hpack/decoder.ts';
import { HpackEncoder } from '../hpack/encoder.ts';
import { ENCODER_TABLE_BYTES, LINGER_TIMEOUT_MS, type WireLimits } from '../limits.ts';
import { writeGoAway, writePing } from './control-frames.ts';
import { FloodGuard } from './flood-guard.ts';
import { ConnectionError, ErrorCode, errorCodeName } from './frame.ts';
import { FrameReader } from './frame-reader.ts';
import { type FrameRole, FrameRules } from './frame-rules.ts';
import { type HeaderBlockSink, HeaderBlocks } from './header-blocks.ts';
import { ReceiveWindow } from './receive-window.ts';
import { Sender } from './sender.ts';
import { Settings } from './settings.ts';
import type { SharedBudget } from './shared-budget.ts';
import { StallTimer, setStallTimeout } from './stall-timer.ts';
import { Streams, type StreamsOwner } from './streams.ts';

const KEEPALIVE_PING = Buffer.from('qr-alive', 'latin1');

export abstract class Http2Connection implements FrameRole, HeaderBlockSink, StreamsOwner {
  readonly socket: Socket;
  readonly limits: WireLimits;
  readonly clock: Clock;
  readonly sender: Sender;
  readonly streams: Streams;
  readonly settings: Settings;
  readonly receiveWindow: ReceiveWindow;
  readonly encoder = new HpackEncoder(ENCODER_TABLE_BYTES);
  readonly decoder: HpackDecoder;
  /** No frame is read or written any more. */
  closed = false;
  bytesReceived = 0;
  protected readonly floods: FloodGuard;
  readonly #headerBlocks: HeaderBlocks;
  readonly #reader: FrameReader;
  readonly #unfinished = new StallTimer();
  /** Whether data has arrived since the last `keepalive` check. */
  #heard = true;
  #lastHeardMs = 0;
  /** When the keepalive ping that awaits its ACK was sent; -1 if there is none. */
  #pingSentMs = -1;

  constructor(socket: Socket, limits: WireLimits, clock: Clock, budget: SharedBudget) {
    const sender = new Sender(socket, limits);
    const floods = new FloodGuard(limits, clock);
    const receiveWindow = new ReceiveWindow(sender, limits, budget);
    const streams = new Streams(sender, receiveWindow, floods, this);
    this.socket = socket;
    this.limits = limits;
    this.clock = clock;
    this.sender = sender;
    this.floods = floods;
    this.streams = streams;
    this.decoder = new HpackDecoder({
      allowedBytes: limits.headerTableBytes,
      maxListBytes: limits.maxHeaderListBytes,
    });
    this.receiveWindow = receiveWindow;
    this.#headerBlocks = new HeaderBlocks(this, limits);
    const { encoder, decoder } = this;
    this.settings = new Settings({ sender, streams, encoder, decoder, limits, floods });
    const { settings } = this;
    const headerBlocks = this.#headerBlocks;
    this.#reader = new FrameReader(
      new FrameRules({ role: this, sender, streams, settings, headerBlocks, receiveWindow, floods }),
    );
  }

  abstract onHeaderBlock(
    streamId: number,
    bytes: Buffer,
    start: number,
    end: number,
    endStream: boolean,
  ): void;
  abstract isIdle(streamId: number): boolean;
  abstract onPing(payload: Buffer): void;
  abstract onGoAway(lastStreamId: number, code: number, debug: string): void;
  abstract onPeerSettings(): void;
  abstract onStreamEnded(): void;
  /** Highest stream id of the peer that we acted on, for GOAWAY. */
  protected abstract lastPeerStreamId(): number;
  /** Called when the connection has closed and its open streams have been notified. */
  protected abstract onClosed(error: Error): void;

  /** The received bytes in memory: unread data and large request headers. */
  get bufferedBytes(): number {
    return this.receiveWindow.heldBytes;
  }

  /** Sends our SETTINGS and opens the connection window. Both roles must send these frames first. */
  protected announce(settings: readonly (readonly [number, number])[]): void {
    this.settings.announce(settings);
    this.receiveWindow.open();
  }

  /** Processes bytes from the socket. Invalid input fails the connection and does not throw. */
  receive(chunk: Buffer): void {
    if (this.closed) return;
    this.#heard = true;
    this.bytesReceived += chunk.length;
    try {
      this.#reader.read(chunk);
    } catch (error) {
      if (error instanceof ConnectionError) this.fail(error.code, error.message);
      else if (error instanceof HpackError) this.fail(ErrorCode.compressionError, error.message);
      else throw error;
    }
  }

  /** Checks timeouts. Called periodically. */
  sweep(nowMs: number): void {
    if (this.closed) return;
    const paused = this.socket.isPaused();
    // While reading is paused, silence says nothing about the peer. The write stall timeout detects a dead one.
    if (paused) this.#heard = true;
    const reader = this.#reader;
    const blocks = this.#headerBlocks;
    const unfinished = !paused && (reader.unfinished || blocks.streamId !== 0);
    const unfinishedMs = this.#unfinished.stalledMs(unfinished, reader.progress + blocks.progress, nowMs);
    if (unfinishedMs > this.limits.frameTimeoutMs) {
      this.fail(ErrorCode.enhanceYourCalm, 'timed out reading a frame');
      return;
    }
    // Retry a window update that was withheld because other connections had used up the shared budget. They do not signal when
    // they release it.
    this.receiveWindow.credit();
  }

  onPingAck(_payload: Buffer): void {
    this.#pingSentMs = -1;
  }

  /** Pings a peer that has been silent for the keepalive interval. Each role calls this from its `sweep`. */
  protected keepalive(nowMs: number, { mayPing }: { readonly mayPing: boolean }): 'ok' | 'timedOut' {
    if (this.closed) return 'ok';
    if (this.#heard) {
      this.#heard = false;
      this.#lastHeardMs = nowMs;
      this.#pingSentMs = -1;
    } else if (this.#pingSentMs >= 0) {
      if (nowMs - this.#pingSentMs > this.limits.keepaliveTimeoutMs) return 'timedOut';
    } else if (mayPing && nowMs - this.#lastHeardMs > this.limits.keepaliveIntervalMs) {
      this.#pingSentMs = Math.max(nowMs, this.clock.nowMs());
      writePing(this.sender, KEEPALIVE_PING);
    }
    return 'ok';
  }

  // ---- ending

  /** The socket ended or failed. */
  socketClosed(error: Error): void {
    if (this.closed) return;
    this.closed = true;
    this.#detachAll(error);
  }

  /** Sends GOAWAY with an error code, and closes the connection. */
  fail(code: number, message: string): void {
    if (this.closed) return;
    writeGoAway(this.sender, this.lastPeerStreamId(), code, message);
    this.sender.flush();
    this.end(new ConnectionError(code, `${errorCodeName(code)}: ${message}`));
  }

  /** Ends the connection after what has been written so far. */
  end(reason: Error): void {
    if (this.closed) return;
    this.sender.flush();
    this.closed = true;
    this.#linger();
    this.#detachAll(reason);
  }

  /** Gives the peer time to read the remaining output, and then a short time to close. */
  #linger(): void {
    const { socket, clock } = this;
    const destroy = (): void => {
      socket.destroy();
    };
    let timer = setStallTimeout(clock, this.limits.writeStallTimeoutMs, () => writeProgress(socket), destroy);
    socket.once('finish', () => {
      timer.cancel();
      timer = clock.setTimer(LINGER_TIMEOUT_MS, destroy);
    });
    socket.once('close', () => timer.cancel());
    socket.end();
    // Keep reading and discarding input. Closing with unread bytes would reset the connection, and the peer could lose our
    // GOAWAY.
    socket.resume();
  }

  #detachAll(error: Error): void {
    this.#reader.stop();
    this.#headerBlocks.clear();
    this.receiveWindow.stop();
    for (const stream of this.streams.detachAll()) stream.onReset(undefined, error.message);
    this.onClosed(error);
  }
}
