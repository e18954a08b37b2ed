// An outbound stream: the peer dials, and this member writes messages into the response. The messages of one turn share
// one write. Under backpressure they wait, not yet encoded, in a bounded queue.
import type { Clock } from '@quorate/base';
import { Writer } from '@quorate/proto';
import type { Message } from '@quorate/raft';
import type { HttpResponse } from '@quorate/wire';
import type { StreamKind } from '../http/paths.ts';
import {
  LINK_HEARTBEAT_MS,
  STREAM_BATCH_BYTES,
  STREAM_PIECE_BYTES,
  STREAM_QUEUE_BYTES,
  STREAM_QUEUE_MESSAGES,
} from '../limits.ts';
import { type MessageEncoder, PlainEncoder } from './message-codec.ts';
import { MessageQueue } from './message-queue.ts';
import { AppendEncoder } from './msgapp-codec.ts';

export interface StreamWriterHooks {
  attached(kind: StreamKind): void;
  /** The connection closed. `dropped` is true if messages were lost with it. */
  lost(kind: StreamKind, reason: string, dropped: boolean): void;
}

/** A connection that a peer opened to receive messages. */
export interface Outgoing {
  readonly response: HttpResponse;
  /** A count that changes whenever the peer takes more bytes. */
  progress?(): number;
  /** Closes the connection. */
  destroy(): void;
}

export class StreamWriter {
  readonly kind: StreamKind;
  readonly #clock: Clock;
  readonly #hooks: StreamWriterHooks;
  readonly #timeoutMs: number;
  readonly #queue = new MessageQueue(STREAM_QUEUE_MESSAGES, STREAM_QUEUE_BYTES);
  /** Encoded messages, of which `#written` bytes have been written. */
  readonly #out = new Writer();
  #written = 0;
  #connection: Outgoing | undefined;
  #encoder: MessageEncoder = new PlainEncoder();
  #flushDue = false;
  /** When backpressure began or the peer last took bytes under it, or −1 if there is none. */
  #blockedSinceMs = -1;
  #progress: number | undefined;
  #lastWriteMs = 0;
  bytesSent = 0;
  readonly #flushBound = (): void => this.#flush();

  /** @param timeoutMs the write timeout */
  constructor(kind: StreamKind, clock: Clock, timeoutMs: number, hooks: StreamWriterHooks) {
    this.kind = kind;
    this.#clock = clock;
    this.#timeoutMs = timeoutMs;
    this.#hooks = hooks;
  }

  get working(): boolean {
    return this.#connection !== undefined;
  }

  /** Attaches a connection. The previous one is closed, because the peer has abandoned it. */
  attach(connection: Outgoing): void {
    this.#disconnect();
    this.#connection = connection;
    this.#encoder = this.kind === 'msgapp' ? new AppendEncoder() : new PlainEncoder();
    this.#blockedSinceMs = -1;
    this.#lastWriteMs = this.#clock.nowMs();
    const { response } = connection;
    response.on('close', () => {
      if (this.#connection === connection) this.#fail('connection closed');
    });
    response.on('drain', () => {
      if (this.#connection !== connection) return;
      this.#blockedSinceMs = -1;
      this.#flush();
    });
    this.#hooks.attached(this.kind);
  }

  /** Queues a message for the next flush. Returns false if there is no connection or the queue is full. */
  send(message: Message): boolean {
    return this.#connection !== undefined && this.#queue.push(message);
  }

  /** Writes what is queued at the end of the turn. */
  flushSoon(): void {
    if (this.#flushDue || this.#queue.length === 0 || this.#blockedSinceMs >= 0) return;
    this.#flushDue = true;
    process.nextTick(this.#flushBound);
  }

  /** Writes the queued messages immediately, because a WAL fsync may follow and block the event loop. */
  flushNow(): void {
    if (this.#queue.length === 0) return;
    this.#flush();
    this.#connection?.response.flush?.();
  }

  /** Sends a link heartbeat on an idle stream, and enforces the write timeout. */
  sweep(nowMs: number): void {
    if (this.#connection === undefined) return;
    if (this.#blockedSinceMs >= 0) {
      const progress = this.#connection.progress?.();
      if (progress !== this.#progress) this.#blockedSinceMs = nowMs;
      this.#progress = progress;
      if (nowMs - this.#blockedSinceMs >= this.#timeoutMs) this.#fail('write timeout');
      return;
    }
    if (nowMs - this.#lastWriteMs < LINK_HEARTBEAT_MS) return;
    this.#encoder.encodeHeartbeat(this.#out);
    this.#write();
  }

  stop(): void {
    this.#disconnect();
  }

  #flush(): void {
    this.#flushDue = false;
    while (this.#connection !== undefined && this.#blockedSinceMs < 0) {
      // The remainder of a large message is written first.
      while (this.#written === 0 && this.#queue.length > 0 && this.#out.position < STREAM_BATCH_BYTES) {
        this.#encoder.encode(this.#queue.shift() as Message, this.#out);
      }
      if (this.#out.position === 0) return;
      this.#write();
    }
  }

  #write(): void {
    const connection = this.#connection as Outgoing;
    const end = Math.min(this.#written + STREAM_PIECE_BYTES, this.#out.position);
    const view = this.#out.buffer.subarray(this.#written, end);
    const bytes = connection.response.copiesWrites === true ? view : Buffer.from(view);
    if (end < this.#out.position) this.#written = end;
    else this.#resetOutput();
    this.bytesSent += bytes.length;
    this.#lastWriteMs = this.#clock.nowMs();
    if (!connection.response.write(bytes)) this.#blockedSinceMs = this.#lastWriteMs;
  }

  #resetOutput(): void {
    this.#out.reset();
    this.#written = 0;
  }

  #fail(reason: string): void {
    const dropped = this.#disconnect();
    this.#hooks.lost(this.kind, reason, dropped);
  }

  /** @returns whether messages were lost */
  #disconnect(): boolean {
    const connection = this.#connection;
    if (connection === undefined) return false;
    this.#connection = undefined;
    const dropped = this.#queue.length > 0 || this.#out.position > 0;
    this.#queue.clear();
    this.#resetOutput();
    connection.destroy();
    return dropped;
  }
}
