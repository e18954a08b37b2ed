import assert from 'node:assert/strict';
import { test } from 'node:test';
import { V2Request } from '@quorate/proto';
import { EntryType, type Message, MessageType, newEntry, newMessage } from '@quorate/raft';
import { FOLLOWERS_RETRY_MS, MAX_UNAPPLIED_BYTES, MAX_WAITING_REQUEST_BYTES } from '../limits.ts';
import type { MemberParts } from '../member-parts.ts';
import { TestClock } from '../testing/test-clock.ts';
import { testCore } from '../testing/test-core.ts';
import { type InboxTarget, PeerInbox } from './peer-inbox.ts';

const context = {
  witness: () => undefined,
  features: { check: () => ({ state: 'supported' }) },
  contact: { heard() {} },
  room: { isExhausted: false },
  files: { isLost: false },
};

test('entries from peers are dropped while unapplied entries exceed the memory limit', () => {
  const node = testCore({ voters: [1n, 2n] });
  const loop = { waitingBytes: 0 };
  const replica = {
    historyWatch: { screen: () => true, isForeign: () => false },
    lifecycle: { isOver: false },
    queues: { requests: { scheduleFlush() {} } },
    log: { loop },
    context,
  };
  const inbox = new PeerInbox(
    { node, clock: new TestClock() } as unknown as MemberParts,
    replica as unknown as InboxTarget,
  );
  const { MsgApp, MsgHeartbeat, MsgHeartbeatResp, MsgProp } = MessageType;
  const receive = () => {
    const { index, term } = node.log.end;
    const entries = [{ ...newEntry(EntryType.EntryNormal, new Uint8Array()), index: index + 1, term }];
    inbox.step({ ...newMessage(MsgApp, 1n), from: 2n, term, index, logTerm: term, entries });
    inbox.step({ ...newMessage(MsgHeartbeat, 1n), from: 2n, term });
    inbox.step({ ...newMessage(MsgProp, 1n), from: 3n, entries });
    inbox.step({ ...newMessage(MsgApp, 1n), from: 2n, term, index, logTerm: term, commit: index });
    assert.equal(node.log.committed, index, 'an empty append always counts');
    const sent = node.endTurn().messages.map(({ type }) => type);
    return [node.log.last - index, sent.filter((type) => type !== MessageType.MsgAppResp)];
  };
  assert.deepEqual(receive(), [1, [MsgHeartbeatResp, MsgProp]]);
  loop.waitingBytes = MAX_UNAPPLIED_BYTES + 1;
  assert.deepEqual(receive(), [0, [MsgHeartbeatResp]]);
  loop.waitingBytes = 0;
  assert.deepEqual(receive(), [1, [MsgHeartbeatResp, MsgProp]]);
});

test('a member that stays open after a fatal error takes no part in Raft', () => {
  const node = testCore({ voters: [1n, 2n] });
  const files = { isLost: true, hasFailed: false };
  const replica = {
    historyWatch: { screen: () => true, isForeign: () => false },
    lifecycle: { isOver: false },
    queues: { requests: { scheduleFlush() {} } },
    log: { loop: { waitingBytes: 0 } },
    context: { ...context, files },
  };
  const inbox = new PeerInbox(
    { node, clock: new TestClock() } as unknown as MemberParts,
    replica as unknown as InboxTarget,
  );
  const heartbeat = (term: number) => {
    inbox.step({ ...newMessage(MessageType.MsgHeartbeat, 1n), from: 2n, term });
    return node.term;
  };
  assert.equal(heartbeat(5), 5);
  files.hasFailed = true;
  assert.equal(heartbeat(6), 5);
});

test('a proposal that Go etcd forwards to a deposed leader waits for the next leader', async () => {
  const taken: bigint[] = [];
  const node = {
    id: 1n,
    leader: 0n,
    obstacle() {},
    beginTurn() {},
    setEligibility() {},
    receive: ({ from }: Message) => void taken.push(from),
  };
  const clock = new TestClock();
  const replica = {
    historyWatch: { screen: () => true, isForeign: () => false },
    lifecycle: { isOver: false },
    queues: { requests: { scheduleFlush() {} } },
    log: { loop: { waitingBytes: 0 } },
    context: {
      ...context,
      transport: { softwareOf: (id: bigint) => ({ version: '3.7.4', isOurs: id !== 2n }) },
    },
  };
  const parts = { node, clock, settings: { electionTimeoutMs: 0 } };
  const inbox = new PeerInbox(parts as unknown as MemberParts, replica as unknown as InboxTarget);
  const pass = (from: bigint, length = 0): void => {
    const request = V2Request.create({ method: 'PUT', path: '/0/a', val: 'x'.repeat(length) });
    const entries = [newEntry(EntryType.EntryNormal, V2Request.encode(request))];
    inbox.step({ ...newMessage(MessageType.MsgProp, 1n), from, entries });
  };
  pass(2n);
  pass(3n);
  assert.deepEqual(taken, [3n], 'ours tells its client itself');
  await clock.advance(FOLLOWERS_RETRY_MS);
  assert.deepEqual(taken, [3n]);
  node.leader = 4n;
  await clock.advance(FOLLOWERS_RETRY_MS);
  assert.deepEqual(taken, [3n, 2n]);

  node.leader = 0n;
  pass(2n);
  await clock.advance(6000);
  node.leader = 4n;
  await clock.advance(FOLLOWERS_RETRY_MS);
  assert.deepEqual(taken, [3n, 2n], 'its client has given up');

  node.leader = 0n;
  pass(2n, MAX_WAITING_REQUEST_BYTES);
  pass(2n);
  node.leader = 4n;
  await clock.advance(FOLLOWERS_RETRY_MS);
  assert.deepEqual(taken, [3n, 2n, 2n], 'one that is too large keeps no other out');
});
