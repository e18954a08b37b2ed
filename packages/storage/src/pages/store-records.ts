// Collects the store's position and the index data of each revision while the store's records arrive.
import { type IndexPortion, IndexPortionWriter } from '../backend/index-portion.ts';
import { indexPortionRecords } from '../backend/limits.ts';
import { readPosition, type StorePosition } from '../interchange/position.ts';
import { RevisionOrder } from '../interchange/revision-order.ts';
import type { RecordVisitor } from './checker.ts';
import { PageError } from './errors.ts';

export class StoreRecords {
  readonly #tell: (portion: IndexPortion) => void;
  readonly #order = new RevisionOrder();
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
    if (bucket === 'key') this.#revision(page, keyStart, keyEnd, bytes, start, end);
    else if (bucket === 'meta') {
      this.#meta.set(page.toString('latin1', keyStart, keyEnd), Buffer.from(bytes.subarray(start, end)));
    }
  };

  /** Call after the last record. @returns the store's position */
  finish(): StorePosition {
    if (this.#portion !== undefined) this.#tell(this.#portion.finish());
    return readPosition((key) => this.#meta.get(Buffer.from(key).toString('latin1')));
  }

  #revision(page: Buffer, keyStart: number, keyEnd: number, bytes: Buffer, start: number, end: number): void {
    const order = this.#order;
    const wrong = order.take(page, keyStart, keyEnd);
    if (wrong !== undefined) throw new PageError(wrong);
    this.#portion ??= new IndexPortionWriter(indexPortionRecords, this.#spare.pop());
    try {
      this.#portion.add(order.main, order.sub, order.tombstone, bytes, start, end);
    } catch (error) {
      const what = order.tombstone ? 'tombstone' : 'key-value';
      throw new PageError(`${what} of revision ${order.main}.${order.sub}: ${(error as Error).message}`);
    }
    this.#revisions++;
    if (!this.#portion.isFull) return;
    this.#tell(this.#portion.finish());
    this.#portion = undefined;
  }
}
