import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { test } from 'node:test';
import { errors, GrpcCode } from '@quorate/base';
import { services } from '@quorate/proto';
import type { KeepAliveSink } from '../../../contracts/member-api.ts';
import { maxConcurrentKeepAlives, maxDistantKeepAlives, maxPendingKeepAlives } from '../limits.ts';
import { call, FakeStream } from '../testing/fake-calls.ts';
import { startApi } from '../testing/test-api.ts';

/** Renewals end when the test says so. */
async function setUp(t: TestContext) {
  const api = await startApi(t);
  const renewals: KeepAliveSink[] = [];
  api.member.lease.keepAlive = (_id, sink) => renewals.push(sink);
  const open = (count: number, headers = {}) => {
    const stream = new FakeStream(api.router, services.Lease.LeaseKeepAlive, headers);
    for (let id = 1; id <= count; id++) stream.write({ ID: BigInt(id) });
    return stream;
  };
  const renew = (count: number): void => {
    for (let at = 0; at < count; at++) renewals.shift()!.renewed(5);
  };
  return { ...api, renewals, open, renew };
}

test('a keep-alive stream fails at once, unless a retrying client has yet to send its first request', async (t) => {
  const { server, open } = await setUp(t);
  const [used, unused] = [open(1, { 'quorate-retries': 'true' }), open(0, { 'quorate-retries': 'true' })];
  server.close();
  assert.deepEqual([used.status?.code, unused.status?.code], [GrpcCode.Unavailable, undefined]);
  unused.write({ ID: 1n });
  assert.deepEqual(unused.status, used.status);
});

test('a failure, a cancellation, a malformed request or a denial ends the renewals of a stream', async (t) => {
  const { auth, renewals, open, replace } = await setUp(t);
  const streams = [open(1), open(1), open(1), open(1)] as const;
  renewals[0]!.failed(errors.noLeader);
  streams[1].cancel();
  streams[2].writeRaw(Uint8Array.of(8));
  auth.enable();
  for (const stream of streams) stream.write({ ID: 2n });
  await replace();
  assert.deepEqual(
    streams.map(({ status }) => status?.code),
    [errors.noLeader.code, undefined, GrpcCode.Internal, errors.userEmpty.code],
  );
  assert.deepEqual(
    renewals.map(({ cancelled }) => cancelled),
    [true, true, true, true],
  );
});

test('reading pauses at the limit of pending renewals, and resumes at half of it', async (t) => {
  const { renewals, open, renew, settle } = await setUp(t);
  const stream = open(maxPendingKeepAlives - 1);
  assert.deepEqual([stream.paused, renewals.length], [false, maxConcurrentKeepAlives]);
  stream.write({ ID: 1n });
  for (const [count, isPaused] of [
    [maxPendingKeepAlives / 2 - maxConcurrentKeepAlives - 1, true],
    [1, false],
  ] as const) {
    renew(count);
    await settle();
    assert.equal(stream.paused, isPaused);
  }
});

test('a distant follower renews many leases of a stream at once, and still pauses a flood', async (t) => {
  const { member, renewals, open, settle } = await setUp(t);
  Object.assign(member.lease, { batchesOverLongLink: () => true });
  const stream = open(maxPendingKeepAlives);
  await settle();
  assert.deepEqual([stream.paused, renewals.length], [true, maxDistantKeepAlives]);
});

test('a client that reads nothing gets no further renewals, and its stream ends after the last response', async (t) => {
  const { renewals, open, renew } = await setUp(t);
  const stream = open(1);
  stream.highWaterBytes = 0;
  renew(1);
  stream.write({ ID: 2n });
  stream.onHalfClose?.();
  assert.equal(renewals.length, 0);
  stream.drain();
  renew(1);
  assert.deepEqual([stream.received.length, stream.status], [2, undefined]);
  stream.drain();
  assert.equal(stream.status?.code, GrpcCode.OK);
});

test('pending renewals are repeated after a snapshot, although their token has expired', async (t) => {
  const { auth, open, renew, replace } = await setUp(t);
  const stream = open(2, { token: await auth.enable().access.authenticator.login('ann', 'ann') });
  stream.onHalfClose?.();
  await replace(() => auth.clock.skip(3_600_000));
  renew(4);
  assert.deepEqual(
    [stream.received.map(({ ID }) => ID), stream.status?.code, stream.state],
    [[1n, 2n], GrpcCode.OK, undefined],
  );
});

test('a flood that was paused before a snapshot is paused again after it', async (t) => {
  const { open, replace } = await setUp(t);
  const stream = open(3 * maxPendingKeepAlives);
  await replace();
  // As the client gate does, once the next handler has the stream.
  stream.resume();
  assert.equal(stream.paused, true);
});

test('a grant records its owner', async (t) => {
  const { member, router } = await setUp(t);
  const { mock } = t.mock.method(member.lease, 'setOwner');
  await call(router, services.Lease.LeaseGrant, { ID: 7n });
  assert.deepEqual(mock.calls[0]?.arguments, [7n, '127.0.0.1 ']);
});

test('a call that arrives during a list of leases gets a later list', async (t) => {
  const { member, router } = await startApi(t);
  const list = () => call(router, services.Lease.LeaseLeases, {});
  const later: ReturnType<typeof list>[] = [];
  let lists = 0n;
  member.lease.leasesInSteps = function* () {
    yield [++lists];
    if (lists === 1n) later.push(list(), list());
    yield [];
    yield [9n];
  };
  const responses = [await list(), ...(await Promise.all(later))];
  const [first, ...others] = responses.map(({ leases }) => leases.map(({ ID }) => ID));
  assert.deepEqual(first, [1n, 9n]);
  assert.deepEqual(
    others.map(([number = 0n, last]) => number > 1n && last),
    [9n, 9n],
  );
});
