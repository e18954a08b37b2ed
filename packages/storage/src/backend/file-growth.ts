// Notices a store file that grows although it has free pages. lmdb searches only the newest part of its free list, so runs of
// pages can be out of reach beneath many small ones, while each large value extends the file.
import { commitsBeforeReuse } from './limits.ts';
import type { BackendSize } from './types.ts';

export class FileGrowth {
  /** By how much the file exceeded what it has ever needed, when it last grew. */
  strandedBytes = 0;
  #neededBytes = 0;
  #bytes: number;
  /** The sizes before the commits whose freed pages cannot be reused yet, oldest first. */
  readonly #recent: BackendSize[];

  constructor(size: BackendSize) {
    this.#bytes = size.bytes;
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
    if (size.bytes > this.#bytes) this.strandedBytes = size.bytes - this.#neededBytes;
    this.#bytes = size.bytes;
    this.#recent.push(longReaders > 0 ? oldest : size);
    if (this.#recent.length > commitsBeforeReuse + 1) this.#recent.shift();
  }
}
