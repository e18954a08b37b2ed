// Reads one committed state of a store through a descriptor, without LMDB. That also works once the file has been deleted.
import { assert } from '@quorate/base';
import { parkIfAsked } from '@quorate/host';
import type { OpenStoreFile } from '../backend/lmdb-environment.ts';
import { StoreDamageError } from '../backend/store-format.ts';
import type { BucketName } from '../backend/types.ts';
import type { LayoutPass } from '../bbolt/index.ts';
import { type EntryRun, entriesOf } from '../entry-run.ts';
import { bucketRuns } from '../pages/bucket-runs.ts';
import { PagePacker, type PinnedState, pinState } from '../pages/packer.ts';
import { isDamage } from '../pages/scan.ts';
import { readPosition, type StorePosition } from './position.ts';

export class FileView {
  /** If this is set, a revision with a wrong checksum is reported to it and left out, in every pass. */
  onDamagedRevision: ((damage: string) => void) | undefined;
  readonly #file: Omit<OpenStoreFile, 'inode'>;
  #state: PinnedState | undefined;

  constructor(file: Omit<OpenStoreFile, 'inode'>) {
    this.#file = file;
  }

  /**
   * Moves to the latest committed state. A read transaction must be open on that state or an earlier one, because LMDB reuses no
   * page that was freed after its oldest reader began.
   * @param begin opens that transaction, unless the file's owner holds one
   * @throws StoreDamageError
   */
  pin(begin: () => void = () => {}): StorePosition {
    this.#state = pinState(this.#file.descriptor, begin);
    const meta = recordsOf(this, 'meta');
    return readPosition((key) => meta.find(([other]) => other.equals(key))?.[1]);
  }

  /** The store as pages, which are read on demand. @throws PageError if the file does not have the layout of a store */
  pages(makePiece?: () => Buffer): PagePacker {
    assert(this.#state !== undefined, 'the view is pinned before it is read');
    return new PagePacker(this.#file.descriptor, this.#state, { makePiece });
  }

  /**
   * All records of a bucket in runs. LMDB could crash on a damaged page, but this does not. The `sizes` pass omits the values and
   * verifies no checksums.
   * @throws StoreDamageError
   */
  *runs(bucket: BucketName, pass: LayoutPass): Generator<EntryRun, void, void> {
    assert(this.#state !== undefined, 'the view is pinned before it is read');
    const { descriptor, format, path } = this.#file;
    try {
      for (const run of bucketRuns(descriptor, this.#state, {
        bucket,
        format,
        withValues: pass === 'bytes',
        onMismatch: bucket === 'key' ? this.onDamagedRevision : undefined,
      })) {
        parkIfAsked();
        yield run;
      }
    } catch (error) {
      throw isDamage(error) ? new StoreDamageError(path, error.message) : error;
    }
  }
}

/** Copies of the records of a small bucket. */
export function recordsOf(
  view: { runs(bucket: BucketName, pass: LayoutPass): Iterable<EntryRun> },
  bucket: BucketName,
): [key: Buffer, value: Buffer][] {
  return Iterator.from(view.runs(bucket, 'bytes'))
    .flatMap((run) => entriesOf({ ...run, bytes: Buffer.from(run.bytes) }))
    .toArray();
}
