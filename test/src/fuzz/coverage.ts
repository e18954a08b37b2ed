// Which parts of the product's code have run, as V8 counts them.
import { type Profiler, Session } from 'node:inspector';

/** Recognizes product code by its URL. */
const PRODUCT = /\/packages\/[a-z0-9]+\/dist\/(?!testing\/)/;
/** An upper bound on offsets in a script. A script's number (up to 500) and two offsets then fit into one exact number. */
const OFFSETS = 2 ** 22;

/** Maps each position in the code to the end of the range that ran from there. */
export type Places = ReadonlyMap<number, number>;

export class BlockCoverage {
  readonly #session = new Session();
  /** The number of each script, by its URL; undefined for scripts that are ignored. */
  readonly #scripts = new Map<string, number | undefined>();
  readonly #seen = new Set<number>();
  /** For each function that has run, the ranges that no known input has reached, as ascending pairs of offsets. */
  readonly #idle = new Map<number, readonly number[]>();

  constructor() {
    this.#session.connect();
    this.#post('Profiler.enable');
    this.#session.post('Profiler.startPreciseCoverage', { callCount: true, detailed: true });
    this.skip();
  }

  /** Blocks that have ever run. */
  get blocks(): number {
    return this.#seen.size;
  }

  /** Discards the coverage since the last call. */
  skip(): void {
    this.#taken();
  }

  /** Records the coverage of the one input that has run since the last call. @returns whether any of it is new */
  learn(): boolean {
    const before = this.#seen.size;
    let isNew = false;
    for (const [number, { ranges }] of this.#taken()) {
      this.#see(number, ranges);
      const key = this.#function(number, ranges);
      forEachRun(ranges, (start, end) => {
        if (this.#forget(key, start, end)) isNew = true;
      });
    }
    return isNew || this.#seen.size > before;
  }

  /**
   * The unknown places that have run since the last call. Unlike the shapes of blocks, they do not depend on how many inputs ran.
   */
  takeNew(): Places {
    const places = new Map<number, number>();
    for (const [number, { ranges }] of this.#taken()) {
      this.#see(number, ranges);
      const key = this.#function(number, ranges);
      const idle = this.#idle.get(key) ?? [];
      if (idle.length === 0) continue;
      forEachRun(ranges, (start, end) => {
        for (let at = 0; at < idle.length; at += 2) {
          const first = Math.max(start, idle[at] as number);
          const last = Math.min(end, idle[at + 1] as number);
          if (first < last) places.set(key * OFFSETS + first, last);
        }
      });
    }
    return places;
  }

  /** The given places that have run since the last call. */
  takeOf(places: Iterable<number>): Places {
    const byFunction = new Map<number, number[]>();
    for (const place of places) {
      const key = Math.floor(place / OFFSETS);
      const offsets = byFunction.get(key);
      if (offsets === undefined) byFunction.set(key, [place % OFFSETS]);
      else offsets.push(place % OFFSETS);
    }
    const reached = new Map<number, number>();
    for (const [number, { ranges }] of this.#taken()) {
      const key = this.#function(number, ranges);
      const offsets = byFunction.get(key);
      if (offsets === undefined) continue;
      forEachRun(ranges, (start, end) => {
        for (const offset of offsets)
          if (start <= offset && offset < end) reached.set(key * OFFSETS + offset, end);
      });
    }
    return reached;
  }

  /** The blocks that have run since the last call, known or not. */
  takeBlocks(): ReadonlySet<number> {
    const blocks = new Set<number>();
    for (const [number, { ranges }] of this.#taken()) this.#see(number, ranges, blocks);
    return blocks;
  }

  /** Marks these places as known. */
  know(places: Places): void {
    for (const [place, end] of places) this.#forget(Math.floor(place / OFFSETS), place % OFFSETS, end);
  }

  stop(): void {
    this.#post('Profiler.stopPreciseCoverage');
    this.#session.disconnect();
  }

  /** A function's key, which combines its script's number with its first offset. */
  #function(number: number, ranges: readonly Profiler.CoverageRange[]): number {
    const { startOffset, endOffset } = ranges[0] as Profiler.CoverageRange;
    const key = number * OFFSETS + startOffset;
    if (!this.#idle.has(key)) this.#idle.set(key, [startOffset, endOffset]);
    return key;
  }

  /** V8 merges adjacent blocks that ran equally often, so one position may appear in blocks with different ends. */
  #see(number: number, ranges: readonly Profiler.CoverageRange[], seen = this.#seen): void {
    for (const { startOffset, endOffset, count } of ranges)
      if (count > 0) seen.add((number * OFFSETS + startOffset) * OFFSETS + endOffset);
  }

  /** Removes a range from a function's unreached ranges. @returns whether any of it was unreached */
  #forget(key: number, start: number, end: number): boolean {
    const idle = this.#idle.get(key) ?? [];
    const left: number[] = [];
    let isIdle = false;
    for (let at = 0; at < idle.length; at += 2) {
      const first = idle[at] as number;
      const last = idle[at + 1] as number;
      if (Math.max(first, start) < Math.min(last, end)) isIdle = true;
      if (first < Math.min(last, start)) left.push(first, Math.min(last, start));
      if (Math.max(first, end) < last) left.push(Math.max(first, end), last);
    }
    if (isIdle) this.#idle.set(key, left);
    return isIdle;
  }

  #number(script: Profiler.ScriptCoverage): number | undefined {
    if (!this.#scripts.has(script.url))
      this.#scripts.set(script.url, PRODUCT.test(script.url) ? this.#scripts.size : undefined);
    return this.#scripts.get(script.url);
  }

  #post(method: 'Profiler.enable' | 'Profiler.stopPreciseCoverage'): void {
    this.#session.post(method, (error) => {
      if (error !== null) throw error;
    });
  }

  /** Functions of the product, with the numbers of their scripts. In this thread the inspector responds synchronously. */
  #taken(): [number, Profiler.FunctionCoverage][] {
    let taken: readonly Profiler.ScriptCoverage[] | undefined;
    this.#session.post('Profiler.takePreciseCoverage', (error, answer) => {
      if (error !== null) throw error;
      taken = answer.result;
    });
    if (taken === undefined) throw new Error('the inspector did not answer at once');
    const functions: [number, Profiler.FunctionCoverage][] = [];
    for (const script of taken) {
      const number = this.#number(script);
      if (number !== undefined) for (const found of script.functions) functions.push([number, found]);
    }
    return functions;
  }
}

/**
 * Calls `visit` with each range of a function that has run. A block precedes its nested blocks, which are in order. Code outside
 * the nested blocks ran as often as the block itself.
 */
function forEachRun(
  ranges: readonly Profiler.CoverageRange[],
  visit: (start: number, end: number) => void,
): void {
  const around: Profiler.CoverageRange[] = [];
  let at = 0;
  const reach = (offset: number): void => {
    if (at < offset && (around.at(-1)?.count ?? 0) > 0) visit(at, offset);
    at = Math.max(at, offset);
  };
  for (const range of ranges) {
    for (
      let last = around.at(-1);
      last !== undefined && last.endOffset <= range.startOffset;
      last = around.at(-1)
    ) {
      reach(last.endOffset);
      around.pop();
    }
    reach(range.startOffset);
    around.push(range);
  }
  for (let last = around.at(-1); last !== undefined; last = around.at(-1)) {
    reach(last.endOffset);
    around.pop();
  }
}
