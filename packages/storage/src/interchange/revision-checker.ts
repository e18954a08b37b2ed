// Validates the records of the bucket `key` in a file, because later code relies on their format.
import { BboltError } from '../bbolt/index.ts';
import type { EntryRun } from '../entry-run.ts';
import { KeyValueReader } from '../mvcc/key-value.ts';
import { RevisionOrder } from './revision-order.ts';

export class RevisionChecker {
  /** The revision of the last record. */
  readonly order = new RevisionOrder();
  /** The fields of the last record. */
  readonly reader = new KeyValueReader();

  /** @param visit gets the place of each record's KeyValue, once that is checked @throws BboltError CORRUPT */
  checkRun(
    { count, sizes, bytes }: EntryRun,
    visit?: (bytes: Uint8Array, start: number, end: number) => void,
  ): void {
    const { order } = this;
    for (let one = 0, key = 0; one < count; one++) {
      const value = key + (sizes[2 * one] as number);
      const end = value + (sizes[2 * one + 1] as number);
      const wrong = order.take(bytes, key, value);
      if (wrong !== undefined) throw new BboltError('CORRUPT', wrong);
      try {
        this.reader.parse(bytes, value, end);
      } catch (error) {
        const what = order.tombstone ? 'tombstone' : 'key-value';
        throw new BboltError(
          'CORRUPT',
          `${what} of revision ${order.main}.${order.sub}: ${(error as Error).message}`,
        );
      }
      visit?.(bytes, value, end);
      key = end;
    }
  }
}
