import assert from 'node:assert/strict';
import { test } from 'node:test';
import { putOp, request, TestPlace } from '../../member/testing/fixtures.ts';

test('createRaftNode still sees the configuration and the stored log, and can abort the start', async (t) => {
  const keepAlive = setInterval(() => {}, 1000);
  const place = new TestPlace();
  t.after(() => {
    clearInterval(keepAlive);
    place.remove();
  });
  const member = await place.start({ createRaftNode: () => ({}) });
  await request(member, putOp('a', '1'));
  await member.stop();
  const last = member.appliedIndex();
  const aborted = place.start({
    createRaftNode: ({ id, storage }) => {
      assert.deepEqual([id, storage.lastIndex()], [member.memberId, last]);
      assert.equal(storage.entries(1, last + 1, Infinity).length, last);
      throw new Error('not now');
    },
  });
  await assert.rejects(aborted, /not now/);
});
