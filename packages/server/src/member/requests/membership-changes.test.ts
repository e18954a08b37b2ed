import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { errors, utf8Bytes } from '@quorate/base';
import { ConfChange } from '@quorate/proto';
import { ConfChangeType, EntryType, MessageType, newEntry, newMessage } from '@quorate/raft';
import type { MembershipResult, RaftOp } from '../../contracts/member-api.ts';
import { encodeMember, encodePromotion, newMember } from '../../state/membership/cluster-member.ts';
import type { Member } from '../member.ts';
import { putOp, request, TestPlace, whenReady } from '../testing/fixtures.ts';
import { Trio } from '../testing/trio.ts';

const keepAlive = setInterval(() => {}, 1000);
after(() => clearInterval(keepAlive));

const op = <K extends RaftOp['kind']>(kind: K, given: Extract<RaftOp, { kind: K }>['request']): RaftOp =>
  ({ kind, request: given, raw: undefined, requester: undefined }) as unknown as RaftOp;

const learner = (port: number) =>
  newMember('', [`http://go:${port}`], '', { addedAtSeconds: port, isLearner: true });

/** Asks a leader for a change as another member does. */
function ask(leader: Member, type: ConfChangeType, nodeID: bigint, context: string): void {
  const change = ConfChange.create({ ID: 99n, type, nodeID, context: utf8Bytes(context) });
  const entries = [newEntry(EntryType.EntryConfChange, ConfChange.encode(change))];
  leader.receiver.step({ ...newMessage(MessageType.MsgProp, leader.memberId), from: 77n, entries });
}

/** Has a leader put a change into the log as another member made it, and waits until it is applied. */
async function passOn(leader: Member, type: ConfChangeType, nodeID: bigint, context: string): Promise<void> {
  ask(leader, type, nodeID, context);
  await request(leader, putOp('behind', 'it'));
}

test("a learner's URL update from Go etcd 3.4 is applied as that version applies it", async () => {
  const place = new TestPlace();
  const member = await place.start({ strictReconfigCheck: false, clusterVersionLimit: '3.4' });
  await whenReady(member);
  const { ConfChangeAddNode, ConfChangeAddLearnerNode, ConfChangeUpdateNode } = ConfChangeType;
  const [moved, second] = [learner(1), learner(2)];
  await passOn(member, ConfChangeAddLearnerNode, moved.id, encodeMember(moved));
  // Without the flag, which makes a voter of it in the list of members; for raft it stays a learner.
  await passOn(member, ConfChangeUpdateNode, moved.id, `{"id":${moved.id},"peerURLs":["http://go:3"]}`);
  assert.equal(member.membership.member(moved.id)?.isLearner, false);
  assert.deepEqual(member.receiver.appliedState().confState.learners, [moved.id]);
  await passOn(member, ConfChangeAddNode, moved.id, encodePromotion(moved.id));
  assert.deepEqual(
    member.receiver.appliedState().confState.learners,
    [moved.id],
    'only a learner is promoted',
  );
  await passOn(member, ConfChangeAddLearnerNode, second.id, encodeMember(second));
  assert.equal(member.membership.member(second.id)?.isLearner, true, 'there is room for one learner');
  // Who is the last voter is for raft to say.
  await assert.rejects(
    request(member, op('memberRemove', { id: member.memberId })),
    (error) => error === errors.memberNotEnoughStarted,
  );
  await member.stop();
  place.remove();
});

test('a forwarded membership change waits for the previous one, which the follower may have applied already', async () => {
  const place = new TestPlace();
  const member = await place.start({ strictReconfigCheck: false, maxLearners: 3 });
  await whenReady(member);
  const added = [learner(1), learner(2), learner(3)];
  for (const one of added) ask(member, ConfChangeType.ConfChangeAddLearnerNode, one.id, encodeMember(one));
  for (let round = 0; round < 100 && member.membership.members().length < 4; round++) {
    await request(member, putOp('round', `${round}`));
    await sleep(10);
  }
  assert.equal(member.membership.members().length, 4);
  await member.stop();
  place.remove();
});

test('a learner stays one when its URLs change through a member that had not heard of it', async () => {
  const trio = new Trio();
  await trio.start({ strictReconfigCheck: false });
  const [leader] = trio.leaders() as [Member];
  const behind = trio.members.find((member) => member !== leader) as Member;
  trio.cutOff.add(behind.memberId);
  const adding = request<MembershipResult>(
    leader,
    op('memberAdd', { peerURLs: ['http://d:1'], isLearner: true }),
  );
  await trio.clock.turns(30);
  const id = (await adding).member?.id as bigint;
  trio.cutOff.delete(behind.memberId);
  assert.equal(behind.membership.member(id), undefined);
  assert.equal(behind.leaderId(), leader.memberId);
  const updating = request<MembershipResult>(behind, op('memberUpdate', { id, peerURLs: ['http://d:2'] }));
  await trio.clock.advance(500);
  const { member } = await updating;
  assert.deepEqual([member?.isLearner, member?.peerURLs], [true, ['http://d:2']]);
  const unknown = request(behind, op('memberUpdate', { id: 5n, peerURLs: ['http://d:3'] }));
  const refused = assert.rejects(unknown, (error) => error === errors.memberNotFound);
  await trio.clock.advance(500);
  await refused;
  await trio.stop();
});

for (const role of ['leader', 'follower']) {
  test(`concurrent membership changes through the ${role} take turns, and none is dropped`, async (t) => {
    const trio = new Trio();
    await trio.start({ strictReconfigCheck: false, maxLearners: 3 });
    t.after(() => trio.stop());
    const [leader] = trio.leaders() as [Member];
    const via = trio.members.find((member) => (member === leader) === (role === 'leader')) as Member;
    const outcomes: unknown[] = [];
    const add = (port: number): void =>
      void request(via, op('memberAdd', { peerURLs: [`http://d:${port}`], isLearner: true })).then(
        () => outcomes.push('added'),
        (error: Error) => outcomes.push(error.message),
      );
    add(1);
    add(2);
    await trio.clock.turns(1);
    add(3);
    await trio.clock.advance(10_000);
    assert.deepEqual(outcomes, ['added', 'added', 'added']);
  });
}
