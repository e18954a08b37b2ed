import assert from 'node:assert/strict';
import { test } from 'node:test';
import { errors, utf8Bytes, utf8Text } from '@quorate/base';
import { AlarmAction, AlarmType } from '@quorate/proto';
import type { RaftOp } from '../../contracts/member-api.ts';
import type { Member } from '../member.ts';
import { putOp, request, whenReady } from '../testing/fixtures.ts';
import { Trio } from '../testing/trio.ts';
import { isPassive } from './passive-learner.ts';

const op = (kind: RaftOp['kind'], request: object) => ({ kind, request }) as RaftOp;

test('a member without a vote is passive unless its voters are known to run Quorate', () => {
  const [local, quorate, go, silent] = [1n, 2n, 3n, 4n];
  const among = (voters: bigint[], recorded?: string): boolean => {
    const softwareOf = (id: bigint) => (id === silent ? undefined : { isOurs: id === quorate });
    const context = { cluster: { localId: local }, transport: { softwareOf }, goRelease: { recorded } };
    return isPassive(context as Parameters<typeof isPassive>[0], voters);
  };
  for (const voters of [[], [silent], [go], [quorate, go]]) assert.equal(among(voters), true);
  for (const voters of [[local, go], [quorate], [quorate, silent]]) assert.equal(among(voters), false);
  assert.equal(among([quorate, silent], '3.5.5'), true);
});

test("a passive learner refuses its own proposals and withholds its digest, but passes on a client's request", async (t) => {
  const trio = new Trio();
  t.after(() => trio.stop());
  trio.version = '3.7.0';
  await trio.start({ strictReconfigCheck: false });
  const [leader] = trio.leaders() as [Member];
  const settled = async (outcome: Promise<unknown>) =>
    (await Promise.all([outcome, trio.clock.advance(500)]))[0];
  await settled(request(leader, op('memberAdd', { peerURLs: ['http://d:2380'], isLearner: true })));
  const learner = await trio.join('d');
  await trio.clock.advance(2000);
  // It first stores its history's ID, in a write that the test's clock does not wait for.
  await whenReady(learner);
  assert.notEqual(learner.receiver.report().digest, undefined);

  trio.posesAsGo = true;
  trio.cutOff.add(learner.memberId);
  await trio.clock.advance(200);
  assert.equal(utf8Text(learner.backend.get('cluster', utf8Bytes('quorateGoRelease'))!), '3.7.0');
  trio.cutOff.clear();
  await trio.clock.advance(500);
  assert.equal(learner.receiver.report().digest, undefined);
  const before = leader.committedIndex();
  const compaction = op('compaction', { revision: 1, physical: false });
  const alarm = op('alarm', {
    action: AlarmAction.ACTIVATE,
    memberID: learner.memberId,
    alarm: AlarmType.CORRUPT,
  });
  for (const own of [compaction, alarm, op('authDisable', {}), putOp('a', '1')])
    await settled(assert.rejects(request(learner, own), errors.notSupportedForLearner));
  assert.equal(leader.committedIndex(), before);
  await settled(
    new Promise((done, failed) => learner.propose(putOp('a', '1'), { cancelled: false, done, failed }, {})),
  );
  assert.equal(leader.committedIndex(), before + 1);

  await settled(request(leader, op('memberPromote', { id: learner.memberId })));
  await settled(request(learner, compaction));
  assert.equal(leader.kv.compactRevision, 1);
});
