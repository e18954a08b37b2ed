// After some compactions, the order of a tree is unrelated to that of its file, and a pass over it waits for one small disk read
// after another. So a read that misses the page cache loads the whole extent around it, in file order. Loading the file beforehand
// would slow down a pass over a cached store, and hold up the commits that share a thread with hashes.
import { readSync } from 'node:fs';
import { memoryLimitBytes } from '@quorate/host';
import type { Meta } from './format.ts';
import { extentBytes, maxCachedMemoryShare, minPassShare, pieceBytes, uncachedReadMs } from './limits.ts';

/** Whether a page that is read ahead is likely to stay cached until it is needed. */
export function fitsPageCache(fileBytes: number, memoryBytes = memoryLimitBytes()): boolean {
  return fileBytes <= maxCachedMemoryShare * memoryBytes;
}

export class ExtentLoader {
  readonly #file: number;
  /** The extents that were loaded. Each is loaded at most once, which bounds the cost of mistaking a slow read for a cache miss. */
  readonly #loaded = new Set<number>();
  #memory: Buffer | undefined;

  private constructor(file: number) {
    this.#file = file;
  }

  /** For a pass over this many pages. Undefined if reading only those pages is cheaper. */
  static forPass(file: number, meta: Meta, pages: number, memoryBytes?: number): ExtentLoader | undefined {
    const isLarge = pages * meta.pageBytes > extentBytes && pages >= minPassShare * meta.lastPage;
    return isLarge && fitsPageCache(meta.lastPage * meta.pageBytes, memoryBytes)
      ? new ExtentLoader(file)
      : undefined;
  }

  /** Takes the duration of a small read. */
  observe(position: number, durationMs: number): void {
    if (durationMs < uncachedReadMs) return;
    const start = position - (position % extentBytes);
    if (this.#loaded.has(start)) return;
    this.#loaded.add(start);
    this.#memory ??= Buffer.allocUnsafeSlow(pieceBytes);
    try {
      for (let at = start; at < start + extentBytes; at += pieceBytes)
        readSync(this.#file, this.#memory, 0, pieceBytes, at);
    } catch {
      // A bad sector may lie in a free page. If the pass needs it, its own read fails.
    }
  }
}
