// The Raft checkers report a broken rule in the step that breaks it, without a fault or a client that would expose it.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seededRandom } from '@quorate/base';
import { MemoryStorage, type Message, VoteResult } from '@quorate/raft';
import type { CheckedNode } from './checked-node.ts';
import { RaftChecker } from './cluster.ts';

/** Five voters without a network, led by the first. */
function startCluster() {
  const found: string[] = [];
  const checker = new RaftChecker((name) => found.push(name));
  const ids = [1n, 2n, 3n, 4n, 5n];
  const create = (id: bigint, storage = new MemoryStorage()) => {
    const host = { name: `m${id}`, disk: { crashed: false }, isRotten: false };
    const config = {
      id,
      storage,
      electionTicks: 10,
      heartbeatTicks: 1,
      maxInflightMessages: 8,
      random: seededRandom(1),
      requesterConfirmsRead: true,
    };
    return { host, storage, syncs: true, node: checker.createNode(host, config, () => {}) };
  };
  const members = ids.map((id) => create(id));
  const settle = (): void => {
    while (members.some(({ node }) => node.hasReady())) {
      const messages: Message[] = [];
      for (const { host, storage, syncs, node } of members) {
        const ready = node.ready();
        storage.append(ready.entries);
        if (syncs) checker.synced(host);
        for (const message of ready.messages) checker.sending(host, message);
        messages.push(...ready.messages);
        node.advance();
      }
      for (const message of messages) members[Number(message.to) - 1]!.node.step(message);
    }
  };
  for (const { node } of members) node.bootstrap(ids.map((id) => ({ id, context: new Uint8Array() })));
  settle();
  const [leader, follower] = members.map(({ node }) => node) as [CheckedNode, CheckedNode];
  leader.campaign();
  settle();
  assert.ok(leader.isLeader);
  const exercise = (): string | undefined => {
    leader.propose(Buffer.from('write'));
    follower.readIndex(Buffer.from('read'));
    settle();
    return found[0];
  };
  return { found, members, leader, follower, create, settle, exercise };
}

test('a correct cluster elects, commits and reads without a report', () => {
  const { leader, exercise } = startCluster();
  assert.equal(exercise(), undefined);
  assert.equal(leader.committed, 7);
});

test('a read that two of five voters confirm is reported', () => {
  const { leader, exercise } = startCluster();
  leader.raft.tracker.isQuorum = (ids) => ids.size >= 2;
  assert.equal(exercise(), 'read-index');
});

test('a commit without a quorum is reported', () => {
  const { leader, exercise } = startCluster();
  leader.raft.tracker.committedIndex = () => leader.lastIndex;
  assert.equal(exercise(), 'commit');
});

test('an acknowledgement before the sync is reported', () => {
  const { members, exercise } = startCluster();
  members[1]!.syncs = false;
  assert.equal(exercise(), 'persistence');
});

test('a restart without the vote is reported', () => {
  const { found, members, follower, create } = startCluster();
  const { storage } = members[1]!;
  storage.setHardState(follower.raft.hardState());
  create(2n, storage);
  assert.equal(found.length, 0);
  storage.setHardState({ ...follower.raft.hardState(), vote: 0n });
  create(2n, storage);
  assert.deepEqual(found, ['persistence']);
});

test('an election without a quorum is reported', () => {
  const { found, follower, settle } = startCluster();
  follower.raft.tracker.tallyVotes = () => ({ granted: 1, rejected: 0, result: VoteResult.won });
  follower.campaign();
  settle();
  assert.equal(found[0], 'election-safety');
});
