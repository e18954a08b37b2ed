// The entries that a leader keeps for a follower that is receiving a snapshot.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { eventually } from '@quorate/base/testing';
import { RaftMessage } from '@quorate/proto';
import { type Message, MessageType } from '@quorate/raft';
import { silentLogger } from '../../contracts/logger.ts';
import { LOG_HOLD_MS, SNAPSHOT_MIN_INTERVAL_MS } from '../limits.ts';
import type { Member } from '../member.ts';
import { putOp, request } from '../testing/fixtures.ts';
import { Trio } from '../testing/trio.ts';

const SNAPSHOT_COUNT = 10;

/** Enough for the log to be compacted, over and over. */
async function write(trio: Trio, leader: Member, afterEach?: () => Promise<unknown>): Promise<void> {
  for (let at = 0; at < 5 * SNAPSHOT_COUNT; at++) {
    const put = request(leader, putOp('key', String(at)));
    await trio.clock.advance(SNAPSHOT_MIN_INTERVAL_MS / SNAPSHOT_COUNT);
    await put;
    await afterEach?.();
  }
}

test('a follower that was sent a snapshot continues with entries, however much was written meanwhile', async () => {
  const trio = new Trio();
  // A snapshot's file is written in real time, however far the clock advances.
  let unsaved = 0;
  const info = (message: string): void => {
    if (message === 'a Raft snapshot is due') unsaved++;
    if (message === 'saved snapshot') unsaved--;
  };
  const saved = () =>
    eventually('the snapshots', 60_000, async () => {
      await trio.clock.turns(2);
      return unsaved === 0 || undefined;
    });
  await trio.start({
    snapshotCount: SNAPSHOT_COUNT,
    snapshotCatchupEntries: 2,
    logger: { ...silentLogger, info },
  });
  const [leader] = trio.leaders() as [Member];
  const late = trio.members.find((member) => member !== leader) as Member;
  trio.cutOff.add(late.memberId);
  await write(trio, leader, saved);

  // From the snapshot on the test speaks for the follower.
  let sent: Message[] = [];
  trio.onSend = (message) => {
    const isForLate = message.to === late.memberId;
    if (isForLate && message.type !== MessageType.MsgHeartbeat) sent.push(message);
  };
  trio.cutOff.clear();
  for (let round = 0; round < 100 && sent.at(-1)?.type !== MessageType.MsgSnap; round++) {
    await trio.clock.advance(100);
  }
  trio.cutOff.add(late.memberId);
  const snapshotIndex = sent.at(-1)?.snapshot?.metadata?.index as number;
  assert.ok(snapshotIndex > 0, 'a snapshot is sent');

  const receiver = trio.receivers.get(leader.memberId);
  /** The follower misses many writes, then responds to a heartbeat. @returns what it is sent next */
  const nextAfterWrites = async (): Promise<readonly [type: number, index: number]> => {
    await write(trio, leader, saved);
    sent = [];
    const answer = { type: MessageType.MsgHeartbeatResp, from: late.memberId, to: leader.memberId };
    receiver?.step(RaftMessage.create({ ...answer, term: leader.term() }));
    await trio.clock.turns(3);
    const [next] = sent as [Message];
    return [next.type, next.index];
  };

  await write(trio, leader, saved);
  receiver?.reportSnapshot(late.memberId, true);
  assert.deepEqual(await nextAfterWrites(), [MessageType.MsgApp, snapshotIndex]);

  await trio.clock.advance(LOG_HOLD_MS);
  const [type] = await nextAfterWrites();
  assert.equal(type, MessageType.MsgSnap, 'it has had its time');
  await trio.stop();
});

test('between snapshots, a leader frees only the entries that every member has', async () => {
  const trio = new Trio();
  await trio.start({ snapshotCatchupEntries: 2 });
  const [leader] = trio.leaders() as [Member];
  const late = trio.members.find((member) => member !== leader) as Member;
  const snapshots: Message[] = [];
  trio.onSend = (message) => message.type === MessageType.MsgSnap && snapshots.push(message);
  trio.cutOff.add(late.memberId);
  await write(trio, leader);
  trio.cutOff.clear();
  await write(trio, leader);
  await trio.clock.advance(500);
  assert.deepEqual([late.appliedIndex(), snapshots.length], [leader.appliedIndex(), 0]);

  // A follower has freed its entries, so as the next leader it sends a snapshot.
  const next = trio.members.find((member) => member !== leader && member !== late) as Member;
  trio.cutOff.add(late.memberId);
  await write(trio, leader);
  trio.cutOff.clear();
  trio.cutOff.add(leader.memberId);
  for (let round = 0; round < 100 && snapshots.length === 0; round++) await trio.clock.advance(100);
  assert.equal(snapshots[0]?.from, next.memberId);
  assert.ok((snapshots[0]?.snapshot?.metadata?.index ?? 0) > late.appliedIndex());
  await trio.stop();
});
