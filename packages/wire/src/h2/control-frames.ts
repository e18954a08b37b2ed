// Writes control frames (RFC 9113 §6.4 to §6.9). `Sender` writes HEADERS and DATA.

import { Flag, FRAME_HEADER_BYTES, FrameType } from './frame.ts';
import type { Output } from './output.ts';

/** Longest debug text we put into GOAWAY. */
const DEBUG_TEXT_CHARS = 200;

/** The part of `Sender` that these functions use. */
export interface FrameOutput {
  readonly out: Output;
  scheduleFlush(): void;
}

export function writeReset(sender: FrameOutput, id: number, code: number): void {
  const { out } = sender;
  out.reserve(FRAME_HEADER_BYTES + 4);
  out.frameHeader(4, FrameType.rstStream, 0, id);
  out.uint32(code);
  sender.scheduleFlush();
}

export function writeWindowUpdate(sender: FrameOutput, id: number, bytes: number): void {
  const { out } = sender;
  out.reserve(FRAME_HEADER_BYTES + 4);
  out.frameHeader(4, FrameType.windowUpdate, 0, id);
  out.uint32(bytes);
  sender.scheduleFlush();
}

export function writePing(sender: FrameOutput, payload: Uint8Array): void {
  pingFrame(sender, payload, 0);
}

export function writePingAck(sender: FrameOutput, payload: Uint8Array): void {
  pingFrame(sender, payload, Flag.ack);
}

function pingFrame(sender: FrameOutput, payload: Uint8Array, flags: number): void {
  const { out } = sender;
  out.reserve(FRAME_HEADER_BYTES + 8);
  out.frameHeader(8, FrameType.ping, flags, 0);
  out.copy(payload, 0, 8);
  sender.scheduleFlush();
}

export function writeGoAway(sender: FrameOutput, lastStreamId: number, code: number, message: string): void {
  const debug = Buffer.from(message.slice(0, DEBUG_TEXT_CHARS), 'utf8');
  const { out } = sender;
  out.reserve(FRAME_HEADER_BYTES + 8 + debug.length);
  out.frameHeader(8 + debug.length, FrameType.goAway, 0, 0);
  out.uint32(lastStreamId);
  out.uint32(code);
  out.copy(debug, 0, debug.length);
  sender.scheduleFlush();
}

export function writeSettings(sender: FrameOutput, settings: readonly (readonly [number, number])[]): void {
  const { out } = sender;
  out.reserve(FRAME_HEADER_BYTES + settings.length * 6);
  out.frameHeader(settings.length * 6, FrameType.settings, 0, 0);
  for (const [id, value] of settings) {
    out.buffer[out.length++] = id >>> 8;
    out.buffer[out.length++] = id;
    out.uint32(value);
  }
  sender.scheduleFlush();
}

export function writeSettingsAck(sender: FrameOutput): void {
  const { out } = sender;
  out.reserve(FRAME_HEADER_BYTES);
  out.frameHeader(0, FrameType.settings, Flag.ack, 0);
  sender.scheduleFlush();
}

/** The debug data of the GOAWAY with which a server of grpc-go or Quorate begins to drain a connection. */
export const GRACEFUL_STOP = 'graceful_stop';
