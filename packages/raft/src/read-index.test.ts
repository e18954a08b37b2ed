// A follower counts toward the quorum that confirms its own read.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8Bytes } from '@quorate/base';
import { newEntry, newMessage } from './messages.ts';
import { Cluster } from './testing/cluster.ts';
import { EntryType, MessageType } from './types.ts';

function ledByFirst(size: number, voters = size) {
  const cluster = new Cluster(size, { requesterConfirmsRead: true }, 1, voters);
  cluster.campaign(1);
  return cluster;
}

/** What node 1 responds to a request before it hears from anybody else. */
function immediateResponse(cluster: Cluster, from: bigint) {
  const entries = [newEntry(EntryType.EntryNormal, utf8Bytes('read'))];
  cluster.raw(1).step({ ...newMessage(MessageType.MsgReadIndex, 1n), from, entries });
  return cluster.raw(1).raft.messages.find(({ type }) => type === MessageType.MsgReadIndexResp);
}

test('the heartbeat round is skipped only if leader and requester are a quorum', () => {
  const three = ledByFirst(3);
  assert.equal(immediateResponse(three, 2n)?.index, three.raw(1).committed);
  assert.equal(immediateResponse(ledByFirst(4), 2n), undefined);
  assert.equal(immediateResponse(ledByFirst(5), 2n), undefined);
  assert.equal(immediateResponse(ledByFirst(4, 3), 4n), undefined, 'the requester is no voter');
  three.raw(1).readIndex(utf8Bytes('own'));
  assert.deepEqual(three.raw(1).raft.readStates, [], 'the leader does not count twice');
});

test("a follower that elected a successor drops the old leader's read index, also after a restart", () => {
  const cluster = ledByFirst(3);
  cluster.isolate(1);
  cluster.campaign(2);
  cluster.propose(2, 'newer');
  const stale = immediateResponse(cluster, 3n);
  assert.ok(stale !== undefined && stale.index < cluster.raw(2).committed);
  cluster.node(3).crash();
  cluster.node(3).start();
  cluster.raw(3).step(stale);
  assert.deepEqual(cluster.raw(3).raft.readStates, []);
});
