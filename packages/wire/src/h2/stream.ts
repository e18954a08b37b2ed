// One HTTP/2 stream (RFC 9113 §5): flow-control state and output queue. gRPC calls and HTTP exchanges are subclasses, so that
// each needs only one object, and each frame only one virtual call.

import { type FrameOutput, writeWindowUpdate } from './control-frames.ts';

/** What a stream needs of its connection. */
export interface StreamConnection {
  readonly limits: { readonly streamWindowBytes: number };
  readonly sender: FrameOutput & { readonly initialWindowBytes: number };
  readonly streams: { remove(stream: Http2Stream): void };
}

export abstract class Http2Stream {
  readonly connection: StreamConnection;
  /** 0 until the stream is opened (only the client role makes streams before that). */
  id: number;
  /** END_STREAM sent, or RST_STREAM in either direction. */
  localClosed = false;
  /** END_STREAM received, or RST_STREAM in either direction. */
  remoteClosed = false;
  /** Bytes the peer lets us send; negative after it shrank its initial window (RFC 9113 §6.9.2). */
  sendWindow: number;
  /** Bytes the peer may still send. */
  receiveWindow: number;
  /** Bytes that were consumed but not yet credited with a WINDOW_UPDATE. */
  #uncredited = 0;
  /** The body bytes still expected according to `content-length`; -1 without that header. */
  expectedBytes = -1;
  /** The memory charged for the request headers until the stream closes. */
  headBytes = 0;
  /** Output waiting for window or socket. */
  queue: Uint8Array[] | undefined = undefined;
  queueOffset = 0;
  queuedBytes = 0;
  /** Free bytes after the last part of the queue, in the same allocation. */
  queueSpareBytes = 0;
  /** Each gRPC message starts a new DATA frame, and is split only at 16 KiB or by flow control, as in grpc-go. */
  framesEachMessage = false;
  /** With `framesEachMessage`, the unsent bytes of a partly sent message. */
  partialMessageBytes = 0;
  /** Called once, when the queue has been written or dropped. */
  onQueueReleased: (() => void) | undefined = undefined;
  /** `finishOutput` is to be called once the queue is empty. */
  finishPending = false;
  /** A writer hit backpressure and is waiting for `onWritable`. */
  drainWanted = false;

  constructor(connection: StreamConnection, id: number) {
    this.connection = connection;
    this.id = id;
    this.sendWindow = connection.sender.initialWindowBytes;
    this.receiveWindow = connection.limits.streamWindowBytes;
  }

  /** Whether the writer honours backpressure, which keeps the queue short even with a slow peer. */
  get paced(): boolean {
    return false;
  }

  /** Receives a DATA payload. Call `consumed` to credit its bytes to the window. */
  abstract onData(bytes: Buffer, start: number, end: number, endStream: boolean): void;
  /**
   * The stream was reset, or its connection closed, in which case `code` is undefined. The stream is already closed.
   */
  abstract onReset(code: number | undefined, reason: string): void;
  /** Called when the queue has drained enough for a waiting writer to continue. */
  abstract onWritable(): void;
  /** Called when the queue is empty, to write the frame that ends the stream. */
  abstract finishOutput(): void;

  /** The queue was written or dropped. */
  queueReleased(): void {
    const { onQueueReleased } = this;
    this.onQueueReleased = undefined;
    onQueueReleased?.();
  }

  /** END_STREAM was sent. */
  closeLocal(): void {
    this.localClosed = true;
    if (this.remoteClosed) this.connection.streams.remove(this);
  }

  /** END_STREAM was received. */
  closeRemote(): void {
    this.remoteClosed = true;
    if (this.localClosed) this.connection.streams.remove(this);
  }

  /** Credits consumed bytes to the receive window. A WINDOW_UPDATE is sent once they reach half of it. */
  consumed(bytes: number): void {
    if (this.remoteClosed) return;
    this.#uncredited += bytes;
    if (this.#uncredited * 2 >= this.connection.limits.streamWindowBytes) {
      this.receiveWindow += this.#uncredited;
      writeWindowUpdate(this.connection.sender, this.id, this.#uncredited);
      this.#uncredited = 0;
    }
  }
}
