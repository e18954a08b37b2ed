// A follower's log, and invalid input. testing/driver.ts describes the initial state.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seededRandom } from '@quorate/base';
import { EntryType, RaftMessageType as Type } from '@quorate/proto';
import { append, Driver, payload } from './testing/driver.ts';

test('a delayed append keeps the matching entries after it', () => {
  const node = new Driver();
  node.receive(Type.MsgApp, append(10, 1, 1));
  assert.deepEqual([node.core.log.last, node.writes], [12, []]);
});

test('a follower commits only what the append has verified', () => {
  const node = new Driver();
  node.receive(Type.MsgApp, { ...append(11, 1), commit: 12 });
  assert.deepEqual(node.core.log.committed, 11);
});

test('a heartbeat that commits beyond the log is reported, and only its term and leader are adopted', () => {
  const node = new Driver();
  assert.deepEqual(node.receive(Type.MsgHeartbeat, { term: 3, commit: 13 }), { kind: 'commit-beyond-log' });
  assert.deepEqual([node.core.term, node.core.leader, node.core.log.committed], [3, 2n, 10]);
  assert.deepEqual(node.sent(Type.MsgHeartbeatResp, 'term'), []);
});

test('a member that may not append drops entries, but responds to heartbeats', () => {
  const node = new Driver();
  node.core.setEligibility({ mayAppend: false });
  node.receive(Type.MsgApp, append(12, 1, 2));
  node.receive(Type.MsgHeartbeat);
  assert.deepEqual([node.core.log.last, node.sent(Type.MsgHeartbeatResp, 'term')], [12, [2]]);
});

test('a joint change is refused as a proposal, and fatal if it is committed', () => {
  const node = new Driver();
  const entry = { ...payload(), type: EntryType.EntryConfChangeV2, index: 13, term: 2 };
  node.receive(Type.MsgApp, { ...append(12, 1), entries: [entry] });
  assert.deepEqual(node.propose(entry), 'invalid');
  assert.throws(() => node.receive(Type.MsgHeartbeat, { commit: 13 }), /FatalError: committed entry 13/);
});

test('an invalid message is reported and changes nothing', () => {
  const snapshot = (term: number, voters: bigint[], learners: bigint[] = []) => ({
    snapshot: { metadata: { index: 20, term, confState: { voters, learners } } },
  });
  const node = new Driver();
  for (const [type, fields] of [
    [99, {}],
    [Type.MsgApp, { from: 0n }],
    [Type.MsgApp, { to: 3n }],
    [Type.MsgApp, { rejectHint: 2 ** 52 }],
    [Type.MsgApp, { responses: [{}] }],
    [Type.MsgApp, append(12, 1, 0)],
    [Type.MsgApp, append(12, 1, 6)],
    [Type.MsgApp, append(12, 1, 3, 2)],
    [Type.MsgApp, snapshot(2, [1n])],
    [Type.MsgHeartbeat, append(12, 1, 2)],
    [Type.MsgSnap, {}],
    [Type.MsgSnap, snapshot(6, [1n])],
    [Type.MsgSnap, snapshot(2, [], [1n])],
    [Type.MsgSnap, snapshot(2, [1n], [1n])],
    [Type.MsgReadIndex, { term: 0 }],
    [Type.MsgReadIndexResp, {}],
  ] satisfies Parameters<Driver['receive']>[])
    assert.deepEqual(node.receive(type, { term: 5, ...fields })?.kind, 'invalid');
  assert.deepEqual([node.core.term, node.writes], [2, []]);
});

test('no sequence of messages reaches an assertion', () => {
  for (let seed = 1; seed <= 200; seed++) {
    const { nextBelow } = seededRandom(seed);
    const node = seed % 2 === 0 ? new Driver() : new Driver().elect();
    const index = () => Math.max(0, node.core.log.last + 1 - nextBelow(6));
    const term = () => Math.max(0, node.core.term - nextBelow(4));
    for (let step = 0; step < 60; step++) {
      const type = nextBelow(19);
      const metadata = { index: index(), term: term(), confState: { voters: [1n, 2n] } };
      const fields = {
        ...append(index(), term(), ...Array.from({ length: nextBelow(2) }, term)),
        ...(type === Type.MsgSnap && { snapshot: { metadata } }),
        from: BigInt(1 + nextBelow(4)),
        term: nextBelow(5) > 0 ? node.core.term : nextBelow(node.core.term + 2),
        commit: index(),
        reject: nextBelow(2) === 0,
        rejectHint: index(),
      };
      node.holdsDisk = nextBelow(2) === 0;
      node.nowMs += nextBelow(50);
      assert.doesNotThrow(() => node.receive(type, fields), `seed ${seed}`);
    }
  }
});

test('a turn delivers a bounded batch, and the next one continues', () => {
  const node = new Driver({ limits: { applyBytes: 1 } });
  node.holdsApply = true;
  node.holdsDisk = true;
  node.receive(Type.MsgHeartbeat, { commit: 12 });
  assert.equal(node.unapplied.length, 1);
  node.turn();
  assert.equal(node.unapplied.length, 2);
});
