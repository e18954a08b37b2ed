import assert from 'node:assert/strict';
import { test } from 'node:test';
import { errors, systemClock } from '@quorate/base';
import { type SnapshotRequest, type SnapshotResponse, services } from '@quorate/proto';
import { GrpcRouter } from '@quorate/wire';
import { maxSnapshots, snapshotChunkBytes, snapshotStallMs } from '../limits.ts';
import { registerV3 } from '../register.ts';
import { FakeStream } from '../testing/fake-calls.ts';
import { createMemoryMember, testWorld } from '../testing/memory-member.ts';
import { startApi } from '../testing/test-api.ts';

test('a stalled snapshot download is eventually replaced by a new one', async () => {
  const member = await createMemoryMember();
  const router = new GrpcRouter();
  let lateMs = 0;
  const clock = { ...systemClock, nowMs: () => systemClock.nowMs() + lateMs };
  registerV3(router, member.api, { ...testWorld, clock });
  const ask = (highWaterBytes: number): FakeStream<SnapshotRequest, SnapshotResponse> => {
    const stream = new FakeStream(router, services.Maintenance.Snapshot);
    stream.highWaterBytes = highWaterBytes;
    stream.write({});
    return stream;
  };
  const stuck = Array.from({ length: maxSnapshots }, () => ask(1));
  for (const stream of stuck) await stream.until((received) => received.length === 1);
  assert.equal((await ask(1).ended()).message, errors.tooManyRequests.message);
  lateMs = snapshotStallMs - 5_000;
  stuck[1]?.drain();
  await stuck[1]?.until((received) => received.length === 2);
  lateMs = snapshotStallMs;
  assert.equal((await ask(Number.POSITIVE_INFINITY).ended()).code, 0);
  assert.notEqual((await stuck[0]?.ended())?.code, 0);
  assert.equal(stuck[1]?.status, undefined, 'one that is taken slowly goes on');
  stuck[1]?.cancel();
  await member.stop();
});

test('a snapshot download ends when its user loses the root role', async (t) => {
  const { router, auth, put } = await startApi(t);
  await put(['k'.repeat(2 * snapshotChunkBytes)]);
  auth.enable().apply('authUserGrantRole', { user: 'ann', role: 'root' });
  const stream = new FakeStream(router, services.Maintenance.Snapshot, { ':certificate': 'ann' });
  stream.highWaterBytes = 1;
  stream.write({});
  await stream.until((received) => received.length === 1);
  auth.apply('authUserRevokeRole', { name: 'ann', role: 'root' });
  stream.highWaterBytes = Number.POSITIVE_INFINITY;
  stream.drain();
  assert.equal((await stream.ended()).message, errors.permissionDenied.message);
  assert.equal(stream.received.length, 1);
});
