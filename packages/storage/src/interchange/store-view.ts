// A point-in-time view of a whole store, for a thread or tool other than the writer. It opens the LMDB environment alongside
// the store's owner. LMDB does not reuse the pinned pages until the view is closed or pinned again.
import { assert } from '@quorate/base';
import { defaultMapSizeBytes } from '../backend/limits.ts';
import { LmdbEnvironment } from '../backend/lmdb-environment.ts';
import type { LmdbTransaction } from '../backend/lmdb-module.ts';
import type { BucketName } from '../backend/types.ts';
import type { LayoutPass } from '../bbolt/index.ts';
import type { EntryRun } from '../entry-run.ts';
import type { PagePacker } from '../pages/packer.ts';
import { FileView } from './file-view.ts';
import type { StorePosition } from './position.ts';

const firstKey = Buffer.from([0]);

/**
 * A store opened for reading. Its directory must not move while the view is open, so the store's owner, if there is one,
 * must hold a `Backend.snapshot()` for that time.
 */
export class StoreView {
  readonly #environment: LmdbEnvironment;
  readonly #file: FileView;
  #transaction: LmdbTransaction | undefined;

  /** Creates an empty store if the directory has none. @throws Error if the store cannot be opened */
  constructor(directory: string, mapSizeBytes = defaultMapSizeBytes) {
    this.#environment = new LmdbEnvironment(directory, mapSizeBytes);
    this.#file = new FileView(this.#environment.openFile);
  }

  /** Pins the view to the latest committed state. @returns the applied index and term of that state */
  pin(): StorePosition {
    return this.#file.pin(() => {
      this.#transaction?.done();
      this.#environment.refresh();
      this.#transaction = this.#environment.root.useReadTransaction();
    });
  }

  pages(makePiece?: () => Buffer): PagePacker {
    return this.#file.pages(makePiece);
  }

  /** The value under `key`, or undefined. */
  get(bucket: BucketName, key: Uint8Array): Uint8Array | undefined {
    for (const entry of this.#range(bucket, key, 1)) {
      return Buffer.compare(entry.key, key) === 0 ? entry.value : undefined;
    }
    return undefined;
  }

  /** All records of a bucket in order. */
  *entries(bucket: BucketName): Generator<readonly [key: Uint8Array, value: Uint8Array], void, void> {
    for (const { key, value } of this.#range(bucket, firstKey, undefined)) yield [key, value];
  }

  runs(bucket: BucketName, pass: LayoutPass): Generator<EntryRun, void, void> {
    return this.#file.runs(bucket, pass);
  }

  async close(): Promise<void> {
    this.#transaction?.done();
    this.#transaction = undefined;
    await this.#environment.close();
  }

  #range(
    bucket: BucketName,
    start: Uint8Array,
    limit: number | undefined,
  ): Iterable<{ readonly key: Uint8Array; readonly value: Uint8Array }> {
    assert(this.#transaction !== undefined, 'the view is pinned before it is read');
    const options = { start, transaction: this.#transaction };
    return this.#environment.entries(bucket, limit === undefined ? options : { ...options, limit });
  }
}
