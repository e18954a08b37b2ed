import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '@quorate/base/testing';
import { SNAPSHOT_LOG_BYTES } from '../limits.ts';
import { deleteOp, putOp, request, TestPlace, whenReady } from '../testing/fixtures.ts';

test('the counters follow commits, applies and snapshots', async (t) => {
  const place = new TestPlace();
  const member = await place.start({ snapshotCount: 10 });
  t.after(async () => {
    await member.stop();
    place.remove();
  });
  await whenReady(member);
  await Promise.all(Array.from({ length: 10 }, () => request(member, putOp('key', ''))));
  const { counters } = member;
  assert.deepEqual(
    [counters.proposalsCommitted, counters.proposalsApplied],
    [member.committedIndex(), member.appliedIndex()],
  );
  await until(() => counters.snapshotsSaved === 1);
});

test('a few large entries cause a snapshot', async (t) => {
  const place = new TestPlace();
  const member = await place.start();
  t.after(async () => {
    await member.stop();
    place.remove();
  });
  await whenReady(member);
  // Deleting an absent key fills the log, but not the store.
  const key = 'k'.repeat(1 << 20);
  const deletion = deleteOp(key);
  for (let bytes = 0; bytes < SNAPSHOT_LOG_BYTES; bytes += key.length) await request(member, deletion);
  await until(() => member.counters.snapshotsSaved > 0);
});
