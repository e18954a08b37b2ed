// Collects the store's position and the index data of each revision while the store's records arrive.
import { type IndexPortion, IndexPortionWriter } from '../backend/index-portion.ts';
import { indexPortionRecords } from '../backend/limits.ts';
import { readPosition, type StorePosition } from '../interchange/position.ts';
import { RevisionChecker } from '../interchange/revision-checker.ts';
import type { RecordVisitor } from './checker.ts';
import { PageError } from './errors.ts';

export class StoreRecords {
  readonly #tell: (portion: IndexPortion) => void;
  readonly #checker = new RevisionChecker((damage) => new PageError(damage), this.#add.bind(this));
  readonly #meta = new Map<string, Uint8Array>();
  /** Portions that the receiver has returned for reuse. */
  readonly #spare: IndexPortion[] = [];
  /** The portion that is being filled. It is not allocated before the first revision, because it has room for thousands. */
  #portion: IndexPortionWriter | undefined;
  #revisions = 0;

  /** @param tell receives the index data of the next revisions */
  constructor(tell: (portion: IndexPortion) => void) {
    this.#tell = tell;
  }

  /** Takes back a portion that was passed to `tell`, because allocating each one would load the garbage collector. */
  reuse(portion: IndexPortion): void {
    this.#spare.push(portion);
  }

  get revisions(): number {
    return this.#revisions;
  }

  /** For a PageChecker. @throws PageError when a revision is out of order, or has no key-value */
  readonly visit: RecordVisitor = (bucket, page, keyStart, keyEnd, bytes, start, end) => {
    if (bucket === 'meta')
      this.#meta.set(page.toString('latin1', keyStart, keyEnd), Buffer.from(bytes.subarray(start, end)));
    if (bucket !== 'key') return;
    this.#checker.check(page, keyStart, keyEnd, bytes, start, end);
    if (this.#portion?.isFull !== true) return;
    this.#tell(this.#portion.finish());
    this.#portion = undefined;
  };

  /** Call after the last record. @returns the store's position */
  finish(): StorePosition {
    if (this.#portion !== undefined) this.#tell(this.#portion.finish());
    return readPosition((key) => this.#meta.get(Buffer.from(key).toString('latin1')));
  }

  #add(bytes: Uint8Array, start: number, end: number): void {
    const { main, sub, tombstone } = this.#checker.order;
    this.#portion ??= new IndexPortionWriter(indexPortionRecords, this.#spare.pop());
    this.#portion.add(main, sub, tombstone, bytes, start, end);
    this.#revisions++;
  }
}
