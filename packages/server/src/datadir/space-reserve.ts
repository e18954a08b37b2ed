// A file that holds disk space for the member, and is deleted when the disk is full. It contains no data.

import { randomBytes } from 'node:crypto';
import {
  type Disk,
  DiskError,
  type DiskSpace,
  type DiskSteps,
  joinPath,
  openStep,
  parentPath,
  runDiskSteps,
  tunable,
} from '@quorate/base';
import type { DataPaths } from './data-dir.ts';

let MAX_RESERVE_BYTES = 32 * 1024 * 1024;
tunable({ MAX_RESERVE_BYTES }, (value) => (MAX_RESERVE_BYTES = value));
const MAX_SHARE_OF_DISK = 1 / 16;
/** The size of each write and sync. A larger flush would delay the WAL's own sync. */
const CHUNK_BYTES = 1024 * 1024;

export function reserveBytes({ totalBytes }: DiskSpace): number {
  return Math.min(MAX_RESERVE_BYTES, Math.floor(MAX_SHARE_OF_DISK * totalBytes));
}

export class SpaceReserve {
  readonly #disk: Disk;
  readonly directory: string;
  readonly #path: string;
  /** `unknown`: an earlier run may have left the file, whole or in part. `settled`: it exists, or could not be created. */
  #state: 'unknown' | 'released' | 'settled' = 'unknown';
  /** The file is being filled or deleted. */
  #isBusy = false;
  #isStopped = false;

  constructor(disk: Disk, directory: string) {
    this.#disk = disk;
    this.directory = directory;
    this.#path = joinPath(directory, 'reserve');
  }

  /** @throws DiskError */
  measure(): DiskSpace {
    return this.#disk.space(this.directory);
  }

  /** Not every file system reports its space. */
  measureAsync(done: (space: DiskSpace | undefined) => void): void {
    this.#disk.spaceAsync(this.directory, done);
  }

  sizeFor(space: DiskSpace): number {
    return reserveBytes(space);
  }

  /** Fills the file in the background, unless it exists. @throws DiskError */
  create(sizeBytes: number): void {
    if (this.#state === 'settled' || this.#isBusy) return;
    this.#state = 'settled';
    if (this.#disk.stat(this.#path)?.size === sizeBytes) return;
    this.#isBusy = true;
    runDiskSteps(this.#fill(sizeBytes), () => {
      this.#isBusy = false;
      if (this.#state === 'released' && !this.#isStopped) this.#delete();
    });
  }

  /** Deletes the file in the background. */
  release(): void {
    if (this.#state === 'released') return;
    this.#state = 'released';
    if (!this.#isBusy) this.#delete();
  }

  /** Whether more space is about to be free. */
  get isReleasing(): boolean {
    return this.#state === 'released' && this.#isBusy;
  }

  /** For a member that does not serve yet. @throws DiskError */
  releaseNow(): void {
    this.#disk.removeTree(this.#path);
    this.#state = 'released';
  }

  /** Stops filling the file. */
  stop(): void {
    this.#isStopped = true;
  }

  #delete(): void {
    this.#isBusy = true;
    this.#disk.removeAsync(this.#path, () => {
      this.#isBusy = false;
    });
  }

  *#fill(sizeBytes: number): DiskSteps {
    const file = yield* openStep(this.#disk, this.#path, 'replace');
    // Write random bytes, because zeros would take no space on a file system that compresses.
    const chunk = randomBytes(Math.min(CHUNK_BYTES, sizeBytes));
    try {
      for (let at = 0; at < sizeBytes && this.#state === 'settled' && !this.#isStopped; at += chunk.length) {
        yield (done) => file.writeAsync(chunk, 0, Math.min(chunk.length, sizeBytes - at), at, done);
        yield (done) => file.dataSyncAsync(done);
      }
    } finally {
      file.close();
    }
  }
}

/**
 * The reserves of a member: one in the data directory, and one in the WAL's if that is elsewhere. On a full disk they are
 * released, so that the member can start.
 */
export function openReserves(disk: Disk, { memberDir, walDir }: DataPaths): SpaceReserve[] {
  const directories = parentPath(walDir) === memberDir ? [memberDir] : [memberDir, walDir];
  const reserves = directories.map((directory) => new SpaceReserve(disk, directory));
  for (const reserve of reserves) {
    ignoreDiskError(() => {
      const space = reserve.measure();
      if (space.freeBytes < reserve.sizeFor(space) || space.freeInodes === 0) reserve.releaseNow();
    });
  }
  return reserves;
}

/** A member works without a reserve. A disk that has failed is reported by the next write. */
export function ignoreDiskError(work: () => void): void {
  try {
    work();
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
  }
}
