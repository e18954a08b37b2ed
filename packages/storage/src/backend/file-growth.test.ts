import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FileGrowth } from './file-growth.ts';

type Commit = readonly [bytes: number, bytesInUse: number, longReaders?: number];

/** The store is opened with 100 bytes, all in use. */
const strandedAfter = (...commits: Commit[]): number => strandedSince(100, commits);

function strandedSince(bytesInUse: number, commits: readonly Commit[]): number {
  const growth = new FileGrowth({ bytes: 100, bytesInUse, quotaBytes: 0 });
  for (const [bytes, bytesInUse, longReaders = 0] of commits)
    growth.committed({ bytes, bytesInUse, quotaBytes: 0 }, longReaders);
  return growth.strandedBytes;
}

const steps = (count: number, commit: (step: number) => Commit): Commit[] =>
  Array.from({ length: count }, (_, at) => commit(at + 1));

test('a file that grows with its data, or that has only been emptied, strands nothing', () => {
  assert.equal(strandedAfter(...steps(10, (step) => [100 + step, 100 + step])), 0);
  assert.equal(strandedAfter(...steps(10, () => [100, 10])), 0);
});

test('growth is excused while the freed pages are not reusable yet, and no longer', () => {
  const afterCompaction = (count: number) => steps(count, (step) => [100 + 5 * step, 10]);
  assert.equal(strandedAfter([100, 10], ...afterCompaction(3)), 0);
  assert.equal(strandedAfter([100, 10], ...afterCompaction(10)), 35);
});

test('growth is excused while a reader keeps the freed pages, and shortly afterwards', () => {
  const held = steps(20, (step) => [100 + step, 50, 1]);
  assert.equal(strandedAfter(...held, [121, 50], [122, 50]), 0);
  assert.ok(strandedAfter(...held, ...steps(20, (step) => [120 + step, 50])) > 10);
});

test('the free pages that a store was opened with count only once it has grown well past them', () => {
  const growing = (count: number) => steps(count, (step) => [100 + step, 50]);
  assert.equal(strandedSince(50, growing(5)), 5);
  assert.equal(strandedSince(50, growing(6)), 52);
});

test('pages that are reused after all are no longer stranded', () => {
  assert.equal(strandedSince(50, [...steps(6, (step) => [100 + step, 50]), [106, 104]]), 2);
});
