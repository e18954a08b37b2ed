// Reads a bucket in pages, so that loading millions of records does not put them all on the heap.
import { emptyBytes, tunable } from '@quorate/base';
import type { Backend, BackendEntry, BucketName } from '@quorate/storage';

let PAGE_ENTRIES = 1000;
tunable({ PAGE_ENTRIES }, (value) => (PAGE_ENTRIES = value));

export function* bucketEntries(backend: Pick<Backend, 'range'>, bucket: BucketName): Generator<BackendEntry> {
  let page = backend.range(bucket, emptyBytes, undefined, PAGE_ENTRIES);
  // Each page starts with the last entry of the one before, because the key after it might exceed the maximum length.
  while (page.length === PAGE_ENTRIES) {
    const { key } = page.pop() as BackendEntry;
    yield* page;
    page = backend.range(bucket, key, undefined, PAGE_ENTRIES);
  }
  yield* page;
}
