// What a cluster does around a change of leader or the loss of a member.
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { errors } from '@quorate/base';
import { InternalRaftRequest, services } from '@quorate/proto';
import { EntryType, MessageType, newMessage } from '@quorate/raft';
import { GrpcRouter } from '@quorate/wire';
import { registerV3 } from '../../api/v3/register.ts';
import { FakeStream, failure } from '../../api/v3/testing/fake-calls.ts';
import { testWorld } from '../../api/v3/testing/memory-member.ts';
import { MAX_EAGER_CHECKPOINTS } from '../../state/lease/limits.ts';
import type { Member } from '../member.ts';
import { request } from '../testing/fixtures.ts';
import { ELECTION_MS, Trio } from '../testing/trio.ts';

const internal = { raw: undefined, requester: undefined };
const hasLeader = { hasleader: 'true' };

async function startTrio(t: TestContext) {
  const trio = new Trio();
  t.after(() => trio.stop());
  trio.version = '3.7.0';
  await trio.start({ unsafeNoFsync: true });
  const leader = leaderOf(trio);
  const [first, second] = trio.members.filter((member) => member !== leader) as [Member, Member];
  return { trio, clock: trio.clock, leader, first, second };
}

const leaderOf = (trio: Trio): Member => trio.leaders()[0] as Member;

function moveLeader(trio: Trio): Promise<void> {
  const leader = leaderOf(trio);
  return leader.moveLeader((trio.members[(trio.members.indexOf(leader) + 1) % 3] as Member).memberId);
}

const renew = (member: Member): Promise<number> =>
  new Promise((renewed, failed) => member.lease.keepAlive(1n, { cancelled: false, renewed, failed }));

async function grant(member: Member, count: number, TTL: number): Promise<void> {
  await Promise.all(
    Array.from({ length: count }, (_, at) =>
      request(member, { kind: 'leaseGrant', request: { ID: BigInt(at + 1), TTL }, ...internal }),
    ),
  );
}

test('leases that expire together are revoked without waiting for further ticks', async (t) => {
  const { clock, leader } = await startTrio(t);
  await grant(leader, 4000, 2);
  await clock.advance(2500);
  await clock.turns(100);
  assert.equal(leader.lease.leases().length, 0);
});

for (const [periodSeconds, count] of [
  [1, 2],
  [4, 2],
  [7, 2],
  [2, MAX_EAGER_CHECKPOINTS + 1],
] as const) {
  test(`of ${count} leases only the renewed one survives a leader change every ${periodSeconds} s`, async (t) => {
    const { trio, clock, leader } = await startTrio(t);
    await grant(leader, count, 8);
    for (let second = 1; second <= periodSeconds + 12; second++) {
      await clock.advance(1000);
      if (second === 7) assert.equal(leader.lease.leases().length, count);
      if (second % 7 === 0) assert.equal(await renew(leaderOf(trio)), 8);
      if (second % periodSeconds === 0) await moveLeader(trio);
    }
    assert.deepEqual(leader.lease.leases(), [1n]);
  });
}

test('time without a leader does not count against a checkpointed lease', async (t) => {
  const { trio, clock, leader } = await startTrio(t);
  await grant(leader, 1, 8);
  await moveLeader(trio);
  await clock.advance(1000);
  for (const { memberId } of trio.members) trio.cutOff.add(memberId);
  await clock.advance(20_000);
  trio.cutOff.clear();
  await clock.advance(5000);
  assert.deepEqual(leaderOf(trio).lease.leases(), [1n]);
});

test('calls that require a leader wait for a fast election, and fail when none succeeds', async (t) => {
  const { trio, clock, leader, first, second } = await startTrio(t);
  const router = new GrpcRouter();
  const v3 = registerV3(router, first, { ...testWorld, clock, electionTimeoutMs: ELECTION_MS });
  t.after(() => v3.close());
  const key = Buffer.from('k');
  trio.cutOff.add(leader.memberId);
  for (const member of [first, second]) member.receiver.peerGone(leader.memberId);
  assert.equal(first.leaderId(), 0n);
  const watch = new FakeStream(router, services.Watch.Watch, hasLeader);
  const served = failure(router, services.KV.Put, { key, ignoreValue: true }, hasLeader);
  await clock.advance(ELECTION_MS);
  assert.equal((await served).message, errors.keyNotFound.message, 'it went through the log');
  assert.equal(watch.status, undefined);

  trio.cutOff.add(second.memberId);
  while (first.leaderId() !== 0n) await clock.advance(100);
  const refused = failure(router, services.KV.Put, { key }, hasLeader);
  await clock.advance(2 * ELECTION_MS);
  assert.equal((await refused).message, errors.noLeader.message);
});

for (const [fault, withinMs] of [
  ['disconnects', 100],
  ['goes silent', ELECTION_MS + 100],
] as const) {
  test(`a stopping leader turns to the other member when its transferee ${fault}`, async (t) => {
    const { trio, clock, leader } = await startTrio(t);
    trio.onSend = ({ type, to }) => {
      if (type !== MessageType.MsgTimeoutNow || trio.cutOff.size > 0) return;
      trio.cutOff.add(to);
      if (fault === 'disconnects') trio.disconnected.add(to);
    };
    const stopped = t.mock.fn();
    void leader.stop().then(stopped);
    await clock.turns(1);
    await clock.advance(withinMs);
    assert.equal(stopped.mock.callCount(), 1);
    assert.deepEqual(
      trio.leaders().map((member) => member === leader),
      [false],
    );
  });
}

test('a member is added while a voter is down only if the larger cluster keeps its quorum', async (t) => {
  const { trio, clock, leader, first } = await startTrio(t);
  const add = (name: string) =>
    request(leader, {
      kind: 'memberAdd',
      request: { peerURLs: [`http://${name}:2380`], isLearner: false },
      ...internal,
    });
  await clock.advance(5000);
  trio.disconnected.add(first.memberId);
  await assert.rejects(add('d'), errors.unhealthy);
  trio.disconnected.clear();
  await add('d');
  for (const { id, name } of leader.membership.members()) if (name === '') trio.disconnected.add(id);
  await add('e');
  assert.equal(leader.membership.members().length, 5);
});

test('a member whose log lacks what it acknowledged exits with advice', async (t) => {
  const { trio, clock, leader, first } = await startTrio(t);
  trio.cutOff.add(first.memberId);
  const heartbeat = { ...newMessage(MessageType.MsgHeartbeat, first.memberId), from: leader.memberId };
  for (let beat = 0; beat <= 10; beat++) {
    assert.equal(first.isStopping(), false);
    first.receiver.step({ ...heartbeat, term: leader.term(), commit: 1000 });
    await clock.advance(100);
  }
  assert.match(first.failure?.message ?? '', /wiped or rolled back.*etcdctl member remove [0-9a-f]+/);
});

test('a stalled leader counts one late heartbeat per peer', async (t) => {
  const { clock, leader, first } = await startTrio(t);
  clock.skip(300);
  await clock.advance(1000);
  assert.deepEqual(
    [leader, first].map(({ counters }) => counters.heartbeatSendFailures),
    [2, 0],
  );
});

test('while a version is unknown, metadata entries hold both the v2 and the v3 form', async (t) => {
  const trio = new Trio();
  t.after(() => trio.stop());
  const written = new Map<number, Uint8Array>();
  trio.onSend = ({ entries }) => {
    for (const { type, index, data } of entries)
      if (type === EntryType.EntryNormal && index > 0 && data.length > 0) written.set(index, data);
  };
  await trio.start();
  const forms = [...written.values()].map((data) => {
    const { v2, clusterVersionSet, clusterMemberAttrSet } = InternalRaftRequest.decode(data);
    return `${v2?.method} ${clusterVersionSet?.ver ?? clusterMemberAttrSet?.memberAttributes?.name}`;
  });
  assert.deepEqual(forms.sort(), ['PUT 3.0.0', 'PUT a', 'PUT b', 'PUT c']);
});
