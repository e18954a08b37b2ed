// What becomes of requests that are under way when the leader changes.
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { errors } from '@quorate/base';
import { LeaseGrantRequest } from '@quorate/proto';
import { type Message, MessageType } from '@quorate/raft';
import type { Member } from '../member.ts';
import { putOp, readBarrier, request } from '../testing/fixtures.ts';
import { ELECTION_MS, Trio } from '../testing/trio.ts';

async function startTrio(t: TestContext) {
  const trio = new Trio();
  await trio.start();
  t.after(() => trio.stop());
  const [leader] = trio.leaders() as [Member];
  const [follower, other] = trio.members.filter((member) => member !== leader) as [Member, Member];
  /** What the promise has come to after `ms`. */
  const after = async (ms: number, promise: Promise<unknown>): Promise<unknown> => {
    let outcome: unknown = 'pending';
    promise.then(
      () => (outcome = 'done'),
      (error: unknown) => (outcome = error),
    );
    await trio.clock.advance(ms);
    return outcome;
  };
  return { trio, leader, follower, other, after };
}

test('a write that is forwarded during a leadership transfer is applied once', async (t) => {
  const { leader, follower, other, after } = await startTrio(t);
  const revision = leader.revision();
  const moved = leader.moveLeader(other.memberId);
  assert.equal(await after(500, Promise.all([moved, request(follower, putOp('a', ''))])), 'done');
  assert.equal(follower.revision(), revision + 1);
});

test('a write that is forwarded during a transfer that fails is applied by the old leader', async (t) => {
  const { trio, leader, follower, other, after } = await startTrio(t);
  trio.cutOff.add(other.memberId);
  leader.moveLeader(other.memberId).catch(() => {});
  assert.equal(await after(2 * ELECTION_MS, request(follower, putOp('a', ''))), 'done');
  assert.ok(leader.isLeader());
});

test('a forwarded write that was proposed again is not applied when its first copy arrives late', async (t) => {
  const { trio, leader, follower, other, after } = await startTrio(t);
  const revision = leader.revision();
  const delayed: Message[] = [];
  trio.onSend = (message) => message.type === MessageType.MsgProp && delayed.push(message);
  trio.cutOff.add(leader.memberId);
  assert.equal(await after(4 * ELECTION_MS, request(follower, putOp('a', ''))), 'done');
  trio.cutOff.clear();
  await trio.clock.advance(500);
  for (const member of [leader, follower, other]) member.receiver.step(delayed[0] as Message);
  await trio.clock.advance(500);
  assert.equal(leader.revision(), revision + 1);
});

test('a write is not proposed again if its leader might have passed it on', async (t) => {
  const { trio, leader, follower, after } = await startTrio(t);
  const revision = leader.revision();
  trio.posesAsGo = true;
  trio.cutOff.add(leader.memberId);
  assert.equal(
    await after(4 * ELECTION_MS, request(follower, putOp('a', ''))),
    errors.timeoutDueToLeaderFail,
  );
  assert.equal(follower.revision(), revision);
});

test("a deposed leader's uncommitted write is proposed again through its successor", async (t) => {
  const { trio, leader, follower, after } = await startTrio(t);
  const revision = leader.revision();
  trio.cutOff.add(leader.memberId);
  const written = request(leader, putOp('a', ''));
  assert.equal(await after(4 * ELECTION_MS, written), 'pending');
  trio.cutOff.clear();
  assert.equal(await after(ELECTION_MS, written), 'done');
  assert.equal(follower.revision(), revision + 1);
});

test('reads and renewals that wait for a partitioned leader turn to the next one', async (t) => {
  const { trio, leader, follower, after } = await startTrio(t);
  const grant = LeaseGrantRequest.create({ ID: 7n, TTL: 60 });
  await after(
    100,
    request(leader, { kind: 'leaseGrant', request: grant, raw: undefined, requester: undefined }),
  );
  trio.cutOff.add(leader.memberId);
  const ttls: number[] = [];
  follower.lease.keepAlive(7n, { cancelled: false, renewed: (ttl) => ttls.push(ttl), failed: assert.fail });
  assert.equal(await after(4 * ELECTION_MS, readBarrier(follower)), 'done');
  assert.deepEqual(ttls, [60]);
});
