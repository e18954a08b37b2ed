import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Entry } from '@quorate/proto';
import { assertPurgeable, assertRestartable } from './preconditions.ts';

test('a purge that leaves a gap, or deletes what recovery reads, is a bug', () => {
  const segments = [0, 40, 81].map((firstIndex, sequence) => ({ name: `${sequence}`, sequence, firstIndex }));
  assertPurgeable(segments, ['0', '1'], 81);
  assert.throws(() => assertPurgeable(segments, ['0', '1'], 80), /from the snapshot on/);
  assert.throws(() => assertPurgeable(segments, ['0', '1', '2'], 99), /from the snapshot on/);
  assert.throws(() => assertPurgeable(segments, ['1'], 99), /oldest first/);
});

test('a restart that drops a committed entry is a bug', () => {
  const entries = [Entry.create({ index: 6, term: 1 })];
  assertRestartable(5, entries, 6);
  assert.throws(() => assertRestartable(5, entries, 7), /every committed entry/);
  assert.throws(() => assertRestartable(6, entries, 6), /follow its snapshot/);
  assert.throws(() => assertRestartable(4, entries, 4), /no gap/);
});
