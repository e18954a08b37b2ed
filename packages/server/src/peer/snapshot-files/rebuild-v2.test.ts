import assert from 'node:assert/strict';
import { test } from 'node:test';
import { emptyBytes } from '@quorate/base';
import { nodeDisk } from '@quorate/host';
import { V2Request } from '@quorate/proto';
import { Snapshotter } from '@quorate/storage';
import type { RaftOp } from '../../contracts/member-api.ts';
import { dataPaths } from '../../datadir/data-dir.ts';
import { putOp, request, TestPlace, whenReady } from '../../member/testing/fixtures.ts';
import { stayAwake } from './testing/fixtures.ts';

stayAwake();

test('a snapshot without v2 data is completed from the backend, and later v2 writes are kept', async (t) => {
  const place = new TestPlace();
  t.after(() => place.remove());
  const snapshotter = new Snapshotter(nodeDisk, dataPaths(place.directory, undefined).snapDir);
  const first = await place.start({ snapshotCount: 1 });
  await whenReady(first);
  while (first.counters.snapshotsSaved === 0) await request(first, putOp('a', 'b'));
  await first.stop();
  const emptied = snapshotter.loadNewest();
  assert.ok(emptied !== undefined);

  const second = await place.start();
  await whenReady(second);
  const write = V2Request.create({ method: 'PUT', path: '/1/k', val: 'v' });
  await request(second, { kind: 'v2', request: write, raw: undefined, requester: undefined } as RaftOp);
  const members = second.membership.members();
  await second.stop();
  snapshotter.save({ ...emptied, data: emptyBytes });

  for (const round of ['rebuilt', 'restarted']) {
    const member = await place.start();
    await whenReady(member);
    assert.deepEqual(member.membership.members(), members, round);
    assert.equal(member.v2.valueAt('/1/k'), 'v', round);
    await member.stop();
    assert.ok(snapshotter.loadNewest()?.data.length, round);
  }
});
