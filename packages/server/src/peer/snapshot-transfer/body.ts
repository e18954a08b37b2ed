// The body of a snapshot transfer: the length-prefixed MsgSnap, then the key-value store as a bbolt file or as pages.
import { createWriteStream } from 'node:fs';
import { emptyBytes } from '@quorate/base';
import { syncFileAsync } from '@quorate/host';
import { RaftMessage, Writer } from '@quorate/proto';
import type { Message } from '@quorate/raft';
import { MAX_SNAPSHOT_MESSAGE_BYTES } from '../limits.ts';
import { LENGTH_BYTES, readLength, writeDelimited } from '../raft/message-codec.ts';

/** An incoming request or response body. */
export interface SnapshotBody {
  on(event: 'data', listener: (chunk: Buffer) => void): unknown;
  on(event: 'end' | 'aborted', listener: () => void): unknown;
  on(event: 'error', listener: (error: Error) => void): unknown;
  pause(): unknown;
  resume(): unknown;
}

/** The media type of a body whose store is a bbolt file. */
export const BBOLT_FORM = 'application/octet-stream';
/** Pages of LMDB's file (storage/pages), then their CRC-32, big-endian. The version is the newest store format that may be sent. */
export const PAGES_FORM = 'application/vnd.quorate.pages.v3';

/** Consumes the store as it arrives. */
export interface StoreSink<T> {
  /** @returns false if the caller must wait for `drained` */
  write(chunk: Buffer): boolean;
  /** Called at the end of the body. Rejects if the store is invalid or could not be persisted. */
  finish(message: Message): Promise<T>;
  /** Aborts the transfer. No event follows. */
  abandon(): void;
}

export interface SinkEvents {
  drained(): void;
  failed(error: Error): void;
}

export interface ReceivedSnapshot<T> {
  readonly message: Message;
  /** The size of the store. */
  readonly bytes: number;
  readonly stored: T;
}

/** The part of the body before the store. */
export function encodeSnapshotHead(message: Message): Uint8Array {
  const head = new Writer();
  writeDelimited(head, () => RaftMessage.encodeTo(message, head));
  return head.view();
}

/** A source of bytes that is read sequentially. */
export interface Readable {
  /** The next bytes, at most `maxBytes`; an empty array at the end. Valid until the next call. */
  read(maxBytes: number): Promise<Uint8Array>;
}

/** An outgoing body. The message can be as large as the store, so it is also sent in chunks. */
export function snapshotBody(message: Message, store: Readable): Readable {
  let head = encodeSnapshotHead(message);
  return {
    read: (maxBytes) => {
      if (head.length === 0) return store.read(maxBytes);
      const piece = head.subarray(0, maxBytes);
      // Release the buffer with its last chunk.
      head = piece.length < head.length ? head.subarray(maxBytes) : emptyBytes;
      return Promise.resolve(piece);
    },
  };
}

/** An incoming transfer, which can be aborted. */
export class Arrival {
  readonly #controller = new AbortController();
  /** The body is complete, and its sink is finishing. */
  isWhole = false;

  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  giveUp(reason: string): void {
    this.#controller.abort(new Error(reason));
  }
}

/** Decodes the message and streams the rest of the body to the sink, with backpressure. */
export function receiveSnapshot<T>(
  body: SnapshotBody,
  openSink: (events: SinkEvents) => StoreSink<T>,
  arrival = new Arrival(),
): Promise<ReceivedSnapshot<T>> {
  return new Promise((resolve, reject) => {
    /** The chunks of the length and the message. They are concatenated once `neededBytes` have arrived. */
    let head: Buffer[] | undefined = [];
    let headBytes = 0;
    let neededBytes = LENGTH_BYTES;
    let message: Message | undefined;
    let bytes = 0;
    let settled = false;
    const fail = (error: Error): void => {
      if (settled) return;
      settled = true;
      sink.abandon();
      reject(error);
    };
    const sink = openSink({ drained: () => body.resume(), failed: fail });
    const write = (chunk: Buffer): void => {
      bytes += chunk.length;
      if (!sink.write(chunk)) body.pause();
    };
    const { signal } = arrival;
    signal.addEventListener('abort', () => fail(signal.reason as Error), { once: true });
    body.on('data', (chunk) => {
      if (settled) return;
      if (head === undefined) {
        write(chunk);
        return;
      }
      head.push(chunk);
      headBytes += chunk.length;
      if (headBytes < neededBytes) return;
      try {
        const buffered = Buffer.concat(head, headBytes);
        neededBytes = LENGTH_BYTES + readLength(buffered, 0, MAX_SNAPSHOT_MESSAGE_BYTES);
        if (headBytes < neededBytes) {
          head = [buffered];
          return;
        }
        message = RaftMessage.decode(buffered, LENGTH_BYTES, neededBytes);
        const rest = buffered.subarray(neededBytes);
        head = undefined;
        if (rest.length > 0) write(rest);
      } catch (error) {
        fail(error as Error);
      }
    });
    body.on('error', fail);
    body.on('aborted', () => fail(new Error('the connection was closed')));
    body.on('end', () => {
      if (settled) return;
      const received = message;
      if (received === undefined) return fail(new Error('the message was truncated'));
      arrival.isWhole = true;
      sink.finish(received).then((stored) => {
        if (settled) return;
        settled = true;
        resolve({ message: received, bytes, stored });
      }, fail);
    });
  });
}

/** A snapshot whose store has been written to a file, with the duration of the fsync. */
export type StoredSnapshot = ReceivedSnapshot<{ readonly syncMs: number }>;

/** Streams the store into a file, with backpressure, and fsyncs it. */
export function storeSnapshot(body: SnapshotBody, path: string, arrival?: Arrival): Promise<StoredSnapshot> {
  return receiveSnapshot(body, (events) => fileSink(path, events), arrival);
}

function fileSink(path: string, events: SinkEvents): StoreSink<{ readonly syncMs: number }> {
  const file = createWriteStream(path, { mode: 0o600 });
  file.on('drain', events.drained);
  file.on('error', events.failed);
  return {
    write: (chunk) => file.write(chunk),
    finish: async () => {
      await new Promise<void>((resolve) => file.end(resolve));
      const startedMs = performance.now();
      await syncFileAsync(path);
      return { syncMs: performance.now() - startedMs };
    },
    abandon: () => file.destroy(),
  };
}
