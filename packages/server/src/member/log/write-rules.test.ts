import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ConfState, Entry, RaftSnapshot } from '@quorate/proto';
import type { Write } from '@quorate/raft';
import { assertSafeToWrite } from './write-rules.ts';

const synced = { term: 3, vote: 7n, commit: 5 };
const entry = (index: number, term: number) => ({ entries: [Entry.create({ index, term })] });
const snapshot = (index: number) => ({
  snapshot: RaftSnapshot.create({ metadata: { index, term: 3, confState: ConfState.create() } }),
});
const check =
  (state: Partial<typeof synced>, rest: Partial<Write> = {}) =>
  () =>
    assertSafeToWrite(
      { snapshot: undefined, entries: [], needsSync: true, hardState: { ...synced, ...state }, ...rest },
      synced,
      6,
    );

test('a write that would break a promise of the log does not reach the WAL', () => {
  assert.doesNotThrow(check({ term: 4, vote: 8n }));
  assert.doesNotThrow(check({ commit: 7 }, entry(7, 3)));
  assert.doesNotThrow(check({ commit: 7 }, snapshot(7)));
  assert.throws(check({ term: 2 }), /term never decreases/);
  assert.throws(check({ vote: 0n }), /vote lasts/);
  assert.throws(check({ commit: 4 }), /commit index never decreases/);
  assert.throws(check({}, entry(6, 3)), /never overwritten/);
  assert.throws(check({}, snapshot(6)), /never overwritten/);
  assert.throws(check({}, entry(7, 4)), /newer than the stored term/);
  assert.throws(check({ commit: 8 }, entry(7, 3)), /inside the log/);
  assert.throws(check({}, { ...snapshot(7), ...entry(8, 3) }), /without entries/);
});
