// Sums by name in fixed memory. When the table is full, its lightest rows are merged into their parents, so a million small
// prefixes still show up under their common parent. Nothing is lost: the sum of all rows is exact.

/** The row at the top of every hierarchy. */
export const otherRow = '';

export class HeavyHitters {
  readonly rows = new Map<string, number[]>();
  readonly #capacity: number;
  readonly #parentOf: (name: string) => string;

  /** @param parentOf must lead to `otherRow` in a few steps */
  constructor(capacity: number, parentOf: (name: string) => string = () => otherRow) {
    this.#capacity = capacity;
    this.#parentOf = parentOf;
  }

  /** All calls pass the same number of measures. */
  add(name: string, measures: readonly number[]): void {
    if (this.rows.size >= this.#capacity && !this.rows.has(name)) this.shrinkTo(this.#capacity >> 1);
    this.#merge(name, measures);
  }

  shrinkTo(size: number): void {
    while (this.rows.size > size) {
      for (const name of this.#lightest(this.rows.size - size)) {
        const measures = this.rows.get(name) as number[];
        this.rows.delete(name);
        this.#merge(this.#parentOf(name), measures);
      }
    }
  }

  #merge(name: string, measures: readonly number[]): void {
    const row = this.rows.get(name);
    if (row === undefined) this.rows.set(name, measures.slice());
    else addTo(row, measures);
  }

  /** A row's weight is its largest share of any measure, so a few large requests count as much as many small ones. */
  #lightest(count: number): string[] {
    const totals: number[] = [];
    for (const row of this.rows.values()) addTo(totals, row);
    const weighed: { name: string; share: number }[] = [];
    for (const [name, row] of this.rows) {
      let share = 0;
      for (let at = 0; at < row.length; at++) share = Math.max(share, row[at]! / (totals[at] || 1));
      if (name !== otherRow) weighed.push({ name, share });
    }
    const lightest = weighed.sort((a, b) => a.share - b.share).slice(0, count);
    // Remove parents before their children. Otherwise a parent that had just absorbed its children would be merged away in the
    // same round.
    return lightest.map(({ name }) => name).sort((a, b) => a.length - b.length);
  }
}

function addTo(sums: number[], measures: readonly number[]): void {
  for (let at = 0; at < measures.length; at++) sums[at] = (sums[at] ?? 0) + measures[at]!;
}
