// Finds in the index the revisions that a request is going to read, so that another thread can fetch their pages first.
import { latin1Key } from '@quorate/base';
import type { Backend, PageCache } from '../backend/index.ts';
import { IntList, type KeyIndex } from './key-index.ts';
import { fetchStepKeys, sampledOneIn } from './limits.ts';
import { rangeBound } from './range.ts';
import { none } from './slot-table.ts';
import {
  type MvccCounters,
  MvccError,
  MvccErrorKind,
  type OnCold,
  type Prefetcher,
  type ReadSpan,
} from './types.ts';

export interface PrefetcherParts {
  readonly backend: Backend;
  readonly cache: PageCache;
  readonly index: KeyIndex;
  readonly counters: MvccCounters;
  readonly hub: { wantsPrevious(key?: string): boolean };
  isClosed(): boolean;
}

export class StorePrefetcher implements Prefetcher {
  readonly #parts: PrefetcherParts;
  readonly #slots = new IntList();

  constructor(parts: PrefetcherParts) {
    this.#parts = parts;
  }

  get isCold(): boolean {
    return this.#parts.cache.isCold;
  }

  get isPreviousWatched(): boolean {
    return this.#parts.hub.wantsPrevious();
  }

  attempt<T>(read: () => T): T | null {
    const { cache, counters } = this.#parts;
    const { ranges } = counters;
    const result = cache.attempt(read);
    if (result === null) counters.ranges = ranges;
    return result;
  }

  *steps(spans: Iterable<ReadSpan>, onCold: OnCold): Generator<void, void> {
    this.#checkOpen();
    const revisions: number[] = [];
    let visited = 0;
    for (const span of spans) {
      for (let rest: ReadSpan | undefined = span; rest !== undefined;) {
        rest = this.#collect(rest, revisions);
        visited += this.#slots.length + 1;
        if (visited < fetchStepKeys) continue;
        visited = 0;
        this.#fetch(revisions.splice(0), onCold);
        yield* this.#pause();
      }
    }
    if (this.#fetch(revisions, onCold)) yield* this.#pause();
  }

  *#pause(): Generator<void, void> {
    yield;
    this.#checkOpen();
  }

  #checkOpen(): void {
    if (this.#parts.isClosed()) throw new MvccError(MvccErrorKind.closed);
  }

  /** Adds the revisions of the span's first keys. @returns the rest of it */
  #collect(span: ReadSpan, revisions: number[]): ReadSpan | undefined {
    const { index, hub } = this.#parts;
    const { key, revision = 0, ifWatched = false } = span;
    const slots = this.#slots;
    const end = rangeBound(span.rangeEnd);
    let limit = span.limit || Number.POSITIVE_INFINITY;
    slots.length = 0;
    if (end === null) slots.push(index.find(key));
    else if (revision > 0) index.rangeAll(key, end, fetchStepKeys + 1, slots);
    else index.rangeLive(key, end, fetchStepKeys + 1, slots);
    for (let at = 0; at < slots.length && limit > 0; at++) {
      const slot = slots.values[at] as number;
      if (at === fetchStepKeys) return { ...span, key: Uint8Array.from(index.keyOf(slot)), limit };
      if (slot === none || !index.locate(slot, revision > 0 ? revision : Number.POSITIVE_INFINITY)) continue;
      limit--;
      // A watcher's previous value is read after the write, when it has left the record cache.
      const isNeeded = ifWatched
        ? hub.wantsPrevious(latin1Key(index.keyOf(slot)))
        : revision > 0 || index.slots.segment(slot) === none;
      if (isNeeded) revisions.push(index.foundMain, index.foundSubMark >> 1);
    }
    return undefined;
  }

  /** @returns whether it has called `onCold` */
  #fetch(revisions: readonly number[], onCold: OnCold): boolean {
    const { backend, cache } = this.#parts;
    for (let at = 2 * (sampledOneIn - 1); at < revisions.length && !cache.isCold; at += 2 * sampledOneIn) {
      backend.getRevision(revisions[at] as number, revisions[at + 1] as number, false);
    }
    const fetch = cache.isCold ? cache.fetchOf({ revisions }) : undefined;
    if (fetch !== undefined) onCold(fetch);
    return fetch !== undefined;
  }
}
