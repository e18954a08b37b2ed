// Sends our SETTINGS, tracks their acknowledgement, and applies the peer's (RFC 9113 §6.5).

import type { HpackDecoder } from '../hpack/decoder.ts';
import type { HpackEncoder } from '../hpack/encoder.ts';
import type { WireLimits } from '../limits.ts';
import { writeSettings, writeSettingsAck } from './control-frames.ts';
import type { FloodGuard } from './flood-guard.ts';
import {
  ConnectionError,
  ErrorCode,
  Flag,
  frameSizeError,
  MAX_MAX_FRAME_BYTES,
  MAX_WINDOW_BYTES,
  MIN_MAX_FRAME_BYTES,
  protocolError,
  Setting,
} from './frame.ts';
import type { Sender } from './sender.ts';
import type { Streams } from './streams.ts';

/** A window size change updates every open stream. The flood guard counts this many streams as one control frame. */
const STREAMS_A_CONTROL = 64;
/**
 * The first changes are exempt. grpc-go grows the window by a third or more whenever its bandwidth estimate rises, up
 * to about twenty times in quick succession, regardless of the number of streams.
 */
const FREE_WINDOW_CHANGES = 32;

export interface SettingsOptions {
  readonly sender: Sender;
  readonly streams: Streams;
  readonly encoder: HpackEncoder;
  readonly decoder: HpackDecoder;
  readonly limits: WireLimits;
  readonly floods: FloodGuard;
}

export class Settings {
  /** The peer's first SETTINGS arrived. */
  received = false;
  /** Streams the peer lets us open. */
  maxConcurrentStreams = Number.POSITIVE_INFINITY;
  readonly #options: SettingsOptions;
  #unacknowledged = 0;
  #windowChanges = 0;

  constructor(options: SettingsOptions) {
    this.#options = options;
  }

  /** Sends our SETTINGS, which must be the first frame. */
  announce(settings: readonly (readonly [number, number])[]): void {
    writeSettings(this.#options.sender, settings);
    this.#unacknowledged++;
  }

  /** Returns true if the peer's settings were applied, and false for an acknowledgement. */
  onFrame(bytes: Buffer, flags: number, id: number, start: number, end: number): boolean {
    if (id !== 0) throw protocolError('SETTINGS on a stream');
    this.#options.floods.countControl();
    if ((flags & Flag.ack) !== 0) {
      this.#acknowledged(end - start);
      return false;
    }
    if ((end - start) % 6 !== 0) throw frameSizeError('SETTINGS');
    const { sender, streams } = this.#options;
    const windowBefore = sender.initialWindowBytes;
    for (let at = start; at < end; at += 6) {
      this.#apply(bytes.readUInt16BE(at), bytes.readUInt32BE(at + 2));
    }
    // Update the streams only once, because a frame may repeat the window size thousands of times.
    const change = sender.initialWindowBytes - windowBefore;
    if (change !== 0) this.#changeWindows(change);
    writeSettingsAck(sender);
    this.received = true;
    // Use the larger windows only after the acknowledgement, because the peer does not expect that earlier.
    if (change > 0) for (const stream of streams.values()) sender.streamWindowOpened(stream);
    return true;
  }

  #acknowledged(payloadBytes: number): void {
    if (payloadBytes !== 0) throw frameSizeError('SETTINGS acknowledgement');
    if (!this.received) throw protocolError('expected a SETTINGS frame');
    if (this.#unacknowledged === 0) return;
    this.#unacknowledged--;
    this.#options.decoder.setAllowedBytes(this.#options.limits.headerTableBytes);
  }

  #apply(setting: number, value: number): void {
    switch (setting) {
      case Setting.headerTableSize:
        this.#options.encoder.setPeerLimit(value);
        return;
      case Setting.enablePush:
        if (value > 1) throw protocolError('ENABLE_PUSH must be 0 or 1');
        return;
      case Setting.maxConcurrentStreams:
        this.maxConcurrentStreams = value;
        return;
      case Setting.initialWindowSize:
        if (value > MAX_WINDOW_BYTES) {
          throw new ConnectionError(ErrorCode.flowControlError, 'INITIAL_WINDOW_SIZE');
        }
        this.#options.sender.initialWindowBytes = value;
        return;
      case Setting.maxFrameSize:
        if (value < MIN_MAX_FRAME_BYTES || value > MAX_MAX_FRAME_BYTES) throw protocolError('MAX_FRAME_SIZE');
        this.#options.sender.maxFrameBytes = value;
        return;
      default:
        return;
    }
  }

  /** RFC 9113 §6.9.2: the change applies to all open streams, and may make windows negative. */
  #changeWindows(change: number): void {
    const { streams, floods } = this.#options;
    if (++this.#windowChanges > FREE_WINDOW_CHANGES) {
      floods.countControl('window size changes', Math.floor(streams.size / STREAMS_A_CONTROL));
    }
    for (const stream of streams.values()) {
      stream.sendWindow += change;
      if (stream.sendWindow > MAX_WINDOW_BYTES) {
        throw new ConnectionError(ErrorCode.flowControlError, 'stream window overflow');
      }
    }
  }
}
