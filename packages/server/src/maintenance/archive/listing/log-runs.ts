// Merges log objects into contiguous runs. Objects that arrive in index order need only one run. In a directory's arbitrary
// order, there can be up to a quarter as many runs as objects. So at a limit, the highest runs are dropped, and their objects
// must be listed again.
import type { LogRun } from '../catalog.ts';
import type { LogObject } from '../format/names.ts';
import { CHUNK_RUNS } from '../limits.ts';

/** `index`, `revision` and `wallMs` are those of the run's last object. */
interface Run {
  firstIndex: number;
  index: number;
  revision: number;
  wallMs: number;
  highestRevision: number;
  /** The first index of the last object. */
  lastFirstIndex: number;
}

export class LogRuns {
  readonly #maxRuns: number;
  readonly #baseIndexes: readonly number[];
  /** Runs of earlier passes, which no further object can extend. */
  readonly #finished: Run[] = [];
  /** Ascending, with a hole after each run. No chunk is empty. Chunks keep an insertion cheap. */
  #chunks: Run[][] = [];
  #count = 0;
  /** This pass takes the objects whose first index is at least `#from` and less than `#until`. */
  #from = 0;
  #until = Number.POSITIVE_INFINITY;

  /** @param maxRuns at least 2, so that every pass advances @param baseIndexes ascending */
  constructor(maxRuns: number, baseIndexes: readonly number[]) {
    this.#maxRuns = maxRuns;
    this.#baseIndexes = baseIndexes;
  }

  takes(firstIndex: number): boolean {
    return firstIndex >= this.#from && firstIndex < this.#until;
  }

  add({ firstIndex, index, revision, wallMs }: LogObject): void {
    if (!this.takes(firstIndex) || index < firstIndex) return;
    this.#insert({
      firstIndex,
      index,
      revision,
      wallMs,
      highestRevision: revision,
      lastFirstIndex: firstIndex,
    });
    if (this.#count <= this.#maxRuns) return;
    const last = this.#chunks.length - 1;
    this.#until = this.#remove(last, (this.#chunks[last] as Run[]).length - 1).firstIndex;
  }

  /** @returns the runs that continue from a base snapshot, or undefined if all objects must be added again in another pass */
  endPass(): LogRun[] | undefined {
    const isDone = this.#until === Number.POSITIVE_INFINITY;
    const runs = this.#chunks.flat();
    const open = isDone ? [] : runs.splice(-1);
    for (const run of runs) {
      const base = this.#baseIndexes[firstWhere(this.#baseIndexes, (index) => index + 1 >= run.firstIndex)];
      if (base !== undefined && base < run.index) this.#finished.push(run);
    }
    if (isDone) return this.#finished.map((run) => ({ ...run, kind: 'log', name: '', sizeBytes: 0 }));
    [this.#chunks, this.#count] = [[open], 1];
    [this.#from, this.#until] = [this.#until, Number.POSITIVE_INFINITY];
    return undefined;
  }

  #insert(run: Run): void {
    const chunks = this.#chunks;
    const isNotBefore = ({ index }: Run): boolean => index + 1 >= run.firstIndex;
    if (chunks.length === 0) chunks.push([]);
    const chunkAt = firstWhere(chunks, (runs) => runs === chunks.at(-1) || isNotBefore(runs.at(-1) as Run));
    const chunk = chunks[chunkAt] as Run[];
    const at = firstWhere(chunk, isNotBefore);
    const found = chunk[at];
    if (found === undefined || found.firstIndex > run.index + 1) {
      chunk.splice(at, 0, run);
      this.#count++;
      if (chunk.length > CHUNK_RUNS) chunks.splice(chunkAt + 1, 0, chunk.splice(CHUNK_RUNS / 2));
      return;
    }
    merge(found, run);
    for (;;) {
      const next = chunk[at + 1] ?? chunks[chunkAt + 1]?.[0];
      if (next === undefined || next.firstIndex > found.index + 1) return;
      merge(found, at + 1 < chunk.length ? this.#remove(chunkAt, at + 1) : this.#remove(chunkAt + 1, 0));
    }
  }

  #remove(chunkAt: number, at: number): Run {
    const chunk = this.#chunks[chunkAt] as Run[];
    if (chunk.length === 1) this.#chunks.splice(chunkAt, 1);
    this.#count--;
    return chunk.splice(at, 1)[0] as Run;
  }
}

/** If several objects end at the same index, the run takes its mark from the one that a replay would read. */
function merge(run: Run, other: Run): void {
  run.firstIndex = Math.min(run.firstIndex, other.firstIndex);
  run.highestRevision = Math.max(run.highestRevision, other.highestRevision);
  if (
    (other.index - run.index || run.lastFirstIndex - other.lastFirstIndex || run.wallMs - other.wallMs) <= 0
  )
    return;
  run.index = other.index;
  run.revision = other.revision;
  run.wallMs = other.wallMs;
  run.lastFirstIndex = other.lastFirstIndex;
}

/** Binary search for the first item that satisfies `holds`. All later items must satisfy it too. */
function firstWhere<Item>(items: readonly Item[], holds: (item: Item) => boolean): number {
  let low = 0;
  for (let high = items.length; low < high;) {
    const middle = (low + high) >> 1;
    if (holds(items[middle] as Item)) high = middle;
    else low = middle + 1;
  }
  return low;
}
