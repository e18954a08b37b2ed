// A file that holds disk space for the member, and is deleted when the disk is full. It contains no data.

import { randomBytes } from 'node:crypto';
import { type Disk, DiskError, type DiskFile, type DiskSpace, parentPath, tunable } from '@quorate/base';
import type { DataPaths } from './data-dir.ts';
import { sidePath } from './side-files.ts';

const MAX_RESERVE_BYTES = 32 * 1024 * 1024;
const MAX_SHARE_OF_DISK = 1 / 16;
/** Written and synced at a time. A larger flush would delay the WAL's own sync. */
const CHUNK_BYTES = 1024 * 1024;

export class SpaceReserve {
  readonly #disk: Disk;
  readonly #directory: string;
  readonly #path: string;
  /** `unknown`: an earlier run may have left the file, whole or in part. `settled`: it exists, or could not be created. */
  #state: 'unknown' | 'released' | 'settled' = 'unknown';
  /** Open while it is being filled. */
  #file: DiskFile | undefined;

  constructor(disk: Disk, directory: string) {
    this.#disk = disk;
    this.#directory = directory;
    this.#path = sidePath({ memberDir: directory }, 'reserve');
  }

  /** @throws DiskError */
  measure(): DiskSpace {
    return this.#disk.space(this.#directory);
  }

  sizeFor({ totalBytes }: DiskSpace): number {
    return Math.min(tunable('reserveBytes', MAX_RESERVE_BYTES), Math.floor(MAX_SHARE_OF_DISK * totalBytes));
  }

  /** Fills the file in the background, unless it exists. @throws DiskError */
  create(sizeBytes: number): void {
    if (this.#state === 'settled') return;
    this.#state = 'settled';
    if (this.#disk.stat(this.#path)?.size === sizeBytes) return;
    this.#file = this.#disk.open(this.#path, 'replace');
    // A file system that compresses would store no zeros.
    this.#fill(this.#file, randomBytes(Math.min(CHUNK_BYTES, sizeBytes)), 0, sizeBytes);
  }

  /** @returns whether the file may have existed @throws DiskError */
  release(): boolean {
    if (this.#state === 'released') return false;
    this.#state = 'released';
    this.stop();
    this.#disk.removeTree(this.#path);
    return true;
  }

  /** Stops filling the file. */
  stop(): void {
    this.#file = undefined;
  }

  #fill(file: DiskFile, chunk: Uint8Array, position: number, sizeBytes: number): void {
    const length = Math.min(chunk.length, sizeBytes - position);
    file.writeAsync(chunk, 0, length, position, (writeError) =>
      file.dataSyncAsync((syncError) => {
        const goesOn = (writeError ?? syncError) === undefined && this.#file === file;
        if (goesOn && position + length < sizeBytes) this.#fill(file, chunk, position + length, sizeBytes);
        else ignoreDiskError(() => file.close());
      }),
    );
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
      if (space.freeBytes < reserve.sizeFor(space)) reserve.release();
    });
  }
  return reserves;
}

/** A member works without a reserve. */
function ignoreDiskError(work: () => void): void {
  try {
    work();
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
  }
}
