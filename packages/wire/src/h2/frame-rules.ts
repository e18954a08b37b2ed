// Validates and dispatches each frame type (RFC 9113 §6). Role-specific handling is delegated to `FrameRole`.

import type { FloodGuard } from './flood-guard.ts';
import {
  ConnectionError,
  ErrorCode,
  errorCodeName,
  Flag,
  FRAME_HEADER_BYTES,
  FrameType,
  frameSizeError,
  MAX_STREAM_ID,
  MAX_WINDOW_BYTES,
  protocolError,
} from './frame.ts';
import type { FrameSink } from './frame-reader.ts';
import type { HeaderBlocks } from './header-blocks.ts';
import type { ReceiveWindow } from './receive-window.ts';
import type { Sender } from './sender.ts';
import type { Settings } from './settings.ts';
import type { Http2Stream } from './stream.ts';
import type { Streams } from './streams.ts';

/** What the two roles do differently. */
export interface FrameRole {
  /** True if the stream has not been opened by either side yet (RFC 9113 §5.1 "idle"). */
  isIdle(streamId: number): boolean;
  onPing(payload: Buffer): void;
  onPingAck(payload: Buffer): void;
  onGoAway(lastStreamId: number, code: number, debug: string): void;
  onPeerSettings(): void;
  onSettingsAck?(): void;
}

export interface FrameRulesOptions {
  readonly role: FrameRole;
  readonly sender: Sender;
  readonly streams: Streams;
  readonly settings: Settings;
  readonly headerBlocks: HeaderBlocks;
  readonly receiveWindow: ReceiveWindow;
  readonly floods: FloodGuard;
}

export class FrameRules implements FrameSink {
  readonly #role: FrameRole;
  readonly #sender: Sender;
  readonly #streams: Streams;
  readonly #settings: Settings;
  readonly #headerBlocks: HeaderBlocks;
  readonly #receiveWindow: ReceiveWindow;
  readonly #floods: FloodGuard;

  constructor(options: FrameRulesOptions) {
    this.#role = options.role;
    this.#sender = options.sender;
    this.#streams = options.streams;
    this.#settings = options.settings;
    this.#headerBlocks = options.headerBlocks;
    this.#receiveWindow = options.receiveWindow;
    this.#floods = options.floods;
  }

  onFrame(bytes: Buffer, at: number, end: number): void {
    const type = bytes[at + 3] as number;
    const flags = bytes[at + 4] as number;
    const id =
      (((bytes[at + 5] as number) & 0x7f) << 24) |
      ((bytes[at + 6] as number) << 16) |
      ((bytes[at + 7] as number) << 8) |
      (bytes[at + 8] as number);
    const start = at + FRAME_HEADER_BYTES;
    const blockOf = this.#headerBlocks.streamId;
    if (blockOf !== 0 && (type !== FrameType.continuation || id !== blockOf)) {
      throw protocolError('expected a CONTINUATION frame');
    }
    if (!this.#settings.received && type !== FrameType.settings) {
      throw protocolError('expected a SETTINGS frame');
    }
    switch (type) {
      case FrameType.data:
        this.#onData(bytes, flags, id, start, end);
        return;
      case FrameType.headers:
        this.#headerBlocks.onHeaders(bytes, flags, id, start, end);
        return;
      case FrameType.windowUpdate:
        this.#onWindowUpdate(bytes, id, start, end);
        return;
      case FrameType.rstStream:
        this.#onReset(bytes, id, start, end);
        return;
      case FrameType.settings:
        if (this.#settings.onFrame(bytes, flags, id, start, end)) this.#role.onPeerSettings();
        else this.#role.onSettingsAck?.();
        return;
      case FrameType.ping:
        this.#onPing(bytes, flags, id, start, end);
        return;
      case FrameType.goAway:
        this.#onGoAway(bytes, id, start, end);
        return;
      case FrameType.continuation:
        this.#headerBlocks.onContinuation(bytes, flags, id, start, end);
        return;
      case FrameType.priority:
        this.#onPriority(bytes, id, start, end);
        return;
      case FrameType.pushPromise:
        throw protocolError('PUSH_PROMISE');
      default:
        // Unknown types are ignored (RFC 9113 §4.1), but rate-limited.
        this.#floods.countControl();
    }
  }

  #onData(bytes: Buffer, flags: number, id: number, start: number, end: number): void {
    if (id === 0) throw protocolError('DATA on stream 0');
    const size = end - start;
    // Padding counts in flow control (RFC 9113 §6.1).
    this.#receiveWindow.take(size);
    let from = start;
    let to = end;
    if ((flags & Flag.padded) !== 0) {
      if (size === 0) throw frameSizeError('padded DATA');
      to -= bytes[start] as number;
      from++;
      if (to < from) throw protocolError('padding longer than the frame');
    }
    const streams = this.#streams;
    const stream = streams.find(id);
    if (stream === undefined) {
      if (this.#role.isIdle(id)) throw protocolError('DATA on an idle stream');
      if (size === 0) this.#floods.countControl();
      if (!streams.closed.wasReset(id)) streams.fail(id, ErrorCode.streamClosed, 'stream is closed');
    } else if (stream.remoteClosed) {
      streams.fail(id, ErrorCode.streamClosed, 'DATA after END_STREAM');
    } else {
      const endStream = (flags & Flag.endStream) !== 0;
      stream.receiveWindow -= size;
      if (stream.receiveWindow < 0) {
        streams.fail(id, ErrorCode.flowControlError, 'stream window exceeded');
      } else {
        if (from === to && !endStream) this.#floods.countControl();
        if (size !== to - from) stream.consumed(size - (to - from));
        this.#onContent(stream, bytes, from, to, endStream);
      }
    }
    this.#receiveWindow.credit();
  }

  #onContent(stream: Http2Stream, bytes: Buffer, from: number, to: number, endStream: boolean): void {
    if (stream.expectedBytes >= 0) {
      stream.expectedBytes -= to - from;
      if (stream.expectedBytes < 0 || (endStream && stream.expectedBytes > 0)) {
        this.#streams.fail(stream.id, ErrorCode.protocolError, 'content-length does not match');
        return;
      }
    }
    if (endStream) stream.closeRemote();
    stream.onData(bytes, from, to, endStream);
  }

  #onWindowUpdate(bytes: Buffer, id: number, start: number, end: number): void {
    if (end - start !== 4) throw frameSizeError('WINDOW_UPDATE');
    const bytesMore = bytes.readUInt32BE(start) & MAX_WINDOW_BYTES;
    const sender = this.#sender;
    if (id === 0) {
      if (bytesMore === 0) throw protocolError('window update of 0');
      sender.windowBytes += bytesMore;
      if (sender.windowBytes > MAX_WINDOW_BYTES) {
        throw new ConnectionError(ErrorCode.flowControlError, 'connection window overflow');
      }
      sender.pumpWaiting();
      return;
    }
    const stream = this.#streams.find(id);
    if (stream === undefined) {
      if (this.#role.isIdle(id)) throw protocolError('WINDOW_UPDATE on an idle stream');
      return;
    }
    if (bytesMore === 0) {
      this.#streams.fail(id, ErrorCode.protocolError, 'window update of 0');
      return;
    }
    stream.sendWindow += bytesMore;
    if (stream.sendWindow > MAX_WINDOW_BYTES) {
      this.#streams.fail(id, ErrorCode.flowControlError, 'stream window overflow');
      return;
    }
    sender.streamWindowOpened(stream);
  }

  #onReset(bytes: Buffer, id: number, start: number, end: number): void {
    if (id === 0) throw protocolError('RST_STREAM on stream 0');
    if (end - start !== 4) throw frameSizeError('RST_STREAM');
    this.#floods.countReset('streams reset');
    const stream = this.#streams.find(id);
    if (stream === undefined) {
      if (this.#role.isIdle(id)) throw protocolError('RST_STREAM on an idle stream');
      return;
    }
    const code = bytes.readUInt32BE(start);
    this.#streams.resetByPeer(stream, code, `stream reset by peer: ${errorCodeName(code)}`);
  }

  #onPing(bytes: Buffer, flags: number, id: number, start: number, end: number): void {
    if (id !== 0) throw protocolError('PING on a stream');
    if (end - start !== 8) throw frameSizeError('PING');
    const payload = bytes.subarray(start, end);
    if ((flags & Flag.ack) !== 0) {
      this.#floods.countControl();
      this.#role.onPingAck(payload);
    } else {
      this.#role.onPing(payload);
    }
  }

  #onGoAway(bytes: Buffer, id: number, start: number, end: number): void {
    if (id !== 0) throw protocolError('GOAWAY on a stream');
    if (end - start < 8) throw frameSizeError('GOAWAY');
    const last = bytes.readUInt32BE(start) & MAX_STREAM_ID;
    this.#role.onGoAway(last, bytes.readUInt32BE(start + 4), bytes.toString('utf8', start + 8, end));
  }

  /** Priorities are deprecated (RFC 9113 §5.3): checked for form, otherwise ignored. */
  #onPriority(bytes: Buffer, id: number, start: number, end: number): void {
    this.#floods.countControl();
    if (id === 0) throw protocolError('PRIORITY on stream 0');
    if (end - start !== 5) {
      if (this.#role.isIdle(id)) throw frameSizeError('PRIORITY');
      this.#streams.fail(id, ErrorCode.frameSizeError, 'PRIORITY');
    } else if ((bytes.readUInt32BE(start) & MAX_STREAM_ID) === id) {
      throw protocolError('stream depends on itself');
    }
  }
}
