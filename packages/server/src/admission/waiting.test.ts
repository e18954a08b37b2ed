import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FakeClock } from '@quorate/base/testing';
import { ElectionWait } from './election-wait.ts';
import { HeldBack, type QueuedCaller } from './held-back.ts';
import {
  electionWaitTimeouts,
  freeReadsPerTurn,
  heldBackMemoryMs,
  maxHeldBackConnections,
  maxHeldBackSeries,
  maxQueuedBytes,
  maxWaitingRequestBytes,
  queuedRequestOverheadBytes,
  readTurnMs,
  usualRequestBytes,
} from './limits.ts';
import { ReadQueue } from './read-queue.ts';
import { RequestQueue } from './request-queue.ts';
import { WaitingRoom } from './waiting-room.ts';

const from = (remoteAddress: string): QueuedCaller =>
  ({ peer: { remoteAddress, remotePort: 1 } }) as QueuedCaller;

test('the waiting room limits large requests, but always takes one', () => {
  const room = new WaitingRoom();
  const half = maxWaitingRequestBytes / 2;
  assert.equal(room.enter(3 * half), true);
  room.leave(3 * half);
  assert.deepEqual(
    [half, half, usualRequestBytes, usualRequestBytes].map((bytes) => room.enter(bytes)),
    [true, true, true, true],
  );
  room.leave(usualRequestBytes);
  room.leave(usualRequestBytes);
  assert.equal(room.enter(usualRequestBytes + 1), false);
});

test('calls wait for an election until there is a leader, the time is over or the member stops', () => {
  const clock = new FakeClock({ defersAsTimers: true });
  let report: ((leaderId: bigint) => void) | undefined;
  const onLeaderChange = (listener: typeof report) => {
    report = listener;
    return () => (report = undefined);
  };
  const wait = new ElectionWait({ onLeaderChange }, clock, 100);
  for (const end of [() => report?.(1n), () => clock.advance(1), () => wait.close()]) {
    let retried = 0;
    assert.equal(wait.isOpen, false);
    report?.(0n);
    wait.hold(() => retried++, 10);
    assert.deepEqual(
      [10, 9].map((less) => wait.hasRoomFor(maxWaitingRequestBytes - less)),
      [true, false],
    );
    clock.advance(electionWaitTimeouts * 100 - 1);
    assert.deepEqual([wait.isOpen, retried], [true, 0]);
    end();
    clock.advance(0);
    assert.deepEqual([retried, clock.pendingTimers], [1, 0]);
  }
  assert.equal(report, undefined);
});

test('reads beyond the budget of a turn wait, and share later turns by the time that they take', () => {
  const clock = new FakeClock({ defersAsTimers: true });
  const queue = new ReadQueue(clock, new HeldBack(clock));
  const turn = () => clock.step(Number.POSITIVE_INFINITY);
  for (const [readMs, expected] of [
    [readTurnMs, freeReadsPerTurn],
    [readTurnMs / 16, 16],
  ] as const) {
    let admitted = 0;
    for (; admitted < 100 && queue.admits(); admitted++) clock.skip(readMs);
    assert.deepEqual([admitted, turn(), turn()], [expected, true, false]);
  }
  let served = '';
  for (const [name, readMs] of Object.entries({ S: readTurnMs / 2, f: 0 })) {
    const caller = from(name);
    const takeTurn = (): void => {
      served += name;
      clock.skip(readMs);
    };
    for (let at = 0; at < 5; at++) queue.add(caller, { takeTurn, failed: assert.ifError }, 0);
  }
  assert.deepEqual([queue.admits(), clock.pendingTimers], [false, 1]);
  while (turn()) served += ' ';
  assert.equal(served, 'SfffffS SS S ');
});

test('a queue refuses by count and by size, and reports waits and refusals', () => {
  const clock = new FakeClock();
  const heldBack = new HeldBack(clock);
  const refused: string[] = [];
  const queue = new RequestQueue<string>({
    name: 'reads',
    clock,
    heldBack,
    capacity: 3,
    refuse: (name) => refused.push(name),
  });
  const caller = from('::ffff:10.0.0.1');
  queue.add(caller, 'a', 2 * maxQueuedBytes);
  clock.skip(5);
  assert.equal(queue.next(clock.nowMs()), 'a');
  for (const name of 'bc') queue.add(caller, name, maxQueuedBytes / 2 - queuedRequestOverheadBytes);
  queue.add(caller, 'd', 0);
  clock.skip(10);
  assert.deepEqual(
    queue.expire((_, waitedMs) => waitedMs === 10),
    ['b', 'c'],
  );
  for (const name of 'efgh') queue.add(caller, name, 0);
  assert.deepEqual(refused, ['d', 'h']);
  const series = { queue: 'reads', client: '10.0.0.1', waiting: 3, queued: 8, waitedMs: 25, refused: 4 };
  assert.deepEqual([...heldBack.series()], [series]);
  assert.deepEqual(heldBack.connections(), [
    { ...series, client: '10.0.0.1:1', user: '', isV2: false, series, lastMs: clock.nowMs() },
  ]);
});

test('the rows of held-back callers are bounded, and idle ones make room after a minute', () => {
  const clock = new FakeClock();
  const heldBack = new HeldBack(clock);
  const enter = (caller: QueuedCaller) => heldBack.entered('writes', caller, clock.nowMs());
  const returning = from('returning');
  enter(from('waiting'));
  heldBack.left(enter(returning), 0);
  for (let host = 0; host < maxHeldBackConnections; host++) heldBack.left(enter(from(`${host}`)), 0);
  clock.skip(heldBackMemoryMs);
  assert.equal(heldBack.connections().length, maxHeldBackConnections);
  assert.deepEqual(
    [...heldBack.series()].slice(maxHeldBackSeries).map(({ client }) => client),
    ['other'],
  );
  clock.skip(heldBackMemoryMs);
  enter(from('new'));
  heldBack.left(enter(returning), 0);
  assert.deepEqual(
    heldBack.connections().map(({ client }) => client),
    ['waiting:1', 'new:1', 'returning:1'],
  );
  clock.skip(heldBackMemoryMs + 1);
  assert.equal(heldBack.connections().length, 2);
});
