// The leases of a member, as rows of columns outside the JavaScript heap. The sizes of the columns add up to less than LEASE_BYTES.
import { Column, NameColumn, NO_ROW } from '../tables/column.ts';
import { Deadlines, NEVER } from '../tables/deadlines.ts';
import { RowIndex } from '../tables/row-index.ts';
import { AttachedKeys } from './attached-keys.ts';
import { LEASES_LISTED_PER_STEP } from './limits.ts';

/** Two views of the same bytes, which convert an ID to a key of the index and back. */
const wholeId = new BigInt64Array(1);
const idWords = new Int32Array(wholeId.buffer);

function wordsOf(id: bigint): Int32Array {
  wholeId[0] = id;
  return idWords;
}

function idAt(keys: Column, row: number): bigint {
  idWords[0] = keys.get(2 * row);
  idWords[1] = keys.get(2 * row + 1);
  return wholeId[0] as bigint;
}

/** Lease state for one period as the primary lessor (the leader). A demotion discards it. `Lease` explains the fields. */
export class Epoch {
  /**
   * Each lease's deadline, or NEVER until it has been given one in this epoch. For an overdue lease, the time at which it is
   * reported again.
   */
  readonly expiries = new Deadlines();
  readonly checkpoints = new Deadlines();
  readonly flags = new Column(Uint8Array);
  readonly resets = new Map<number, object>();
}

export class LeaseTable {
  readonly index = new RowIndex(idWords.length);
  readonly ttlSeconds = new Column(Float64Array);
  readonly remainingTtlSeconds = new Column(Float64Array);
  readonly owners = new NameColumn();
  readonly attached = new AttachedKeys();
  epoch = new Epoch();

  find(id: bigint): number {
    return this.index.find(wordsOf(id));
  }

  idOf(row: number): bigint {
    return idAt(this.index.keys, row);
  }

  add(id: bigint, ttlSeconds: number, remainingTtlSeconds: number): number {
    const row = this.index.add(wordsOf(id));
    this.ttlSeconds.set(row, ttlSeconds);
    this.remainingTtlSeconds.set(row, remainingTtlSeconds);
    return row;
  }

  delete(row: number): void {
    this.index.delete(row);
    this.owners.set(row, undefined);
    this.attached.detachAll(row);
    this.epoch.expiries.set(row, NEVER);
    this.epoch.checkpoints.set(row, NEVER);
    this.epoch.flags.set(row, 0);
    this.epoch.resets.delete(row);
  }

  /** Batches of the IDs that the rows in `order` have at the first step, earliest first. It empties `order`. */
  *idsInOrder(order: Deadlines): Generator<bigint[], void> {
    const keys = this.index.keys.copy();
    const batch: bigint[] = [];
    for (let row = order.earliest(); row !== NO_ROW; row = order.earliest()) {
      order.set(row, NEVER);
      if (batch.push(idAt(keys, row)) === LEASES_LISTED_PER_STEP) yield batch.splice(0);
    }
    yield batch;
  }
}
