// Gives a MemoryBackend a page cache, for tests and simulations. Each revision has a page of its own.
import type { Clock } from '@quorate/base';
import { ColdReads } from './cold-reads.ts';
import type { Backend, FetchRequest } from './types.ts';

export class SimulatedPages {
  /** Reads that would have blocked the caller's thread. */
  faults = 0;
  #evictedThrough = 0;
  readonly #cached = new Set<string>();

  /** Must come before the store is opened. `schedule` decides when a fetch ends. */
  constructor(backend: Backend, clock: Pick<Clock, 'nowMs'>, schedule: (finish: () => void) => void) {
    const getRevision = backend.getRevision.bind(backend);
    const readRevisions = backend.readRevisions.bind(backend);
    const fetch = ({ revisions, run }: FetchRequest): boolean => {
      const before = this.#cached.size;
      for (let at = 0; at < revisions.length; at += 2) {
        const [main, sub] = [revisions[at] as number, revisions[at + 1] as number];
        const found = run && readRevisions(main, sub, Number.MAX_SAFE_INTEGER, run.maxRecords, run.maxBytes);
        for (const one of found ?? [{ main, sub }]) this.#load(one.main, one.sub);
      }
      return this.#cached.size > before;
    };
    const reads = new ColdReads({
      clock: { nowMs: () => clock.nowMs() + this.faults },
      faults: () => this.faults,
      firstPendingRevision: () => Number.POSITIVE_INFINITY,
      fetch: (request, done) => schedule(() => done(fetch(request))),
    });
    const touch = (main: number, sub: number): void => {
      reads.begin();
      if (this.#load(main, sub)) this.faults++;
      reads.end();
    };
    Object.assign(backend, { pageCache: reads });
    backend.getRevision = (main, sub, tombstone, memory) => {
      touch(main, sub);
      return getRevision(main, sub, tombstone, memory);
    };
    backend.readRevisions = (...parameters) => {
      const entries = readRevisions(...parameters);
      for (const { main, sub } of entries) touch(main, sub);
      return entries;
    };
  }

  /** Evicts this revision and all earlier ones. */
  evict(revision: number): void {
    this.#evictedThrough = revision;
    this.#cached.clear();
  }

  /** @returns whether the page was not cached */
  #load(main: number, sub: number): boolean {
    const before = this.#cached.size;
    if (main <= this.#evictedThrough) this.#cached.add(`${main}.${sub}`);
    return this.#cached.size > before;
  }
}
