// What waits for the disk, and what a restart recovers. testing/driver.ts describes the initial state.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ConfChangeType, RaftMessageType as Type } from '@quorate/proto';
import { append, change, Driver, payload } from './testing/driver.ts';

test('a vote is sent only when it is durable', () => {
  const node = new Driver();
  node.holdsDisk = true;
  node.receive(Type.MsgVote, append(12, 1));
  assert.deepEqual(node.sent(Type.MsgVoteResp, 'reject'), []);
  node.finishWrite();
  assert.deepEqual(node.sent(Type.MsgVoteResp, 'reject'), [false]);
});

test('an acknowledgement covers only durable entries, and a heartbeat response does not wait', () => {
  const node = new Driver();
  node.holdsDisk = true;
  node.receive(Type.MsgApp, append(12, 1, 2));
  node.receive(Type.MsgApp, append(13, 2, 2));
  node.receive(Type.MsgHeartbeat);
  assert.deepEqual(node.sent(Type.MsgHeartbeatResp, 'term'), [2]);
  for (const index of [13, 14]) {
    assert.deepEqual(node.sent(Type.MsgAppResp, 'index'), []);
    node.finishWrite();
    assert.deepEqual(node.sent(Type.MsgAppResp, 'index'), [index]);
  }
});

test('a leader sends an entry at once, but counts its own copy only when it is durable', () => {
  const node = new Driver().lead();
  node.holdsDisk = true;
  node.propose(payload());
  assert.deepEqual(node.sent(Type.MsgApp, 'index'), [13]);
  node.receive(Type.MsgAppResp, { index: 14 });
  assert.deepEqual(node.core.log.committed, 13);
  node.finishWrite();
  assert.deepEqual(node.core.log.committed, 14);
});

test('a write that finishes after a truncation proves nothing about the new entries', () => {
  const node = new Driver();
  node.holdsDisk = true;
  node.receive(Type.MsgApp, append(12, 1, 2));
  node.receive(Type.MsgApp, { ...append(12, 1, 3), term: 3, commit: 13 });
  node.finishWrite();
  assert.deepEqual([node.core.log.durable, node.sent(Type.MsgAppResp, 'term')], [12, []]);
  assert.deepEqual(node.writes.at(-1)?.entries, append(12, 1, 3).entries);
  node.finishWrite();
  assert.deepEqual(node.sent(Type.MsgAppResp, 'term'), [3]);
});

test('a write that finishes after a snapshot arrived delivers nothing, and the snapshot is the last write', () => {
  const node = new Driver();
  node.receive(Type.MsgHeartbeat, { commit: 12 });
  node.holdsDisk = true;
  node.holdsApply = true;
  node.receive(Type.MsgApp, { ...append(12, 1, 2), commit: 13 });
  node.receive(Type.MsgSnap, {
    snapshot: { metadata: { index: 20, term: 2, confState: { voters: [1n, 2n] } } },
  });
  node.holdsDisk = false;
  node.receive(Type.MsgApp, append(13, 2, 2));
  node.wait(30);
  assert.deepEqual([node.unapplied, node.core.log.last, node.core.role], [[], 13, 'follower']);
  assert.deepEqual(
    node.writes.map(({ snapshot }) => snapshot?.metadata.index),
    [undefined, undefined, 20],
  );
});

test('the commit index is synced only for a membership change, which waits for that', () => {
  const node = new Driver();
  node.receive(Type.MsgApp, {
    ...append(12, 1),
    entries: [{ ...change(ConfChangeType.ConfChangeAddNode, 4n), index: 13, term: 2 }],
  });
  node.receive(Type.MsgHeartbeat, { commit: 12 });
  node.holdsDisk = true;
  node.holdsApply = true;
  node.receive(Type.MsgHeartbeat, { commit: 13 });
  assert.deepEqual(
    node.writes.map(({ needsSync }) => needsSync),
    [true, false, true],
  );
  assert.deepEqual(node.unapplied, []);
  node.finishWrite();
  assert.deepEqual(node.unapplied.length, 1);
});

test('after a torn write, the log supplies the term and the commit of all changes but the last', () => {
  const { core } = new Driver({
    entries: [11, 12, 13].map((index) => ({
      ...change(ConfChangeType.ConfChangeAddNode, 4n),
      index,
      term: 4,
    })),
  });
  assert.deepEqual([core.term, core.log.committed], [4, 12]);
});

test('a follower whose disk has stalled does not respond to heartbeats until the write ends', () => {
  const node = new Driver();
  node.holdsDisk = true;
  node.receive(Type.MsgApp, append(12, 1, 2));
  node.wait(5);
  node.receive(Type.MsgHeartbeat);
  assert.deepEqual(node.sent(Type.MsgHeartbeatResp, 'term'), []);
  node.finishWrite();
  node.receive(Type.MsgHeartbeat);
  assert.deepEqual(node.sent(Type.MsgHeartbeatResp, 'term'), [2]);
});

test('the target of a transfer does not depose its leader with a term that it cannot store', () => {
  const node = new Driver();
  node.holdsDisk = true;
  node.receive(Type.MsgTimeoutNow);
  node.receive(Type.MsgHeartbeat, { term: 2 });
  assert.deepEqual([node.core.term, node.sent(Type.MsgAppResp, 'term')], [3, []]);
});
