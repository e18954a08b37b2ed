import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RaftMessageType as Type } from '@quorate/proto';
import { append, Driver } from './testing/driver.ts';

test('a rejection names the last entry whose term the leader may share', () => {
  const node = new Driver({ entries: append(10, 1, 1, 1, 2, 2).entries });
  for (const [index, logTerm] of [
    [14, 1],
    [20, 2],
    [13, 3],
  ] as const)
    node.receive(Type.MsgApp, { term: 3, index, logTerm });
  assert.deepEqual(node.sent(Type.MsgAppResp, 'rejectHint'), [12, 14, 13]);
});

test('a snapshot that the log covers, or that omits this member, is only acknowledged', () => {
  const node = new Driver();
  for (const [index, voters] of [
    [9, [1n]],
    [20, [2n]],
    [12, [1n]],
  ] as const)
    node.receive(Type.MsgSnap, {
      snapshot: { metadata: { index, term: 1, confState: { voters: [...voters] } } },
    });
  assert.deepEqual(
    [node.sent(Type.MsgAppResp, 'index'), node.core.isInstallingSnapshot],
    [[10, 10, 12], false],
  );
});

test('each sync is acknowledged once, and a stalled one silences the responses to heartbeats', () => {
  const node = new Driver();
  node.holdsDisk = true;
  node.receive(Type.MsgApp, append(12, 1, 2));
  node.receive(Type.MsgApp, append(13, 2, 2));
  for (const heartbeats of [4, 1]) {
    node.wait(heartbeats);
    node.receive(Type.MsgHeartbeat);
  }
  assert.equal(node.sent(Type.MsgHeartbeatResp, 'term').length, 1);
  for (const index of [13, 14]) {
    node.finishWrite();
    node.turn();
    assert.deepEqual(node.sent(Type.MsgAppResp, 'index'), [index]);
  }
});
