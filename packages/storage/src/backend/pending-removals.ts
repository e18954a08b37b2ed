// The revisions that one commit removes. They are kept as numbers, because a key string for each would outlive several garbage
// collections and lengthen them.
//
// A compaction removes revisions in ascending order, and starts again only with its next pass. For example, the removals
// 2, 5, 9, 3, 7 form the runs [2, 5, 9] and [3, 7], and a lookup is a binary search in each.
export class PendingRemovals {
  /** Each main revision is followed by its sub revision times two, plus one for a tombstone. */
  readonly #pairs: number[] = [];
  /** The position of each run's first removal. */
  readonly #runs: number[] = [];

  get size(): number {
    return this.#pairs.length / 2;
  }

  add(main: number, sub: number, tombstone: boolean): void {
    if (this.has(main, sub, tombstone)) return;
    const subMark = 2 * sub + Number(tombstone);
    if (this.size === 0 || this.#compare(this.size - 1, main, subMark) > 0) this.#runs.push(this.size);
    this.#pairs.push(main, subMark);
  }

  has(main: number, sub: number, tombstone: boolean): boolean {
    const subMark = 2 * sub + Number(tombstone);
    for (let run = 0; run < this.#runs.length; run++) {
      let low = this.#runs[run] as number;
      let high = this.#runs[run + 1] ?? this.size;
      while (low < high) {
        const middle = (low + high) >>> 1;
        const order = this.#compare(middle, main, subMark);
        if (order === 0) return true;
        if (order < 0) low = middle + 1;
        else high = middle;
      }
    }
    return false;
  }

  /** Writes the pairs in the order of their removal. */
  packInto(table: Float64Array): void {
    table.set(this.#pairs);
  }

  clear(): void {
    this.#pairs.length = 0;
    this.#runs.length = 0;
  }

  #compare(at: number, main: number, subMark: number): number {
    return (this.#pairs[2 * at] as number) - main || (this.#pairs[2 * at + 1] as number) - subMark;
  }
}
