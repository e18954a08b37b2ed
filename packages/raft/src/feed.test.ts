// What a leader sends to one follower. testing/driver.ts describes the initial state.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ConfChangeType, RaftMessageType as Type } from '@quorate/proto';
import { change, Driver, payload } from './testing/driver.ts';

test("a stale rejection does not move the follower's position back", () => {
  const node = new Driver().lead();
  node.propose(payload());
  node.receive(Type.MsgAppResp, { reject: true, index: 12, rejectHint: 11 });
  node.propose(payload());
  assert.deepEqual(node.sent(Type.MsgApp, 'index'), [13, 14]);
});

test('a full window opens again after its appends were lost', () => {
  for (const limits of [{ windowAppends: 2 }, { windowBytes: 300 }]) {
    const node = new Driver({ limits }).lead();
    for (let count = 0; count < 3; count++) node.propose(payload(100));
    node.wait(1);
    assert.deepEqual(node.sent(Type.MsgApp, 'index'), [13, 14]);
    node.receive(Type.MsgHeartbeatResp);
    assert.deepEqual(node.sent(Type.MsgApp, 'entries'), [[]]);
    node.receive(Type.MsgAppResp, { reject: true, index: 15, rejectHint: 13, logTerm: 3 });
    assert.deepEqual(node.sent(Type.MsgApp, 'index'), [13]);
  }
});

test('a lost snapshot is sent again, but only to a follower that responds', () => {
  for (const outcome of ['failed', 'delivered'] as const) {
    const node = new Driver().elect();
    node.receive(Type.MsgAppResp, { reject: true, index: 12 });
    assert.deepEqual(
      node.core.replication().map(({ awaitsSnapshot }) => awaitsSnapshot),
      [false, true, false],
    );
    node.turn((core) => core.snapshotEnded(2n, outcome));
    node.wait(3);
    assert.deepEqual(node.sent(Type.MsgSnap, 'term'), [3]);
    node.receive(Type.MsgHeartbeatResp);
    if (outcome === 'delivered') node.receive(Type.MsgAppResp, { reject: true, index: 10 });
    assert.deepEqual(node.sent(Type.MsgSnap, 'term'), [3]);
  }
});

test('a withheld entry travels in a snapshot, once it is applied and those before it are acknowledged', () => {
  for (const order of [
    [2n, 3n],
    [3n, 2n],
  ]) {
    const node = new Driver({
      firstWithheld: (id, _, batch) =>
        id === 2n ? batch.find(({ index }) => index === 15)?.index : undefined,
    }).lead();
    node.propose(payload(), payload(), payload());
    for (const from of order) {
      assert.deepEqual(node.sent(Type.MsgSnap, 'term'), []);
      node.receive(Type.MsgAppResp, { from, index: from === 2n ? 14 : 16 });
    }
    assert.deepEqual(node.sent(Type.MsgSnap, 'snapshot')[0]?.metadata.index, 16);
    assert.deepEqual(node.sent(Type.MsgApp, 'entries').flat(), [node.core.log.entryAt(14)]);
  }
});

test('the commit index travels alone only for a waiting client, a change or the last entry', () => {
  const node = new Driver({ commitDelayMs: 1 }).lead();
  node.wait(1);
  node.receive(Type.MsgProp, { term: 0, entries: [payload()] });
  node.propose(payload(), change(ConfChangeType.ConfChangeAddNode, 4n), payload());
  node.holdsApply = true;
  assert.deepEqual(node.sent(Type.MsgApp, 'commit'), [13, 13]);
  for (const index of [14, 15, 16, 17]) node.receive(Type.MsgAppResp, { index });
  assert.deepEqual(node.sent(Type.MsgApp, 'commit'), [14, 16, 17]);
});

test('an unreachable follower gets a heartbeat when it reconnects, and entries when it responds', () => {
  const node = new Driver().lead();
  node.turn((core) => core.unreachable(2n));
  node.propose(payload());
  node.turn((core) => core.reachable(2n));
  assert.deepEqual([node.sent(Type.MsgApp, 'index'), node.sent(Type.MsgHeartbeat, 'commit')], [[], [13]]);
  node.receive(Type.MsgHeartbeatResp);
  assert.deepEqual(node.sent(Type.MsgApp, 'index'), [13]);
});
