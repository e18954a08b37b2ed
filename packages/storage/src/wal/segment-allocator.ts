// Prepares the next segment ahead of time, off the event loop: a file of zeros, synced, that waits under a
// temporary name (`0.tmp`, `1.tmp` in turn, as etcd's) until the WAL switches to it (a "cut"). Node cannot fallocate; zeros really
// reserve the space, and later appends then change no metadata of the file.
import {
  type Disk,
  type DiskError,
  type DiskFile,
  type DiskSteps,
  joinPath,
  openStep,
  runDiskSteps,
  truncateStep,
} from '@quorate/base';
import {
  INITIAL_ZERO_BYTES,
  LARGE_SAVE_BYTES,
  SAVE_AVERAGE_WEIGHT,
  ZERO_CHUNK_BYTES,
  ZERO_SYNC_BYTES,
} from './limits.ts';
import { checkRoom } from './read.ts';
import type { WalWarn } from './types.ts';

let sharedZeros: Buffer | undefined;
/** A chunk of zeros that nobody writes to. */
export function zeros(): Buffer {
  sharedZeros ??= Buffer.alloc(ZERO_CHUNK_BYTES);
  return sharedZeros;
}

const TEMPORARY_NAMES = ['0.tmp', '1.tmp'] as const;

/**
 * Removes the segments that a previous process preallocated, because a full disk may need the space. @throws DiskError
 */
export function removePrepared(disk: Disk, directory: string): void {
  for (const name of TEMPORARY_NAMES) disk.removeTree(joinPath(directory, name));
}

/** Reserves space for the head of a new segment, and sets the file's length. */
export function reserveHead(file: DiskFile, segmentBytes: number): void {
  file.truncate(segmentBytes);
  const wanted = Math.min(INITIAL_ZERO_BYTES, segmentBytes);
  for (let at = 0; at < wanted; at += ZERO_CHUNK_BYTES) {
    file.write(zeros(), 0, Math.min(ZERO_CHUNK_BYTES, wanted - at), at);
  }
}

export class SegmentAllocator {
  /** The number of cuts that found no prepared segment and had to create one. */
  missed = 0;
  readonly #disk: Disk;
  readonly #directory: string;
  readonly #segmentBytes: number;
  readonly #warn: WalWarn;
  #count = 0;
  /** The path of the file that is being created, filled or removed. */
  #filling: string | undefined;
  #ready: DiskFile | undefined;
  /** Preallocation failed, so the next cut creates its own segment. Retrying would keep the disk full. */
  #gaveUp = false;
  #closed = false;
  #averageSaveBytes = 0;

  constructor(disk: Disk, directory: string, segmentBytes: number, warn: WalWarn) {
    this.#disk = disk;
    this.#directory = directory;
    this.#segmentBytes = segmentBytes;
    this.#warn = warn;
  }

  noteSave(bytes: number): void {
    this.#averageSaveBytes += (bytes - this.#averageSaveBytes) * SAVE_AVERAGE_WEIGHT;
  }

  /**
   * Starts preparing a segment, unless one is ready or being prepared. A failure is not fatal: the cut then creates the segment.
   */
  prepare(): void {
    if (this.#averageSaveBytes >= LARGE_SAVE_BYTES) return;
    if (this.#closed || this.#gaveUp || this.#filling !== undefined || this.#ready !== undefined) return;
    this.#filling = this.#freePath();
    runDiskSteps(this.#prepareSteps(this.#filling), (error) => {
      this.#filling = undefined;
      if (error === undefined || this.#closed) return;
      this.#gaveUp = true;
      this.#warn('failed to preallocate the next WAL segment', { error: error.message });
    });
  }

  /** Returns the prepared segment, or creates one now. The caller then owns it. @throws DiskError */
  take(): DiskFile {
    const ready = this.#takeReady();
    if (ready !== undefined) return ready;
    const file = this.#disk.open(this.#freePath(), 'replace');
    reserveHead(file, this.#segmentBytes);
    return file;
  }

  /** `take` off the event loop. A segment that was not prepared is sparse, because requests are waiting for it. */
  *takeSteps(): DiskSteps<DiskFile> {
    const ready = this.#takeReady();
    if (ready !== undefined) return ready;
    const file = yield* openStep(this.#disk, this.#freePath(), 'replace', 'urgent');
    yield* truncateStep(file, this.#segmentBytes, 'urgent');
    return file;
  }

  /**
   * Removes the preallocated files at once, because the next WAL reuses their names. A write in flight finishes on the
   * unlinked file.
   */
  close(): void {
    this.#closed = true;
    const path = this.#ready?.path ?? this.#filling;
    try {
      this.#ready?.close();
      this.#ready = undefined;
      if (path !== undefined) this.#disk.removeTree(path);
    } catch (error) {
      this.#warn('could not remove a temporary WAL segment', { error: (error as DiskError).message });
    }
  }

  #takeReady(): DiskFile | undefined {
    const ready = this.#ready;
    this.#ready = undefined;
    this.#gaveUp = false;
    if (ready === undefined) this.missed++;
    return ready;
  }

  /** The name alternates, so that a cut never meets the file being filled or the one just taken. */
  #freePath(): string {
    const path = joinPath(this.#directory, TEMPORARY_NAMES[this.#count++ % 2] as string);
    return path === this.#filling ? this.#freePath() : path;
  }

  *#prepareSteps(path: string): DiskSteps {
    checkRoom(this.#disk, this.#directory, this.#segmentBytes);
    // Use `createNew`, because an `open` that completes after `close` must not truncate a file of the next WAL.
    const file = yield* openStep(this.#disk, path, 'createNew');
    try {
      for (let at = 0; at < this.#segmentBytes && !this.#closed;) {
        const length = Math.min(ZERO_CHUNK_BYTES, this.#segmentBytes - at);
        yield (done) => file.writeAsync(zeros(), 0, length, at, done);
        at += length;
        if (at === this.#segmentBytes || at % ZERO_SYNC_BYTES === 0) yield (done) => file.dataSyncAsync(done);
      }
    } catch (error) {
      file.close();
      if (!this.#closed) yield (done) => this.#disk.removeAsync(path, done);
      throw error;
    }
    if (this.#closed) file.close();
    else this.#ready = file;
  }
}
