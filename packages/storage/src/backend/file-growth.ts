// Notices a store file that grows although it has free pages. lmdb searches only the newest part of its free list, so many newer
// short runs of free pages can hide the long ones, and each large value then extends the file.
import { commitsBeforeReuse, strandingGrowthShare } from './limits.ts';
import type { BackendSize } from './types.ts';

export class FileGrowth {
  /** By how much the file exceeds the largest size that it has needed. */
  strandedBytes = 0;
  #neededBytes = 0;
  readonly #openedBytes: number;
  /** The store's size before each of the recent commits whose freed pages cannot be reused yet, oldest first. */
  readonly #recent: BackendSize[];

  constructor(size: BackendSize) {
    this.#openedBytes = size.bytes;
    this.#recent = [size];
  }

  /**
   * Example: 100 MiB are in use, a commit frees 90, and the next adds 20 at the end of the file, because the 90 are not reusable yet.
   * Only 30 MiB are in use then, but 120 were needed.
   * @param longReaders the readers that keep freed pages from being reused
   */
  committed(size: BackendSize, longReaders: number): void {
    const oldest = this.#recent[0] as BackendSize;
    const unavoidableBytes = oldest.bytesInUse + size.bytes - oldest.bytes;
    this.#neededBytes = Math.max(this.#neededBytes, size.bytesInUse, unavoidableBytes);
    // The space that the file needed before it was opened is unknown. The pages that were free then count only once the file has
    // grown well past its size at the opening.
    const grownBytes = size.bytes - Math.max(this.#neededBytes, this.#openedBytes);
    this.strandedBytes =
      grownBytes < strandingGrowthShare * size.bytes ? grownBytes : size.bytes - this.#neededBytes;
    this.#recent.push(longReaders > 0 ? oldest : size);
    if (this.#recent.length > commitsBeforeReuse + 1) this.#recent.shift();
  }
}
