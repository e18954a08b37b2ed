import assert from 'node:assert/strict';
import { test } from 'node:test';
import { errors, TURN_BUDGET_MS } from '@quorate/base';
import { FakeClock } from '@quorate/base/testing';
import type { CallContext } from '@quorate/wire';
import { Admission, type AdmittingMember } from '../../api/dispatch/admission.ts';
import { fitnessOf } from '../../contracts/testing/stand-ins.ts';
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
  streamTurnMs,
  usualRequestBytes,
} from './limits.ts';
import { ReadQueue } from './read-queue.ts';
import { RequestQueue } from './request-queue.ts';
import { type Waiter, WaitingRoom } from './waiting-room.ts';

const from = (remoteAddress: string): QueuedCaller =>
  ({ peer: { remoteAddress, remotePort: 1 } }) as QueuedCaller;

const waiter = (fields: Partial<Waiter> = {}): Waiter => ({
  call: { cancelled: false, onCancel: undefined },
  ready: assert.fail,
  failed: assert.ifError,
  ...fields,
});

test('the waiting room limits large requests, but always takes one', () => {
  const room = new WaitingRoom();
  const half = maxWaitingRequestBytes / 2;
  room.hold(waiter(), 3 * half)?.leave();
  const places = [half, half, usualRequestBytes, usualRequestBytes].map((bytes) =>
    room.hold(waiter(), bytes),
  );
  for (const place of places.slice(2)) place?.leave();
  assert.equal(room.hasRoomFor(usualRequestBytes + 1), false);
});

test('a cancelled call frees its place and its timer at once, and its own listener still runs', () => {
  const clock = new FakeClock();
  const room = new WaitingRoom(1);
  const events: unknown[] = [];
  const call = { cancelled: false, onCancel: () => events.push('listener') };
  const failed = (error: Error) => events.push(error);
  const place = room.hold(waiter({ call, failed }), maxWaitingRequestBytes);
  place?.after(clock, 1, assert.fail);
  room.hold(waiter({ failed }));
  call.onCancel();
  place?.ready();
  assert.deepEqual(events, [errors.tooManyRequests, errors.requestCanceled, 'listener']);
  assert.deepEqual([room.hasRoomFor(maxWaitingRequestBytes), clock.pendingTimers], [true, 0]);
});

test('calls resume in the order of their first arrival', () => {
  const room = new WaitingRoom();
  const resumed: number[] = [];
  for (const arrival of [2, 3, 1]) room.hold(waiter({ arrival, ready: () => resumed.push(arrival) }));
  room.release();
  assert.deepEqual(resumed, [1, 2, 3]);
});

test('calls wait for an election until there is a leader, the time is over or the member stops', () => {
  const clock = new FakeClock({ defersAsTimers: true });
  let report: ((leaderId: bigint) => void) | undefined;
  const onLeaderChange = (listener: typeof report) => {
    report = listener;
    return () => (report = undefined);
  };
  const wait = new Admission({ onLeaderChange, fitness: fitnessOf() } as unknown as AdmittingMember, {
    clock,
    electionTimeoutMs: 100,
    observer: undefined,
  });
  const call = { header: (_name: string) => 'true' } as CallContext;
  for (const end of [() => report?.(1n), () => clock.advance(1), () => wait.close()]) {
    let retried = 0;
    assert.equal(wait.awaitsElection(call, 0), false);
    report?.(0n);
    wait.election.hold(waiter({ ready: () => retried++ }), 1000);
    assert.deepEqual(
      [1000, 999].map((less) => wait.awaitsElection(call, maxWaitingRequestBytes - less)),
      [true, false],
    );
    clock.advance(electionWaitTimeouts * 100 - 1);
    assert.deepEqual([wait.awaitsElection(call, 0), retried], [true, 0]);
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
  const readTurnMs = TURN_BUDGET_MS / 2;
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
  while (served.replaceAll(' ', '').length < 10 && turn()) served += ' ';
  assert.equal(served, 'SfffffS SS S ');
});

test('streams with many waiting requests get one short turn after the other', () => {
  const clock = new FakeClock({ defersAsTimers: true });
  const queue = new ReadQueue(clock, new HeldBack(clock));
  let served = '';
  for (const name of 'ab') {
    const caller = from(name);
    const stream = {
      failed: assert.ifError,
      takeTurn(): void {
        do {
          served += name;
          clock.skip(streamTurnMs / 4);
        } while (queue.admits());
        queue.add(caller, stream, 0);
      },
    };
    queue.add(caller, stream, 0);
  }
  for (let turn = 0; turn < 4 && clock.step(Number.POSITIVE_INFINITY); turn++) served += ' ';
  assert.deepEqual(served.trim().split(' ').sort(), ['aaaa', 'aaaa', 'bbbb', 'bbbb']);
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
