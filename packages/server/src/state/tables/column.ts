// One field of a table's rows, outside the JavaScript heap. It grows by pages, so growth copies nothing.
import { StringMap } from '@quorate/base';

const PAGE_BITS = 12;
const PAGE_ROWS = 1 << PAGE_BITS;
const PAGE_MASK = PAGE_ROWS - 1;

type Page = Float64Array | Int32Array | Uint8Array;

export const NO_ROW = -1;

/** A page takes no memory until one of its rows gets a value other than `initial`. */
export class Column {
  readonly #Page: new (
    length: number,
  ) => Page;
  readonly #initial: number;
  #pages: (Page | undefined)[] = [];

  constructor(type: new (length: number) => Page, initial = 0) {
    this.#Page = type;
    this.#initial = initial;
  }

  get(row: number): number {
    const page = this.#pages[row >>> PAGE_BITS];
    return page === undefined ? this.#initial : (page[row & PAGE_MASK] as number);
  }

  set(row: number, value: number): void {
    let page = this.#pages[row >>> PAGE_BITS];
    if (page === undefined) {
      if (value === this.#initial) return;
      page = new this.#Page(PAGE_ROWS).fill(this.#initial);
      this.#pages[row >>> PAGE_BITS] = page;
    }
    page[row & PAGE_MASK] = value;
  }

  /** The first row with the lowest value among `count` rows, which must be in one page. */
  lowest(start: number, count: number): number {
    const page = this.#pages[start >>> PAGE_BITS];
    if (page === undefined) return start;
    const first = start & PAGE_MASK;
    let best = first;
    for (let at = first + 1; at < first + count; at++)
      if ((page[at] as number) < (page[best] as number)) best = at;
    return start + best - first;
  }

  clear(): void {
    this.#pages = [];
  }

  copy(): Column {
    const copy = new Column(this.#Page, this.#initial);
    copy.#pages = this.#pages.map((page) => page?.slice());
    return copy;
  }
}

/** A column of strings that many rows share. Each distinct one is on the heap once, for as long as a row has it. */
export class NameColumn {
  readonly #numberOfRow = new Column(Int32Array);
  readonly #rowCounts = new Column(Int32Array);
  readonly #numbers = new StringMap<number>();
  /** Number 0 stands for no name. */
  readonly #names: (string | undefined)[] = [undefined];
  readonly #freeNumbers: number[] = [];

  get(row: number): string | undefined {
    return this.#names[this.#numberOfRow.get(row)];
  }

  set(row: number, name: string | undefined): void {
    const previous = this.#numberOfRow.get(row);
    this.#numberOfRow.set(row, name === undefined ? 0 : this.#retain(name));
    if (previous !== 0) this.#release(previous);
  }

  #retain(name: string): number {
    const number = this.#numbers.get(name) ?? this.#freeNumbers.pop() ?? this.#names.length;
    this.#names[number] ??= name;
    this.#numbers.set(name, number);
    this.#rowCounts.set(number, this.#rowCounts.get(number) + 1);
    return number;
  }

  #release(number: number): void {
    this.#rowCounts.set(number, this.#rowCounts.get(number) - 1);
    if (this.#rowCounts.get(number) > 0) return;
    this.#numbers.delete(this.#names[number] as string);
    this.#names[number] = undefined;
    this.#freeNumbers.push(number);
  }
}
