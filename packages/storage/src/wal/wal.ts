// The write-ahead log: a member's persistent Raft state, in etcd's file format.
//
// `save` only encodes. A sync writes the records and makes them durable, and only data covered by a completed sync
// may be acknowledged. Any failed operation poisons the log, and all later ones are rejected: after a failed fsync it
// is unknown whether the data is on disk, and a second fsync would falsely report success.

import {
  assert,
  type Clock,
  type Disk,
  type DiskCallback,
  DiskError,
  type DiskFile,
  type DiskLock,
  type DiskSteps,
  type DiskWrite,
  joinPath,
  parentPath,
  renameDurablySteps,
  runBlockingSteps,
  runDiskSteps,
  truncateStep,
} from '@quorate/base';
import { namedPath, renameDurably } from '@quorate/host';
import type { Entry, HardState } from '@quorate/proto';
import { BEGINNING, createLog } from './create.ts';
import { WalError } from './errors.ts';
import { MIN_SEGMENTS_KEPT, PREPARE_AT_FRACTION, SEGMENT_BYTES, SLOW_SYNC_MS } from './limits.ts';
import { listSegments, parseSegmentName, type SegmentName, segmentFileName, segmentsFrom } from './names.ts';
import { assertAppendable, assertPurgeable, assertRestartable } from './preconditions.ts';
import {
  NO_HARD_STATE,
  openTail,
  readContents,
  readValidSnapshots,
  repairTornTail,
  segmentPath,
  verifyLog,
  type WalReadOptions,
} from './read.ts';
import { RecordWriter } from './record-writer.ts';
import { removePrepared, SegmentAllocator } from './segment-allocator.ts';
import type { WalContents, WalOptions, WalPosition, WalSnapshotRecord, WalWarn } from './types.ts';

const noWarn: WalWarn = () => {};

/** Called when a sync is over; the error is a WalError. */
export type WalCallback = (error: WalError | undefined) => void;

/** The write position, which is known after `create` or `readAll`. */
interface Tail {
  readonly file: DiskFile;
  readonly segment: SegmentName;
  offset: number;
  /** The file still has its temporary name. */
  isUnnamed?: boolean;
  /** Where the last write of this process began. */
  writtenAt?: number;
}

/** A starting member and the offline tools use blocking I/O. A serving member does not. */
type IoMode = 'blocking' | 'background';

export class Wal {
  /** How long the last sync took, in milliseconds. */
  lastSyncMs = 0;
  /** Bytes written since the log was opened. */
  bytesWritten = 0;
  readonly directory: string;
  readonly #disk: Disk;
  readonly #clock: Clock;
  readonly #segmentBytes: number;
  readonly #unsafeNoSync: boolean;
  readonly #keepsErased: boolean;
  readonly #warn: WalWarn;
  readonly #onSync: ((durationMs: number) => void) | undefined;
  readonly #onWrite: ((bytes: number, durationMs: number) => void) | undefined;
  readonly #lock: DiskLock;
  readonly #from: WalPosition;
  readonly #allocator: SegmentAllocator;
  readonly #prepareAt: number;
  #writer = new RecordWriter(0);
  #tail: Tail | undefined;
  #metadata: Uint8Array = new Uint8Array(0);
  /** Last one saved; repeated at the head of each segment. */
  #hardState: HardState = NO_HARD_STATE;
  #lastIndex = 0;
  #hasUnsyncedEntries = false;
  /** Segments before this sequence number may be purged. */
  #releasedBefore = 0;
  /** The highest snapshot index given to `releaseTo`. */
  #releasedIndex = 0;
  #failure: WalError | undefined;
  #syncing = false;
  /** Another thread is changing the segments, so the directory must stay locked even after `close`. */
  #isWriting = false;
  #onUnlocked: (() => void) | undefined;
  #purging = false;
  #closed = false;

  private constructor(disk: Disk, directory: string, from: WalPosition, options: WalOptions, lock: DiskLock) {
    this.#disk = disk;
    this.directory = directory;
    this.#from = from;
    this.#clock = options.clock;
    this.#segmentBytes = options.segmentBytes ?? SEGMENT_BYTES;
    this.#unsafeNoSync = options.unsafeNoSync ?? false;
    this.#keepsErased = options.keepsErased ?? false;
    this.#warn = options.warn ?? noWarn;
    this.#onSync = options.onSync;
    this.#onWrite = options.onWrite;
    this.#lock = lock;
    this.#allocator = new SegmentAllocator(disk, directory, this.#segmentBytes, this.#warn);
    this.#prepareAt = Math.floor(this.#segmentBytes * PREPARE_AT_FRACTION);
  }

  /** Whether a directory holds a log. */
  static exists(disk: Disk, directory: string): boolean {
    return listSegments(disk, directory).length > 0;
  }

  /**
   * Creates a log and opens it for appending. It appears whole or not at all.
   * @throws WalError EXISTS if there is one, DISK
   */
  static create(disk: Disk, directory: string, metadata: Uint8Array, options: WalOptions): Wal {
    return guardDisk('cannot create the log', () => {
      const { file, segment, writer, lock } = createLog(disk, directory, metadata, options);
      const wal = new Wal(disk, directory, BEGINNING, options, lock);
      wal.#tail = { file, segment, offset: writer.length };
      wal.#metadata = Uint8Array.from(metadata);
      wal.bytesWritten = writer.length;
      writer.clear();
      wal.#writer = writer;
      return wal;
    });
  }

  /**
   * Opens a log for reading after `from` (a snapshot's position, or zeros); `readAll` must be called before anything is saved.
   * Locks the directory for this process. @throws WalError NOT_FOUND, CORRUPT, DISK (also: it is in use)
   */
  static open(disk: Disk, directory: string, from: WalPosition, options: WalOptions): Wal {
    return guardDisk('cannot open the log', () => {
      segmentsFrom(disk, directory, from.index);
      const lock = disk.lockDirectory(directory);
      return new Wal(disk, directory, { index: from.index, term: from.term }, options, lock);
    });
  }

  /**
   * Calls `open` and `readAll`, and repeats them after `repair` if the tail is torn. A member does this at startup.
   * @throws WalError
   */
  static openAndRead(
    disk: Disk,
    directory: string,
    from: WalPosition,
    options: WalOptions,
  ): { wal: Wal; contents: WalContents } {
    const wal = Wal.open(disk, directory, from, options);
    try {
      try {
        return { wal, contents: wal.readAll() };
      } catch (error) {
        if (!(error instanceof WalError) || error.code !== 'TORN_TAIL') throw error;
        guardDisk('cannot repair the log', () => repairTornTail(disk, directory, options.warn ?? noWarn));
        return { wal, contents: wal.readAll() };
      }
    } catch (error) {
      wal.close();
      throw error;
    }
  }

  /** Reads a log that another process may be writing to, changing nothing. @throws WalError */
  static read(disk: Disk, directory: string, from: WalPosition, options?: WalReadOptions): WalContents {
    return guardDisk('cannot read the log', () => {
      const segments = segmentsFrom(disk, directory, from.index);
      return readContents(disk, directory, segments, from, options).contents;
    });
  }

  /**
   * Truncates a torn record at the end of the last segment, and keeps a `.broken` copy. Returns false if there is none.
   * The log must not be open. @throws WalError if it is otherwise corrupt
   */
  static repair(disk: Disk, directory: string, options: Pick<WalOptions, 'warn'> = {}): boolean {
    return guardDisk('cannot repair the log', () => {
      const lock = disk.lockDirectory(directory);
      try {
        return repairTornTail(disk, directory, options.warn ?? noWarn);
      } finally {
        lock.release();
      }
    });
  }

  /** Reads through a log from a snapshot on, checking it. @throws WalError */
  static verify(disk: Disk, directory: string, from: WalPosition): void {
    guardDisk('cannot verify the log', () => verifyLog(disk, directory, from));
  }

  /** Snapshots recorded at or before the committed index, oldest first. @throws WalError */
  static validSnapshotEntries(disk: Disk, directory: string): WalSnapshotRecord[] {
    return guardDisk('cannot read the log', () => readValidSnapshots(disk, directory));
  }

  /** The error that poisoned the log, if any. */
  get failure(): WalError | undefined {
    return this.#failure;
  }

  /** Index of the last entry or snapshot in the log. */
  get lastIndex(): number {
    return this.#lastIndex;
  }

  /** The last segment, and the offset of a record near its end. Undefined while a new segment has no name yet. */
  get end(): { readonly path: string; readonly offset: number } | undefined {
    const tail = this.#tail;
    if (tail === undefined || tail.isUnnamed === true) return undefined;
    return { path: segmentPath(this.directory, tail.segment), offset: tail.writtenAt ?? 0 };
  }

  /** Whether a saved entry awaits its sync. Never true with `unsafeNoSync`. */
  get hasUnsyncedEntries(): boolean {
    return this.#hasUnsyncedEntries;
  }

  /** The number of cuts that found no prepared segment and had to create one. */
  get missedPreparations(): number {
    return this.#allocator.missed;
  }

  /**
   * Reads all that follows the position given to `open` and makes the log ready for appending.
   * @throws WalError TORN_TAIL (see `repair`), CORRUPT, METADATA_CONFLICT, SNAPSHOT_NOT_FOUND, SNAPSHOT_MISMATCH,
   * SLICE_OUT_OF_RANGE, DISK
   */
  readAll(): WalContents {
    assert(this.#tail === undefined && !this.#closed, 'readAll is called once, on a log just opened');
    return guardDisk('cannot read the log', () => {
      removePrepared(this.#disk, this.directory);
      const segments = segmentsFrom(this.#disk, this.directory, this.#from.index);
      const { contents, end } = readContents(this.#disk, this.directory, segments, this.#from);
      const segment = segments[segments.length - 1] as SegmentName;
      const file = openTail(
        this.#disk,
        segmentPath(this.directory, segment),
        end.offset,
        this.#keepsErased ? this.#warn : undefined,
      );
      try {
        // Likewise, the previous process may have been killed before it synced the directory entries.
        this.#disk.syncDirectory(this.directory);
        this.#disk.syncDirectory(parentPath(namedPath(this.directory)));
      } catch (error) {
        file.close();
        throw error;
      }
      this.#writer = new RecordWriter(end.crc);
      this.#tail = { file, segment, offset: end.offset };
      this.#metadata = contents.metadata;
      this.#hardState = contents.hardState;
      this.#lastIndex = end.lastIndex;
      return contents;
    });
  }

  /**
   * Encodes the entries, then any hard state, for the next sync or flush. Entries must be consecutive, and the
   * first may overwrite earlier ones. Must not be called during a `syncAsync`.
   * @throws WalError POISONED
   */
  save(hardState: HardState | undefined, entries: readonly Entry[]): void {
    const tail = this.#writable();
    assertAppendable(entries, this.#lastIndex);
    this.#hasUnsyncedEntries ||= entries.length > 0 && !this.#unsafeNoSync;
    const writer = this.#writer;
    const lengthBefore = writer.length;
    for (let at = 0; at < entries.length; at++) {
      const entry = entries[at] as Entry;
      writer.entry(entry);
      this.#lastIndex = entry.index;
    }
    if (hardState !== undefined && !isEmpty(hardState)) {
      writer.hardState(hardState);
      this.#hardState = hardState;
    }
    this.#allocator.noteSave(writer.length - lengthBefore);
    if (tail.offset + writer.length >= this.#prepareAt) this.#allocator.prepare();
  }

  /**
   * Records that a snapshot was taken, without syncing. The snapshot itself must be durable before.
   * @throws WalError
   */
  appendSnapshot(snapshot: WalSnapshotRecord): void {
    this.#writable();
    this.#writer.snapshot(snapshot);
    if (snapshot.index > this.#lastIndex) this.#lastIndex = snapshot.index;
  }

  /** `appendSnapshot` and `sync`. @throws WalError */
  saveSnapshot(snapshot: WalSnapshotRecord): void {
    this.appendSnapshot(snapshot);
    this.sync();
  }

  /**
   * Continues in a new segment that holds a snapshot record and every entry after it, so that a start from that snapshot
   * replays no earlier segment. The segment appears whole or not at all. @throws WalError
   */
  restartAt(snapshot: WalSnapshotRecord, hardState: HardState, entries: readonly Entry[]): void {
    const tail = this.#writable();
    assertRestartable(snapshot.index, entries, Math.max(hardState.commit, this.#hardState.commit));
    try {
      runBlockingSteps(
        this.#cut(tail, 'blocking', (file) => {
          const next = this.#startSegment(file, snapshot.index);
          this.#writer.snapshot(snapshot);
          for (const entry of entries) this.#writer.entry(entry);
          this.#writer.hardState(hardState);
          return next;
        }),
      );
    } catch (error) {
      throw this.#poison(error);
    }
    this.#hardState = hardState;
    this.#lastIndex = snapshot.index + entries.length;
  }

  /** Makes everything saved durable synchronously, and cuts the segment if it is full. @throws WalError */
  sync(): void {
    const tail = this.#writable();
    try {
      if (this.#isFull(tail)) runBlockingSteps(this.#cut(tail, 'blocking'));
      else this.#writeAndSync(tail);
    } catch (error) {
      throw this.#poison(error);
    }
  }

  /**
   * Makes everything saved before durable, off the event loop. Nothing may be saved until `done` has run, which it
   * does exactly once, in a later turn. @throws WalError POISONED
   */
  syncAsync(done: WalCallback): void {
    const tail = this.#writable();
    const ended: DiskCallback = (error) => this.#asyncSyncEnded(error, done);
    this.#syncing = true;
    if (!this.#isFull(tail)) {
      this.#handOver(tail, 'sync', ended);
      return;
    }
    let isLater = false;
    runDiskSteps(this.#cut(tail, 'background'), (error) => {
      if (isLater) ended(error);
      else this.#clock.defer(() => ended(error));
    });
    isLater = true;
  }

  /** `syncAsync` without the sync: other processes can read what was saved, but a power failure may lose it. @throws WalError POISONED */
  flushAsync(done: WalCallback): void {
    const tail = this.#writable();
    this.#syncing = true;
    this.#handOver(tail, 'flush', (error) => this.#asyncSyncEnded(error, done));
  }

  /**
   * Releases the segments that hold only entries up to `index`, which a snapshot covers. As in etcd, the newest of them
   * is kept.
   */
  releaseTo(index: number): void {
    this.#releasedIndex = Math.max(this.#releasedIndex, index);
    const segments = listSegments(this.#disk, this.directory);
    let keep = segments.findIndex((segment) => segment.firstIndex >= index) - 1;
    if (keep === -2) keep = segments.length - 1;
    const first = segments[keep];
    if (keep > 0 && first !== undefined)
      this.#releasedBefore = Math.max(this.#releasedBefore, first.sequence);
  }

  /**
   * Removes released segments off the event loop, oldest first, while there are more than `maxSegments` (`--max-wals`;
   * 0 keeps all). Each removal is made durable before the next, so that a power loss cannot leave a gap between
   * segments.
   * @returns the names being removed; none while an earlier purge is running
   */
  purge(maxSegments: number): string[] {
    if (maxSegments <= 0 || this.#purging) return [];
    const segments = listSegments(this.#disk, this.directory);
    const excess = segments.length - Math.max(maxSegments, MIN_SEGMENTS_KEPT);
    const gone = segments
      .slice(0, Math.max(excess, 0))
      .filter((segment) => segment.sequence < this.#releasedBefore)
      .map((segment) => segment.name);
    assertPurgeable(segments, gone, this.#releasedIndex);
    this.#purge(gone, 0);
    return gone;
  }

  /** Syncs saved data unless the log is poisoned, and unlocks the directory. @throws WalError if that sync fails */
  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    try {
      const tail = this.#tail;
      if (tail !== undefined && this.#failure === undefined && !this.#syncing) this.#writeAndSync(tail);
    } catch (error) {
      throw this.#poison(error);
    } finally {
      this.#allocator.close();
      // A sync under way still needs the descriptor, and closes it when it is over.
      if (!this.#syncing) this.#tail?.file.close();
      if (!this.#isWriting) this.#lock.release();
    }
  }

  /** After `close`, resolves when a write that was in flight has ended and the log can be opened again. For one caller. */
  async unlocked(): Promise<void> {
    if (!this.#isWriting) return;
    await new Promise<void>((resolve) => {
      this.#onUnlocked = resolve;
    });
  }

  #purge(names: readonly string[], at: number): void {
    const name = names[at];
    this.#purging = name !== undefined;
    if (name === undefined || this.#closed) return;
    const path = joinPath(this.directory, name);
    const failed = (error: DiskError): void => {
      this.#purging = false;
      this.#warn('could not purge a WAL segment', { path, error: error.message });
    };
    this.#disk.removeAsync(path, (removeError) => {
      if (removeError !== undefined) return failed(removeError);
      this.#disk.syncDirectoryAsync(this.directory, (syncError) => {
        if (syncError !== undefined) return failed(syncError);
        this.#purge(names, at + 1);
      });
    });
  }

  #writable(): Tail {
    if (this.#failure !== undefined) {
      throw new WalError('POISONED', `refused after an earlier failure: ${this.#failure.message}`, {
        cause: this.#failure,
      });
    }
    assert(!this.#closed, 'the log is closed');
    assert(!this.#syncing, 'nothing may be saved or synced while a sync is under way');
    assert(this.#tail !== undefined, 'readAll comes before writing');
    return this.#tail;
  }

  #poison(cause: unknown): WalError {
    if (this.#failure !== undefined) return this.#failure;
    if (!(cause instanceof DiskError)) throw cause;
    this.#failure = new WalError('DISK', `write failed; rejecting further writes: ${cause.message}`, {
      file: cause.path,
      cause,
    });
    return this.#failure;
  }

  #write(tail: Tail): void {
    const writer = this.#writer;
    const length = writer.length;
    if (length === 0) return;
    const began = this.#onWrite === undefined ? 0 : this.#clock.nowMs();
    try {
      tail.file.write(writer.buffer, 0, length, tail.offset);
    } catch (error) {
      throw this.#poison(error);
    }
    this.#written(tail, this.#onWrite === undefined ? 0 : this.#clock.nowMs() - began);
  }

  #written(tail: Tail, durationMs: number): void {
    const { length } = this.#writer;
    if (length > 0) tail.writtenAt = tail.offset;
    tail.offset += length;
    this.bytesWritten += length;
    if (length > 0) this.#onWrite?.(length, durationMs);
    this.#writer.clear();
  }

  #isFull(tail: Tail): boolean {
    return tail.offset + this.#writer.length >= this.#segmentBytes;
  }

  #writeAndSync(tail: Tail): void {
    this.#write(tail);
    if (this.#unsafeNoSync) return;
    const began = this.#clock.nowMs();
    tail.file.dataSync();
    this.#synced(this.#clock.nowMs() - began);
  }

  /** Passes the encoded records to another thread to write. `done` runs in a later turn. */
  #handOver(tail: Tail, mode: 'sync' | 'flush', done: DiskCallback): void {
    const { file, offset } = tail;
    const { buffer, length } = this.#writer;
    const write: DiskWrite = {
      bytes: buffer.subarray(0, length),
      position: offset,
      sync: mode === 'sync' && !this.#unsafeNoSync,
    };
    const began = this.#clock.nowMs();
    const ended: DiskCallback = (error) => {
      if (error !== undefined) return done(error);
      assert(tail.offset === offset && this.#writer.length === length, 'nothing is saved during a write');
      // The disk's own figure leaves out the wait for the event loop.
      const { writeMs = 0, syncMs = this.#clock.nowMs() - began - writeMs } = write;
      this.#written(tail, writeMs);
      if (write.sync) this.#synced(syncMs);
      done(undefined);
    };
    this.#isWriting = true;
    const isDone = file.writeWithin(write, 0, ended);
    if (isDone) this.#clock.defer(() => ended(undefined));
  }

  *#syncSteps(tail: Tail, mode: IoMode): DiskSteps {
    if (mode === 'blocking') return this.#writeAndSync(tail);
    yield (done) => this.#handOver(tail, 'sync', done);
  }

  #asyncSyncEnded(error: DiskError | undefined, done: WalCallback): void {
    if (this.#closed) {
      this.#tail?.file.close();
      if (this.#isWriting) this.#lock.release();
      this.#onUnlocked?.();
    }
    this.#syncing = false;
    this.#isWriting = false;
    done(error === undefined ? undefined : this.#poison(error));
  }

  #synced(durationMs: number): void {
    assert(this.#writer.length === 0, 'a sync covers everything that was saved');
    this.#hasUnsyncedEntries = false;
    this.lastSyncMs = Math.max(0, durationMs);
    this.#onSync?.(this.lastSyncMs);
    if (this.lastSyncMs > SLOW_SYNC_MS) {
      this.#warn('slow fdatasync', {
        took: `${this.lastSyncMs}ms`,
        'expected-duration': `${SLOW_SYNC_MS}ms`,
      });
    }
  }

  /**
   * Closes a full segment and continues in the next. The new segment's header is written only once the old segment is
   * durable, and it is renamed only once the header is durable, so a crash at any point leaves no gap.
   */
  *#cut(full: Tail, mode: IoMode, start = (file: DiskFile) => this.#startSegment(file)): DiskSteps {
    const blocks = mode === 'blocking';
    this.#isWriting = !blocks;
    const sizeBytes = full.offset + this.#writer.length;
    if (blocks) full.file.truncate(sizeBytes);
    else yield* truncateStep(full.file, sizeBytes, 'urgent');
    yield* this.#syncSteps(full, mode);
    if (this.#closed)
      throw new DiskError('ECANCELED', 'cut', this.directory, { detail: 'the log was closed' });
    const next = start(blocks ? this.#allocator.take() : yield* this.#allocator.takeSteps());
    this.#tail = next;
    full.file.close();
    yield* this.#syncSteps(next, mode);
    this.#lock.addSegment(next.file.path);
    const path = segmentPath(this.directory, next.segment);
    if (blocks) renameDurably(this.#disk, next.file.path, path);
    else yield* renameDurablySteps(this.#disk, next.file.path, path, 'urgent');
    next.isUnnamed = false;
  }

  /** Encodes the head of the next segment, whose file still has its temporary name. */
  #startSegment(file: DiskFile, firstIndex = this.#lastIndex + 1): Tail {
    assert(
      this.#writer.length === 0 && !this.#hasUnsyncedEntries,
      'a segment is durable before the next begins',
    );
    const sequence = (this.#tail as Tail).segment.sequence + 1;
    const segment = parseSegmentName(segmentFileName(sequence, firstIndex)) as SegmentName;
    const writer = this.#writer;
    writer.crcRecord();
    writer.metadata(this.#metadata);
    if (!isEmpty(this.#hardState)) writer.hardState(this.#hardState);
    return { file, segment, offset: 0, isUnnamed: true };
  }
}

function isEmpty(state: HardState): boolean {
  return state.term === 0 && state.vote === 0n && state.commit === 0;
}

/** Turns a failed disk operation into a WalError. */
function guardDisk<T>(what: string, action: () => T): T {
  try {
    return action();
  } catch (error) {
    if (error instanceof DiskError) {
      throw new WalError('DISK', `${what}: ${error.message}`, { file: error.path, cause: error });
    }
    throw error;
  }
}
