// An inbound stream: this member dials, and reads the peer's messages from the response. It redials when the stream
// ends.
import { Backoff, type Clock, hex64, isError, type Timer } from '@quorate/base';
import { DecodeError } from '@quorate/proto';
import type { Message } from '@quorate/raft';
import type { Logger } from '../../contracts/logger.ts';
import { REMOVED_TEXT } from '../../state/membership/removed.ts';
import type { PeerHttpClient } from '../http/client.ts';
import { type Identity, requestHeaders } from '../http/headers.ts';
import { STREAM_PATHS, type StreamKind } from '../http/paths.ts';
import { HISTORY_MISMATCH, rejectionIn } from '../http/refusal.ts';
import type { UrlPicker } from '../http/url-picker.ts';
import { DIAL_TIMEOUT_MS, REDIAL_MAX_MS, REDIAL_MIN_MS } from '../limits.ts';
import type { PeerStatus } from '../peer-status.ts';
import { FrameBuffer } from './frame-buffer.ts';
import { PlainReader } from './message-codec.ts';
import { AppendReader } from './msgapp-codec.ts';
import type { StreamCall } from './stream-call.ts';

/** How much of an error response is kept. */
const MAX_ERROR_BODY_CHARS = 1024;

export interface StreamReaderOptions {
  readonly kind: StreamKind;
  readonly identity: Identity;
  readonly peerId: bigint;
  readonly client: PeerHttpClient;
  readonly picker: UrlPicker;
  readonly status: PeerStatus;
  readonly clock: Clock;
  readonly logger: Logger;
  /** The read timeout. */
  readonly timeoutMs: number;
  readonly deliver: (message: Message) => void;
  /** The peer was connected, and now refuses connections. */
  readonly gone: () => void;
  /** The peer reports that the local member was removed from the cluster. */
  readonly removed: () => void;
}

export class StreamReader {
  readonly #options: StreamReaderOptions;
  readonly #fields: Readonly<Record<string, string>>;
  #call: StreamCall | undefined;
  #retry: Timer | undefined;
  readonly #backoff = new Backoff(REDIAL_MIN_MS, REDIAL_MAX_MS);
  #established = false;
  /** An established stream ended, and none has been established since. */
  #wasDisconnected = false;
  #lastReadMs = 0;
  #stopped = false;
  bytesReceived = 0;
  /** Established streams that failed. */
  failures = 0;

  constructor(options: StreamReaderOptions) {
    this.#options = options;
    this.#fields = {
      'stream-reader-type': options.kind === 'msgapp' ? 'stream MsgApp v2' : 'stream Message',
      'local-member-id': hex64(options.identity.id),
      'remote-peer-id': hex64(options.peerId),
    };
  }

  start(): void {
    this.#dial();
  }

  stop(): void {
    this.#stopped = true;
    this.#retry?.cancel();
    this.#call?.destroy();
  }

  /** Redials without waiting for the backoff, because the peer has just connected. */
  hurry(): void {
    if (this.#retry === undefined || this.#stopped) return;
    this.#retry.cancel();
    this.#retry = undefined;
    this.#backoff.reset();
    this.#dial();
  }

  /** Closes the stream if its read timeout has expired. */
  sweep(nowMs: number): void {
    const isExpired = (): boolean => this.#established && nowMs - this.#lastReadMs >= this.#options.timeoutMs;
    if (!isExpired()) return;
    // Check again in the next turn. After a pause of the process, timers run before the sockets are read.
    this.#options.clock.defer(() => {
      if (isExpired()) this.#call?.destroy(new Error('read timeout'));
    });
  }

  #dial(): void {
    const { client, picker, identity, peerId, kind, status } = this.#options;
    const url = picker.pick();
    let refused: { readonly statusCode: number; text: string } | undefined;
    let frames: FrameBuffer | undefined;
    const call = client.stream(
      {
        url,
        path: `${STREAM_PATHS[kind]}/${hex64(identity.id)}`,
        headers: { ...requestHeaders(identity), 'X-Raft-To': hex64(peerId) },
        timeoutMs: DIAL_TIMEOUT_MS,
      },
      {
        answered: (statusCode, headers) => {
          if (statusCode !== 200) refused = { statusCode, text: '' };
          else if (rejectionIn(headers, identity) !== undefined) call.destroy(new Error(HISTORY_MISMATCH));
          else {
            status.noteHeaders(headers);
            frames = this.#establish();
          }
        },
        received: (bytes) => {
          if (frames !== undefined) this.#read(call, frames, bytes);
          else if (refused !== undefined && refused.text.length < MAX_ERROR_BODY_CHARS)
            refused.text += bytes.toString();
        },
        ended: () => {
          if (refused === undefined) this.#failed(url, new Error('connection closed'));
          else this.#refused(url, refused.statusCode, refused.text.trim());
        },
        failed: (error) => this.#failed(url, error),
      },
    );
    this.#call = call;
  }

  #establish(): FrameBuffer {
    const { kind, identity, peerId, deliver, status, clock, logger } = this.#options;
    status.activate();
    this.#established = true;
    this.#wasDisconnected = false;
    this.#backoff.reset();
    this.#lastReadMs = clock.nowMs();
    logger.info('established TCP streaming connection with remote peer', this.#fields);
    return new FrameBuffer(
      kind === 'msgapp' ? new AppendReader(identity.id, peerId, deliver) : new PlainReader(deliver),
    );
  }

  #read(call: StreamCall, frames: FrameBuffer, bytes: Buffer): void {
    if (this.#stopped) return;
    this.#lastReadMs = this.#options.clock.nowMs();
    this.bytesReceived += bytes.length;
    try {
      frames.push(bytes);
    } catch (error) {
      // After a malformed frame, the rest of the stream cannot be trusted. Any other error is a local bug.
      if (!(error instanceof DecodeError || (isError(error) && error.name === 'RangeError'))) throw error;
      call.destroy(error);
    }
  }

  #refused(url: string, statusCode: number, text: string): void {
    const { removed, identity, peerId, logger } = this.#options;
    if (this.#stopped) return;
    if (statusCode === 410) {
      this.#failed(url, new Error(REMOVED_TEXT));
      removed();
      return;
    }
    const reason =
      statusCode === 404
        ? `peer ${hex64(peerId)} failed to find local node ${hex64(identity.id)}`
        : statusCode === 412
          ? text
          : `unhandled http status ${statusCode}`;
    if (statusCode === 412) {
      logger.warn('request sent was ignored by remote peer', { ...this.#fields, error: text });
    }
    this.#failed(url, new Error(reason));
  }

  #failed(url: string, error: Error): void {
    const { picker, status, logger, clock, kind } = this.#options;
    this.#call?.destroy();
    this.#call = undefined;
    if (this.#stopped) return;
    status.streamFailures++;
    if (this.#established) {
      this.#established = false;
      this.failures++;
      status.streamEndedMs = clock.nowMs();
      logger.warn('lost TCP streaming connection with remote peer', {
        ...this.#fields,
        error: error.message,
      });
      // The next dial shows whether the peer's process has exited.
      this.#wasDisconnected = true;
    } else {
      if (this.#wasDisconnected && (error as NodeJS.ErrnoException).code === 'ECONNREFUSED') {
        this.#wasDisconnected = false;
        this.#options.gone();
      }
      picker.failed(url);
      status.deactivate(`dial ${kind}`, error.message);
    }
    this.#retry = clock.setTimer(this.#backoff.nextMs(), () => {
      this.#retry = undefined;
      if (!this.#stopped) this.#dial();
    });
  }
}
