// Compares the readers with an array, for every short history of appends, overwrites and snapshots.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Disk } from '@quorate/base';
import { Entry } from '@quorate/proto';
import type { SegmentName } from './names.ts';
import { readContents } from './read.ts';
import { RecordWriter } from './record-writer.ts';
import { WalRemains } from './remains.ts';
import type { WalPosition } from './types.ts';

const MAX_INDEX = 5;
const CHANGES = 3;

interface History {
  readonly records: readonly (readonly ['entry' | 'snapshot' | 'commit', WalPosition])[];
  readonly term: number;
  /** The commit index is that of the last. */
  readonly snapshots: readonly WalPosition[];
  /** The index of the last snapshot that replaced the log, and the entries after it. */
  readonly base: number;
  readonly log: readonly WalPosition[];
}

function withEntry(history: History, entry: WalPosition): History {
  const log = [...history.log.filter(({ index }) => index < entry.index), entry];
  return { ...history, term: entry.term, log, records: [...history.records, ['entry', entry]] };
}

function withSnapshot(history: History, snapshot: WalPosition): History {
  const term = Math.max(history.term, snapshot.term);
  return {
    ...history,
    term,
    snapshots: [...history.snapshots, snapshot],
    records: [...history.records, ['snapshot', snapshot], ['commit', { index: snapshot.index, term }]],
  };
}

function* successors(history: History): Generator<History> {
  const { base, log, snapshots } = history;
  const last = base + log.length;
  const newest = snapshots.at(-1)!;
  // A store that is fetched again repeats its snapshot's record.
  yield withSnapshot(history, newest);
  for (let index = newest.index + 1; index <= MAX_INDEX; index++) {
    if (index <= last) yield withSnapshot(history, log[index - base - 1]!);
    // Only a new leader replaces entries.
    for (let term = history.term + Number(index <= last); term <= history.term + 1; term++) {
      if (index <= last + 1) yield withEntry(history, { index, term });
      yield { ...withSnapshot(history, { index, term }), base: index, log: [] };
    }
  }
}

const writer = new RecordWriter(0);
const file = {
  size: () => writer.length,
  read: (into: Uint8Array, offset: number, length: number, position: number) =>
    writer.buffer.copy(into, offset, position, Math.min(position + length, writer.length)),
  close() {},
};
const disk = { open: () => file } as unknown as Disk;
const segments = [{ name: 'only.wal' } as SegmentName];
const positions = (entries: Iterable<WalPosition>): string =>
  Array.from(entries, ({ index, term }) => `${index} of term ${term}`).join();

function check({ records, snapshots, base, log }: History): void {
  writer.clear();
  writer.crc = 0;
  writer.crcRecord();
  writer.metadata(Uint8Array.of(1));
  for (const [type, position] of records) {
    if (type === 'entry') writer.entry(Entry.create(position));
    else if (type === 'snapshot') writer.snapshot(position);
    else writer.hardState({ term: position.term, vote: 0n, commit: position.index });
  }
  const story = JSON.stringify(records);
  for (const from of snapshots) {
    const read = () => readContents(disk, 'wal', segments, from).contents.entries;
    const message = `from ${from.index} in ${story}`;
    if (from.index < base) assert.throws(read, { code: 'SLICE_OUT_OF_RANGE' }, message);
    else assert.equal(positions(read()), positions(log.slice(from.index - base)), message);
  }
  assert.equal(
    positions(new WalRemains(disk, 'wal', segments).entries(base, MAX_INDEX)),
    positions(log),
    story,
  );
}

test('a read from any snapshot returns exactly the entries that were not replaced, or refuses a gap', () => {
  let start = withSnapshot({ records: [], term: 1, snapshots: [], base: 0, log: [] }, { index: 0, term: 0 });
  for (const index of [1, 2, 3]) start = withEntry(start, { index, term: 1 });
  let histories = [start];
  for (let change = 0; change < CHANGES; change++) {
    histories = histories.flatMap((history) => [...successors(history)]);
    for (const history of histories) check(history);
  }
  assert.ok(histories.length > 1000);
});
