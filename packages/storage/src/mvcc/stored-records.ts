// Iterates over all stored revisions in batches, for space usage reports.
import type { WatchSource } from './event-reader.ts';
import type { KeyIndex } from './key-index.ts';
import { keyOf } from './key-value.ts';
import { coldReportRecords, watchSyncBytes, watchSyncRecords } from './limits.ts';
import { none } from './slot-table.ts';
import { MvccError, MvccErrorKind, type StoredRecord } from './types.ts';

export function* storedRecords(
  source: WatchSource,
  index: KeyIndex,
  isClosed: () => boolean,
): Generator<StoredRecord[]> {
  const { revision } = source;
  for (let next = { main: 0, sub: 0 }; ;) {
    if (isClosed()) throw new MvccError(MvccErrorKind.closed);
    const read = (records: number) =>
      source.readRevisions(next.main, next.sub, revision + 1, records, watchSyncBytes);
    const { pageCache } = source;
    const entries =
      pageCache === undefined
        ? read(watchSyncRecords)
        : (pageCache.attempt(() => read(watchSyncRecords)) ?? read(coldReportRecords));
    const last = entries.at(-1);
    if (last === undefined) return;
    next = { main: last.main, sub: last.sub + 1 };
    // A compaction may overtake the scan, and the index has no state below the compact revision.
    const asOf = Math.max(revision, source.compactRevision);
    yield entries.map(({ main, sub, value }) => {
      const key = keyOf(value);
      const slot = index.find(key);
      const exists = slot !== none && index.locate(slot, asOf);
      const isLive = exists && index.foundMain === main && index.foundSubMark >> 1 === sub;
      return { key, sizeBytes: value.length, isLive };
    });
  }
}
