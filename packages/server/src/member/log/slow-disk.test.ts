// Proposals and apply during asynchronous syncs, which the tests end one at a time.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import type { DiskCallback } from '@quorate/base';
import { nodeDisk } from '@quorate/host';
import { MessageType } from '@quorate/raft';
import { Wal } from '@quorate/storage';
import type { Member } from '../member.ts';
import { putOp, request } from '../testing/fixtures.ts';
import { Trio } from '../testing/trio.ts';

async function slowTrio(t: TestContext) {
  const trio = new Trio();
  await trio.start();
  t.after(() => trio.stop());
  const [leader] = trio.leaders() as [Member];
  const first = request(leader, putOp('first', ''));
  await trio.clock.advance(200);
  await first;
  const syncs = new Map<Member, DiskCallback>();
  for (const member of trio.members) trio.at(member).syncAsync = (done) => syncs.set(member, done);
  const endSync = async (...members: Member[]): Promise<void> => {
    for (const member of members) {
      const done = syncs.get(member);
      syncs.delete(member);
      done?.(undefined);
    }
    await trio.clock.turns(10);
  };
  const acknowledged: string[] = [];
  const put = async (key: string, member = leader): Promise<void> => {
    request(member, putOp(key, '')).then(
      () => acknowledged.push(key),
      () => {},
    );
    await trio.clock.turns(10);
  };
  const release = (): Promise<void> => {
    for (const disk of trio.disks) disk.syncAsync = undefined;
    return endSync(...syncs.keys());
  };
  const followers = trio.members.filter((member) => member !== leader) as [Member, Member];
  return { trio, leader, followers, acknowledged, put, endSync, release };
}

test('a write that a quorum has synced does not wait for the sync of the next', async (t) => {
  const { trio, leader, followers, acknowledged, put, endSync, release } = await slowTrio(t);
  await put('a');
  await put('b');
  await endSync(leader);
  assert.deepEqual(acknowledged, []);
  await endSync(followers[0]);
  assert.deepEqual(acknowledged, ['a']);
  await trio.clock.advance(5);
  assert.deepEqual(
    followers.map((follower) => leader.revision() - follower.revision()),
    [0, 1],
  );
  await release();
});

test('a linearizable read does not wait for the sync of a write, even on a disk that has always been fast', async (t) => {
  const { trio, leader, acknowledged, put, release } = await slowTrio(t);
  await put('a');
  leader.readBarrier({ cancelled: false, ready: () => acknowledged.push('read'), failed: assert.ifError });
  await trio.clock.turns(10);
  assert.deepEqual(acknowledged, ['read']);
  await release();
});

test('a committed write is applied only by members that have synced it', async (t) => {
  const { trio, leader, followers, acknowledged, put, endSync, release } = await slowTrio(t);
  await put('a');
  await endSync(...followers);
  assert.deepEqual(acknowledged, []);
  await endSync(leader);
  assert.deepEqual(acknowledged, ['a']);
  await release();
  // The commit index reaches the WAL although no Ready carried it.
  await trio.clock.advance(500);
  const { directory } = await trio.restart(leader);
  const { hardState, entries } = Wal.read(nodeDisk, join(directory, 'member', 'wal'), { index: 0, term: 0 });
  assert.equal(hardState.commit, entries.at(-1)?.index);
});

for (const role of ['leader', 'follower']) {
  test(`a ${role} that syncs others' writes without a pause serves its own clients too`, async (t) => {
    const { leader, followers, acknowledged, put, endSync, release } = await slowTrio(t);
    const [own, busy] = role === 'leader' ? [leader, followers[0]] : [followers[0], leader];
    await put('other', busy);
    await put('own', own);
    for (let round = 0; round < 4; round++) {
      await put('other', busy);
      for (const member of [busy, busy, followers[1], own]) await endSync(member);
    }
    assert.ok(acknowledged.includes('own'));
    await release();
  });
}

test("a follower's requests do not wait for its next sync, but its acknowledgements do", async (t) => {
  const { trio, leader, followers, put, endSync, release } = await slowTrio(t);
  await put('a');
  await put('b');
  await endSync(leader);
  const sent: MessageType[] = [];
  trio.onSend = ({ from, type }) => from === followers[0].memberId && sent.push(type);
  followers[0].readBarrier({ cancelled: false, ready() {}, failed() {} });
  await put('c', followers[0]);
  assert.deepEqual(sent.splice(0), [MessageType.MsgReadIndex]);
  await endSync(followers[0]);
  assert.deepEqual(sent, [MessageType.MsgProp, MessageType.MsgAppResp]);
  await release();
});
