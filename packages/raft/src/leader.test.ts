// Commits, proposals, reads and transfers. testing/driver.ts describes the initial state.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ConfChangeType, RaftMessageType as Type } from '@quorate/proto';
import { change, Driver, payload } from './testing/driver.ts';

const CONTEXT = Uint8Array.of(7);

test('copies of an entry of an earlier term do not commit it', () => {
  const node = new Driver().elect();
  node.receive(Type.MsgAppResp, { index: 12 });
  assert.deepEqual(node.core.log.committed, 10);
  node.receive(Type.MsgAppResp, { index: 13 });
  assert.deepEqual(node.core.log.committed, 13);
});

test('even a sole voter serves no read before the first commit of its term', () => {
  const node = new Driver({ voters: [1n] });
  node.holdsDisk = true;
  node.elect().finishWrite();
  node.turn((core) => core.read(CONTEXT));
  assert.deepEqual(node.reads, []);
  node.finishWrite();
  assert.deepEqual(node.reads, [{ context: CONTEXT, index: 13 }]);
});

test('a response to an earlier round confirms no later read', () => {
  const node = new Driver({ limits: { waitingReads: 2 } }).lead();
  const read = () => node.turn((core) => core.read(CONTEXT));
  assert.deepEqual([read(), read(), read()], [undefined, undefined, 'overloaded']);
  const [first, second] = node.sent(Type.MsgHeartbeat, 'context');
  node.receive(Type.MsgHeartbeatResp, { context: first! });
  assert.deepEqual(node.reads.length, 1);
  node.receive(Type.MsgHeartbeatResp, { context: second! });
  assert.deepEqual([node.reads.length, read()], [2, undefined]);
});

test('a forwarder confirms only a leader of its own term, with which it is a quorum', () => {
  assert.equal(new Driver().elect().core.readIndexWith(2n, 3), undefined, 'before the first commit');
  const node = new Driver().lead();
  const confirmers = (term: number) => [1n, 2n, 3n, 4n].filter((id) => node.core.readIndexWith(id, term));
  assert.equal(node.core.readIndexWith(2n, 3), 13);
  assert.deepEqual([2, 3, 4].map(confirmers), [[], [2n, 3n], []]);
  node.propose(change(ConfChangeType.ConfChangeAddLearnerNode, 4n));
  node.receive(Type.MsgAppResp, { index: 14 });
  assert.deepEqual(confirmers(3), [2n, 3n]);
  node.propose(change(ConfChangeType.ConfChangeAddNode, 4n));
  node.receive(Type.MsgAppResp, { index: 15 });
  assert.deepEqual(confirmers(3), []);
});

test('a leader that has removed itself admits no proposal, and confirms no read by itself', () => {
  const node = new Driver({ voters: [1n, 2n] }).lead();
  node.propose(change(ConfChangeType.ConfChangeRemoveNode, 1n));
  node.receive(Type.MsgAppResp, { index: 14 });
  node.turn((core) => core.read(CONTEXT));
  assert.deepEqual([node.reads, node.propose(payload())], [[], 'removed']);
});

test('a change waits until the inherited entries and the previous change are applied', () => {
  const node = new Driver().elect();
  const addition = change(ConfChangeType.ConfChangeAddNode, 4n);
  assert.deepEqual(node.propose(addition), 'change-pending');
  node.receive(Type.MsgAppResp, { index: 13 });
  assert.deepEqual([node.propose(addition, addition), node.propose(addition)], ['invalid', 'appended']);
  node.holdsApply = true;
  node.receive(Type.MsgAppResp, { index: 14 });
  assert.deepEqual([node.propose(payload(), addition), node.core.log.last], ['change-pending', 14]);
  node.receive(Type.MsgProp, { term: 0, entries: [addition, payload()] });
  assert.deepEqual(node.core.log.last, 15);
  node.apply();
  assert.deepEqual(node.core.obstacle('change'), undefined);
});

test('the backlog is bounded, but admits one large proposal', () => {
  const node = new Driver({ limits: { backlogBytes: 10 } }).lead();
  const large = payload(50);
  assert.deepEqual(
    node.turn((core) => core.propose([large])),
    { kind: 'appended', firstIndex: 14, term: 3 },
  );
  assert.equal(node.core.log.entryAt(14)?.data, large.data);
  assert.deepEqual(node.propose(payload()), 'overloaded');
  node.receive(Type.MsgAppResp, { index: 14 });
  assert.deepEqual(node.propose(large), 'appended');
});

test('a forwarded proposal carries the term if the leader supports that', () => {
  const node = new Driver({ isQuorate: (leader) => leader === 2n });
  assert.deepEqual(node.propose(payload()), 'no-leader');
  node.receive(Type.MsgHeartbeat);
  assert.deepEqual([node.propose(payload()), node.sent(Type.MsgProp, 'term')], ['forwarded', [2]]);
});

test('a transfer is aborted after an election timeout, even if it is requested again', () => {
  const node = new Driver().lead();
  for (let half = 0; half < 2; half++) {
    node.turn((core) => core.handOver(3n));
    assert.deepEqual(node.propose(payload()), 'transferring');
    node.wait(5);
    node.receive(Type.MsgHeartbeatResp);
  }
  assert.deepEqual(node.propose(payload()), 'appended');
});

test('a leader with a slow disk allows for the silence of Go followers during their syncs', () => {
  for (const isQuorate of [false, true]) {
    const node = new Driver({ isQuorate: () => isQuorate }).lead();
    node.holdsDisk = true;
    node.propose(payload());
    node.wait(30);
    assert.equal(node.core.isLeader, !isQuorate);
    node.wait(40);
    assert.equal(node.core.isLeader, false);
  }
});
