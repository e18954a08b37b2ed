// Recognizes a burst of large values among a compaction's obsolete revisions: a stretch that frees many more pages than average.
//
// lmdb searches only the pages that were freed last. A burst's long runs of pages must therefore be freed last, or the next burst
// extends the file. Large values that are spread evenly keep their place: freed together, their runs would be split by small values.
// However, one value that exceeds its allowance by `minBurstPages` is a burst by itself, whatever its neighbours are.
//
// Example: values average two pages, so each revision is allowed 2.5. A value of 20 pages raises the excess to 17.5, and twelve
// single pages bring it back to 0. Two such values in a row raise it beyond 32, so a burst begins with the second.
import { burstAllowanceFactor, minBurstPages, nominalPageBytes } from './limits.ts';

function pagesOf(valueBytes: number): number {
  return 1 + Math.floor(valueBytes / nominalPageBytes);
}

export class BurstDetector {
  #values = 0;
  #pages = 0;
  /** The pages by which the latest revisions exceed their allowance. It is capped, so that it falls soon after a burst. */
  #excessPages = 0;

  /** Counts a value toward the average. */
  sample(valueBytes: number): void {
    this.#values++;
    this.#pages += pagesOf(valueBytes);
  }

  /** Takes the value of the next revision. @returns whether it is a large value in a burst */
  next(valueBytes: number): boolean {
    const excessPages = pagesOf(valueBytes) - (burstAllowanceFactor * this.#pages) / this.#values;
    this.#excessPages = Math.min(2 * minBurstPages, Math.max(0, this.#excessPages + excessPages));
    return excessPages > 0 && this.#excessPages >= minBurstPages;
  }
}
