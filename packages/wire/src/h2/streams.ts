// The open streams of a connection. Each closes normally, or is reset by either side (RFC 9113 §5.1).

import { ClosedStreams } from './closed-streams.ts';
import { writeReset } from './control-frames.ts';
import type { FloodGuard } from './flood-guard.ts';
import type { ReceiveWindow } from './receive-window.ts';
import type { Sender } from './sender.ts';
import type { Http2Stream } from './stream.ts';

export interface StreamsOwner {
  /** A stream has closed. The stream object may not have been notified yet. */
  onStreamEnded(): void;
}

export class Streams {
  readonly closed = new ClosedStreams();
  readonly #open = new Map<number, Http2Stream>();
  readonly #sender: Sender;
  readonly #receiveWindow: ReceiveWindow;
  readonly #floods: FloodGuard;
  readonly #owner: StreamsOwner;
  // Caches the last lookup, because consecutive frames usually belong to the same stream.
  #recent: Http2Stream | undefined;

  constructor(sender: Sender, receiveWindow: ReceiveWindow, floods: FloodGuard, owner: StreamsOwner) {
    this.#sender = sender;
    this.#receiveWindow = receiveWindow;
    this.#floods = floods;
    this.#owner = owner;
  }

  get size(): number {
    return this.#open.size;
  }

  has(id: number): boolean {
    return this.#open.has(id);
  }

  values(): IterableIterator<Http2Stream> {
    return this.#open.values();
  }

  add(stream: Http2Stream): void {
    this.#open.set(stream.id, stream);
    this.#recent = stream;
    if (stream.headBytes > 0) this.#receiveWindow.hold(stream.headBytes);
  }

  find(id: number): Http2Stream | undefined {
    const recent = this.#recent;
    if (recent !== undefined && recent.id === id) return recent;
    const stream = this.#open.get(id);
    if (stream !== undefined) this.#recent = stream;
    return stream;
  }

  /** Both sides are done with the stream. */
  remove(stream: Http2Stream): void {
    if (this.#open.delete(stream.id)) this.#ended(stream, false);
  }

  /** The peer reset the stream. */
  resetByPeer(stream: Http2Stream, code: number, reason: string): void {
    stream.localClosed = true;
    stream.remoteClosed = true;
    this.remove(stream);
    stream.onReset(code, reason);
  }

  /** Sends RST_STREAM, without calling the stream's `onReset`. */
  reset(stream: Http2Stream, code: number): void {
    if (stream.localClosed && stream.remoteClosed) return;
    stream.localClosed = true;
    stream.remoteClosed = true;
    writeReset(this.#sender, stream.id, code);
    this.#open.delete(stream.id);
    this.#ended(stream, true);
  }

  /** Resets a stream after a stream error (RFC 9113 §5.4.2). @throws ConnectionError if the peer causes too many */
  fail(id: number, code: number, reason: string): void {
    this.#floods.countReset('stream errors');
    const stream = this.#open.get(id);
    if (stream === undefined) {
      writeReset(this.#sender, id, code);
      this.closed.add(id, true);
      return;
    }
    this.reset(stream, code);
    stream.onReset(code, reason);
  }

  /** Closes all streams with the connection. The caller must notify the returned streams. */
  detachAll(): readonly Http2Stream[] {
    const open = [...this.#open.values()];
    this.#open.clear();
    this.#recent = undefined;
    for (const stream of open) {
      stream.localClosed = true;
      stream.remoteClosed = true;
      this.#letGo(stream);
    }
    return open;
  }

  #ended(stream: Http2Stream, reset: boolean): void {
    if (this.#recent === stream) this.#recent = undefined;
    this.#letGo(stream);
    this.closed.add(stream.id, reset);
    this.#owner.onStreamEnded();
  }

  #letGo(stream: Http2Stream): void {
    this.#sender.forget(stream);
    if (stream.headBytes > 0) this.#receiveWindow.release(stream.headBytes);
  }
}
