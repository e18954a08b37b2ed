// Exposes a point-in-time view of the store as a file that is read in pieces. An LMDB read transaction cannot be passed between
// threads, so pinning takes two steps: this thread commits and holds one, then the worker finds the latest state. Another commit can happen
// in between, so a caller that needs an exact position must check the one that `pin` returns.
import { createHash } from 'node:crypto';
import { assert } from '@quorate/base';
import { TaskThread, workerUrl } from '@quorate/host';
import {
  type Backend,
  type BackendSnapshot,
  type EtcdBucket,
  type ExtraBucket,
  type ExtraMeta,
  isAuthRecordBucket,
  keyedByName,
  LmdbBackend,
  pieceBytes,
  readPosition,
  type StoreDamageError,
  type StorePosition,
  withExtra,
  writeEtcdSnapshot,
} from '@quorate/storage';
import { PIECES_AHEAD, VIEW_PORTION_BYTES, WORKER_LIMITS } from './limits.ts';
import type { FilePiece, FileTasks } from './snapshot-file-worker.ts';

type FileCall = TaskThread<FileTasks>['call'];

/** A file being read. */
export interface StoreFile {
  readonly sizeBytes: number;
  /** The next bytes, at most `maxBytes`; an empty array at the end. One call at a time. Pages are valid until the next call. */
  read(maxBytes: number): Promise<Uint8Array>;
  /** SHA-256 of a bbolt file, once all of it has been read. Not meaningful for pages. */
  digest(): Promise<Uint8Array>;
  /** Idempotent, and safe to call during a read. */
  close(): void;
}

interface Salvage {
  readonly position: StorePosition;
  readonly losses: string[];
}

/** Serializes a store to a file. Call `pin` one or more times, then `plan` once. */
export interface StoreSource {
  /** Commits pending writes, then pins that state or a slightly later one. @returns the pinned position */
  pin(): Promise<StorePosition>;
  /** Alternative to `pin`, which also works once the backend has failed. The file leaves out the damaged revisions, which are its `losses`. */
  salvage(): Promise<Salvage>;
  /** Lays out a bbolt file. `extraMeta` adds records to its `meta` bucket, replacing any with the same key. */
  plan(extraMeta: ExtraMeta, extraBuckets?: readonly ExtraBucket[]): Promise<StoreFile>;
  /** Alternative to `plan`: the pages of the store, followed by their CRC-32. Undefined for a backend without pages. */
  readonly planPages: (() => Promise<StoreFile>) | undefined;
  close(): void;
}

/** Creates a source for any backend. LMDB is read on a worker thread, and an in-memory backend on the calling thread. */
export function storeSource(backend: Backend): StoreSource {
  return backend instanceof LmdbBackend ? new ThreadSource(backend) : new ViewSource(backend);
}

class ThreadSource implements StoreSource {
  readonly #backend: LmdbBackend;
  readonly #thread = new TaskThread<FileTasks>(
    'snapshot',
    workerUrl('snapshot-file-worker', import.meta.url),
    WORKER_LIMITS,
  );
  /** Keeps the store's file open, and its pages from being reused, while the worker reads them. */
  #hold: BackendSnapshot | undefined;
  #ended: Promise<void> | undefined;
  /** The error with which the backend ended this snapshot. Later reads fail with it. */
  #reason: Error | undefined;

  constructor(backend: LmdbBackend) {
    this.#backend = backend;
    backend.readerThreads.add(this.#end);
  }

  async salvage(): Promise<Salvage> {
    // The log has whatever the store cannot commit.
    const position = await this.pin(async () => {
      if (!this.#backend.isOutOfSpace) await this.#backend.forceCommit().catch(() => {});
    });
    return { position, losses: await this.#call('omitDamage', []) };
  }

  async pin(commit?: () => Promise<void>): Promise<StorePosition> {
    if (this.#hold === undefined) {
      const hold = await this.#backend.snapshot(commit);
      if (this.#ended !== undefined) {
        hold.close();
        throw this.#reason ?? new Error('the snapshot is closed');
      }
      this.#hold = hold;
    } else if (this.#ended === undefined) {
      await this.#backend.forceCommit();
    }
    return this.#call('pin', [this.#backend.openFile]);
  }

  async plan(extraMeta: ExtraMeta, extraBuckets: readonly ExtraBucket[] = []): Promise<StoreFile> {
    const sizeBytes = await this.#call('plan', [extraMeta, extraBuckets]);
    return new ThreadFile(this.#call, sizeBytes, () => this.close());
  }

  readonly planPages = async (): Promise<StoreFile> => {
    const sizeBytes = await this.#call('planPages', []);
    return new ThreadFile(this.#call, sizeBytes, () => this.close(), true);
  };

  close(): void {
    void this.#end();
  }

  readonly #call: FileCall = (task, parameters, transfer) => {
    if (this.#ended !== undefined) return Promise.reject(this.#reason ?? new Error('the snapshot is closed'));
    return this.#thread.call(task, parameters, transfer).catch((error: Partial<StoreDamageError>) => {
      throw error.detail === undefined ? error : this.#backend.reportDamage(error.detail);
    });
  };

  readonly #end = (reason?: Error): Promise<void> => {
    this.#reason ??= reason;
    this.#ended ??= this.#thread
      .call('close', [])
      .catch(() => {}) // A failed thread has no open files.
      .then(() => this.#thread.close())
      .then(() => this.#hold?.close())
      .catch(() => {})
      .finally(() => this.#backend.readerThreads.delete(this.#end));
    return this.#ended;
  };
}

/** Prefetches a few pieces, so that serialization overlaps with sending. */
class ThreadFile implements StoreFile {
  readonly sizeBytes: number;
  readonly close: () => void;
  readonly #call: FileCall;
  readonly #ahead: Promise<FilePiece>[] = [];
  /** Whether consumed buffers return to the worker for reuse. Allocating hundreds of large ones burdens the garbage collector. */
  readonly #returnsMemory: boolean;
  #piece: Uint8Array<ArrayBufferLike> = new Uint8Array(0);
  #digest: Uint8Array | undefined;

  constructor(call: FileCall, sizeBytes: number, close: () => void, returnsMemory = false) {
    this.#call = call;
    this.sizeBytes = sizeBytes;
    this.close = close;
    this.#returnsMemory = returnsMemory;
    for (let pieces = 0; pieces < PIECES_AHEAD; pieces++) this.#askNext();
  }

  async read(maxBytes: number): Promise<Uint8Array> {
    assert(maxBytes > 0, 'something is asked for');
    if (this.#piece.length === 0) await this.#next();
    const part = this.#piece.subarray(0, maxBytes);
    this.#piece = this.#piece.subarray(part.length);
    return part;
  }

  async digest(): Promise<Uint8Array> {
    assert(this.#piece.length === 0, 'the file has been read to its end');
    await this.#next();
    assert(this.#digest !== undefined, 'the file has been read to its end');
    return this.#digest;
  }

  async #next(): Promise<void> {
    if (this.#digest !== undefined) return;
    const piece = await (this.#ahead.shift() as Promise<FilePiece>);
    if ('digest' in piece) {
      this.#digest = piece.digest;
    } else {
      const { buffer } = this.#piece;
      this.#piece = piece.bytes;
      this.#askNext(
        this.#returnsMemory && buffer.byteLength === pieceBytes ? (buffer as ArrayBuffer) : undefined,
      );
    }
  }

  #askNext(memory?: ArrayBuffer): void {
    const answer = this.#call('next', [memory], memory === undefined ? [] : [memory]);
    answer.catch(() => {}); // The read that reaches this piece, if any, reports the error.
    this.#ahead.push(answer);
  }
}

/** Serializes an in-memory backend on the calling thread, because it is small and a worker cannot access it. */
class ViewSource implements StoreSource {
  readonly planPages = undefined;
  readonly #backend: Backend;
  #view: BackendSnapshot | undefined;

  constructor(backend: Backend) {
    this.#backend = backend;
  }

  async salvage(): Promise<Salvage> {
    return { position: await this.pin(), losses: [] };
  }

  async pin(): Promise<StorePosition> {
    this.#view?.close();
    this.#view = await this.#backend.snapshot();
    const meta = [...entriesOf(this.#view, 'meta')];
    return readPosition((key) => meta.find(([other]) => Buffer.compare(key, other) === 0)?.[1]);
  }

  plan(extraMeta: ExtraMeta, extraBuckets: readonly ExtraBucket[] = []): Promise<StoreFile> {
    const view = this.#view;
    assert(view !== undefined, 'the plan comes after the pin');
    const plan = writeEtcdSnapshot(
      (bucket) => {
        if (isAuthRecordBucket(bucket)) return keyedByName(bucket, entriesOf(view, bucket));
        return bucket === 'meta' ? withExtra(entriesOf(view, bucket), extraMeta) : entriesOf(view, bucket);
      },
      ...extraBuckets,
    );
    const chunks = plan.databaseChunks();
    const digest = createHash('sha256');
    let chunk: Uint8Array = new Uint8Array(0);
    return Promise.resolve({
      sizeBytes: plan.databaseBytes,
      digest: () => Promise.resolve(digest.digest()),
      read: (maxBytes: number) => {
        if (chunk.length === 0) {
          chunk = chunks.next().value ?? chunk;
          digest.update(chunk);
        }
        const part = chunk.subarray(0, maxBytes);
        chunk = chunk.subarray(part.length);
        return Promise.resolve(part);
      },
      close: () => this.close(),
    });
  }

  close(): void {
    this.#view?.close();
    this.#view = undefined;
  }
}

function* entriesOf(view: BackendSnapshot, bucket: EtcdBucket): Generator<readonly [Uint8Array, Uint8Array]> {
  let last: Uint8Array | undefined;
  for (;;) {
    const entries = view.read(bucket, last, VIEW_PORTION_BYTES);
    for (const { key, value } of entries) yield [key, value];
    last = entries[entries.length - 1]?.key;
    if (last === undefined) return;
  }
}
