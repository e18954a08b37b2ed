import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RecentSyncs } from './recent-syncs.ts';

test('the quantiles follow the latest syncs, and forget them after five minutes', () => {
  const syncs = new RecentSyncs();
  const after = (count: number, durationMs: number, nowMs = 0): number[] => {
    for (let added = 0; added < count; added++) syncs.add(durationMs, nowMs);
    return syncs.samples(nowMs).map(([, seconds]) => seconds);
  };
  assert.deepEqual(after(9, 100), [0, 0]);
  assert.deepEqual(after(5000, 1), [0.001, 0.001]);
  assert.deepEqual(after(30, 300), [0.3, 0.3]);
  assert.deepEqual(after(30, 1), [0.001, 0.3]);
  assert.deepEqual(after(0, 0, 301_000), [0, 0]);
});
