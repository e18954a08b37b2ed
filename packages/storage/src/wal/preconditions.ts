// What the WAL requires of its caller. A violation would write a log that cannot be read back, so it is caught first.
import { assert } from '@quorate/base';
import type { Entry } from '@quorate/proto';
import type { SegmentName } from './names.ts';

/** Entries are consecutive, their terms never fall, and the first leaves no gap after `lastIndex`. */
export function assertAppendable(entries: readonly Entry[], lastIndex: number): void {
  let previous = entries[0];
  if (previous === undefined) return;
  assert(previous.index >= 1 && previous.index <= lastIndex + 1, 'saved entries leave no gap in the WAL');
  for (let at = 1; at < entries.length; at++) {
    const entry = entries[at] as Entry;
    assert(entry.index === previous.index + 1, 'saved entries have consecutive indexes');
    assert(entry.term >= previous.term, 'the terms of saved entries never fall');
    previous = entry;
  }
}

/**
 * `Wal.restartAt` hides all earlier segments from recovery, so the snapshot and the entries after it must cover the commit index.
 */
export function assertRestartable(snapshotIndex: number, entries: readonly Entry[], commit: number): void {
  assertAppendable(entries, snapshotIndex);
  assert(
    entries.every(({ index }) => index > snapshotIndex),
    'the entries of a restarted WAL follow its snapshot',
  );
  assert(commit <= snapshotIndex + entries.length, 'a restarted WAL keeps every committed entry');
}

/**
 * Recovery from a snapshot starts at a segment whose first index is at most the snapshot's, and reads all later ones. For example,
 * with segments that start at 0, 40 and 81, a snapshot at 80 allows only the first to be deleted.
 */
export function assertPurgeable(
  segments: readonly SegmentName[],
  names: readonly string[],
  snapshotIndex: number,
): void {
  if (names.length === 0) return;
  assert(
    names.every((name, at) => name === segments[at]?.name),
    'WAL segments are purged oldest first',
  );
  const firstKept = segments[names.length];
  assert(
    firstKept !== undefined && firstKept.firstIndex <= snapshotIndex,
    'a purge keeps the WAL from the snapshot on',
  );
}
