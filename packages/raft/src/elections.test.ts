// Campaigns, eligibility and time. testing/driver.ts describes the initial state.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ConfChangeType, RaftMessageType as Type } from '@quorate/proto';
import { append, change, Driver } from './testing/driver.ts';

test('a member does not campaign while a committed change is unapplied', () => {
  const node = new Driver({
    entries: [{ ...change(ConfChangeType.ConfChangeAddNode, 4n), index: 11, term: 1 }],
  });
  node.holdsApply = true;
  node.receive(Type.MsgHeartbeat, { commit: 11 });
  node.receive(Type.MsgTimeoutNow);
  node.wait(30);
  assert.deepEqual([node.core.campaign(), node.core.term], [false, 2]);
  node.apply();
  assert.ok(node.core.campaign());
});

test("a pause of the process does not count as the peers' silence", () => {
  for (const [node, before, after] of [
    [new Driver().lead(), 'leader', 'follower'],
    [new Driver(), 'follower', 'candidate'],
  ] as const) {
    node.nowMs += 60_000;
    node.wait(1);
    assert.deepEqual(node.core.role, before);
    node.wait(before === 'leader' ? 19 : 14);
    assert.deepEqual(node.core.role, after);
  }
});

test('a sole voter neither leads nor times out while its vote is being synced', () => {
  const node = new Driver({ voters: [1n], preVote: true });
  node.holdsDisk = true;
  node.wait(100);
  assert.deepEqual([node.core.role, node.core.term], ['candidate', 3]);
  node.finishWrite();
  assert.deepEqual([node.core.role, node.core.term], ['leader', 3]);
});

test('an early campaign keeps an election that can succeed, and replaces a split one', () => {
  const node = new Driver();
  node.receive(Type.MsgHeartbeat, { from: 3n });
  node.turn((core) => core.leaderExited());
  for (let count = 0; count < 2; count++) node.turn((core) => core.campaign());
  node.receive(Type.MsgVoteResp, { reject: true });
  node.turn((core) => core.campaign());
  assert.deepEqual(node.sent(Type.MsgVote, 'term'), [3, 3, 4]);
});

test('a follower whose leader has exited votes at once, and then lets that election finish', () => {
  const node = new Driver();
  node.receive(Type.MsgHeartbeat, { from: 3n });
  node.turn((core) => core.leaderExited());
  node.receive(Type.MsgVote, { ...append(12, 1), term: 3 });
  assert.deepEqual([node.sent(Type.MsgVoteResp, 'reject'), node.core.campaign()], [[false], false]);
});

test('an ineligible leader steps down within its term, and campaigns when it is eligible again', () => {
  const node = new Driver().lead();
  node.turn((core) => core.setEligibility({ mayLead: false }));
  node.wait(30);
  assert.deepEqual([node.core.role, node.core.term], ['follower', 3]);
  node.turn((core) => core.setEligibility({ mayLead: true }));
  node.wait(15);
  assert.deepEqual(node.core.role, 'candidate');
});

test('a member with a doubtful log judges every candidate, including itself', () => {
  const node = new Driver();
  node.core.setEligibility({ mayElect: ({ index }) => index >= 20 });
  node.receive(Type.MsgVote, { ...append(19, 1), term: 3 });
  assert.deepEqual([node.core.campaign(), node.core.term], [false, 2]);
  node.receive(Type.MsgVote, { ...append(20, 1), term: 3 });
  assert.deepEqual(node.sent(Type.MsgVoteResp, 'reject'), [false]);
});

test('a member that may not elect itself sends its commit index in pre-votes, and never counts the responses', () => {
  const node = new Driver();
  node.core.setEligibility({ mayElect: () => false });
  node.wait(15);
  assert.deepEqual(node.sent(Type.MsgPreVote, 'commit'), [10]);
  node.core.setEligibility({ mayElect: () => true });
  for (const from of [2n, 3n]) node.receive(Type.MsgPreVoteResp, { from, term: 3 });
  assert.deepEqual([node.core.role, node.core.term, node.writes], ['follower', 2, []]);
});

test('a member that may not lead sends no pre-votes, even if it may not elect itself', () => {
  const node = new Driver();
  node.core.setEligibility({ mayLead: false, mayElect: () => false });
  node.wait(15);
  assert.deepEqual(node.sent(Type.MsgPreVote, 'commit'), []);
});

test("a candidate learns of its committed removal from a non-voter's rejection", () => {
  const entries = [{ ...change(ConfChangeType.ConfChangeRemoveNode, 1n), index: 11, term: 1 }];
  const removed = new Driver({ entries });
  removed.receive(Type.MsgApp, { ...append(11, 1, 2), commit: 11 });
  removed.receive(Type.MsgVote, append(11, 1));
  assert.deepEqual(removed.sent(Type.MsgVoteResp, 'commit'), [11]);
  const node = new Driver({ entries });
  node.turn((core) => core.campaign());
  node.receive(Type.MsgVoteResp, { reject: true, commit: 11, logTerm: 2 });
  assert.deepEqual(node.core.log.committed, 10);
  node.receive(Type.MsgVoteResp, { reject: true, commit: 11, logTerm: 1 });
  assert.deepEqual([node.core.log.committed, node.core.role, node.core.campaign()], [11, 'follower', false]);
});

test('a split vote is repeated early even if a voter that is down could still decide it', () => {
  const node = new Driver();
  node.turn((core) => core.campaign());
  node.receive(Type.MsgVoteResp, { reject: true });
  node.turn((core) => core.campaign());
  assert.deepEqual(node.sent(Type.MsgVote, 'term'), [3, 4]);
});

test('a candidate of an earlier term learns the current one', () => {
  const node = new Driver();
  node.receive(Type.MsgVote, { term: 1, index: 12, logTerm: 1 });
  assert.deepEqual(node.sent(Type.MsgPreVoteResp, 'term'), [2]);
  node.receive(Type.MsgPreVote, { term: 1, index: 12, logTerm: 1 });
  assert.deepEqual(node.sent(Type.MsgPreVoteResp, 'reject'), [true]);
});

test('a member with a longer log learns of a committed change from a candidate that has the same entry', () => {
  const removal = { ...change(ConfChangeType.ConfChangeRemoveNode, 4n), index: 11, term: 1 };
  const node = new Driver({ voters: [1n, 2n, 3n, 4n], entries: [removal, ...append(11, 1, 2, 2).entries] });
  node.receive(Type.MsgPreVote, { ...append(11, 2), term: 5, commit: 11, rejectHint: 2 });
  assert.deepEqual([node.core.log.committed, node.core.term], [10, 2]);
  node.receive(Type.MsgPreVote, { ...append(11, 1), term: 5, commit: 11, rejectHint: 1 });
  assert.deepEqual([node.core.confState.voters, node.core.term], [[1n, 2n, 3n], 4]);
  assert.deepEqual(node.sent(Type.MsgPreVoteResp, 'reject'), [true, true]);
});

/** The removal of member 4 is entry 11, which is not known to be committed. */
function withPendingRemoval(): Driver {
  const removal = { ...change(ConfChangeType.ConfChangeRemoveNode, 4n), index: 11, term: 1 };
  return new Driver({ voters: [1n, 2n, 3n, 4n], entries: [removal, ...append(11, 1, 1).entries] });
}

const KNOWS_REMOVAL = { ...append(11, 1), commit: 11, rejectHint: 1 };

test("a commit index beyond the candidate's own log is ignored", () => {
  const node = withPendingRemoval();
  for (const commit of [12, 13]) node.receive(Type.MsgVote, { ...KNOWS_REMOVAL, commit });
  assert.equal(node.core.log.committed, 10);
});

test("a leader and the recipient of a snapshot ignore a candidate's commit index", () => {
  const leader = withPendingRemoval().elect();
  leader.receive(Type.MsgVoteResp, { from: 3n });
  const recipient = withPendingRemoval();
  const metadata = { index: 20, term: 2, confState: { voters: [1n, 2n] } };
  recipient.receive(Type.MsgSnap, { snapshot: { metadata } });
  for (const node of [leader, recipient]) {
    node.receive(Type.MsgVote, KNOWS_REMOVAL);
    assert.equal(node.core.log.committed, 10);
  }
});

test('a candidate that learns of a committed change does not win with its earlier votes', () => {
  const node = withPendingRemoval().elect();
  assert.equal(node.core.role, 'candidate');
  node.receive(Type.MsgVote, { ...KNOWS_REMOVAL, from: 3n });
  assert.deepEqual([node.core.confState.voters, node.core.role], [[1n, 2n, 3n], 'follower']);
});
