import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '@quorate/base/testing';
import { putOp, request, TestPlace, whenReady } from '../testing/fixtures.ts';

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
