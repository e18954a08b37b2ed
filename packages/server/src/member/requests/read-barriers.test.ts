import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1Key } from '@quorate/base';
import {
  MAX_QUEUED_READS,
  MAX_ROUNDS_IN_FLIGHT,
  READ_INDEX_RETRY_MS,
  SHORT_ROUND_MEMORY_MS,
} from '../limits.ts';
import { TestClock } from '../testing/test-clock.ts';
import { ReadBarriers } from './read-barriers.ts';

test('a read index response from before a restart confirms nothing', async () => {
  const clock = new TestClock();
  const asked: Uint8Array[] = [];
  const start = (): ReadBarriers =>
    new ReadBarriers(1n, clock, 5000, {
      ownReadIndex: () => undefined,
      requestReadIndex: (context) => asked.push(context),
      appliedIndex: () => 100,
      settled: () => {},
      scheduleFlush: () => {},
    });
  let ready = 0;
  const sink = { cancelled: false, ready: () => ready++, failed: () => {} };
  const before = start();
  before.add(sink);
  before.flush();
  await clock.advance(50); // the process ends and is started again
  const after = start();
  after.add(sink);
  after.flush();
  assert.equal(asked.length, 2);
  assert.equal(new Set(asked.map(latin1Key)).size, 2);
  // The leader was slow, and responds to the request from before the restart.
  after.confirm([{ index: 7, context: asked[0] as Uint8Array }]);
  assert.equal(ready, 0);
  after.confirm([{ index: 9, context: asked[1] as Uint8Array }]);
  assert.equal(ready, 1);
});

test('a retried read index request has a new context, and a response to either counts', async () => {
  const clock = new TestClock();
  const asked: Uint8Array[] = [];
  const reads = new ReadBarriers(1n, clock, 5000, {
    ownReadIndex: () => undefined,
    requestReadIndex: (context) => asked.push(context),
    appliedIndex: () => 100,
    settled: () => {},
    scheduleFlush: () => {},
  });
  let ready = 0;
  for (const answered of [0, 1]) {
    asked.length = 0;
    reads.add({ cancelled: false, ready: () => ready++, failed: () => {} });
    reads.flush();
    await clock.advance(READ_INDEX_RETRY_MS);
    reads.tick();
    assert.equal(new Set(asked.map(latin1Key)).size, 2);
    reads.confirm([{ index: 7, context: asked[answered] as Uint8Array }]);
    assert.equal(ready, answered + 1);
  }
});

/** Barriers whose earlier rounds took these times, on a thread that idles for this share of its time. */
function afterRounds(roundsMs: readonly number[], idleShare = 1) {
  const clock: TestClock = Object.assign(new TestClock(), { idleMs: () => clock.nowMs() * idleShare });
  const asked: Uint8Array[] = [];
  const outcomes = { ready: 0, failed: 0 };
  const sink = { cancelled: false, ready: () => outcomes.ready++, failed: () => outcomes.failed++ };
  const reads: ReadBarriers = new ReadBarriers(1n, clock, 5000, {
    ownReadIndex: () => undefined,
    requestReadIndex: (context) => asked.push(context),
    appliedIndex: () => 100,
    settled: () => {},
    scheduleFlush: () => reads.flush(),
  });
  const read = (count: number, gapMs = 10): void => {
    for (let left = count; left > 0; left--) {
      reads.add(sink);
      reads.flush();
      clock.skip(gapMs);
    }
  };
  /** @returns how many reads have been served */
  const confirm = (at: number): number => {
    reads.confirm([{ index: 7, context: asked.at(at)! }]);
    return outcomes.ready;
  };
  for (const roundMs of roundsMs) {
    read(1, roundMs);
    confirm(-1);
  }
  asked.length = outcomes.ready = 0;
  return { clock, reads, asked, outcomes, sink, read, confirm };
}

test('rounds overlap because of distance, and not because of load', () => {
  const inFlight = (roundsMs: number[], idleShare?: number): number => {
    const { read, asked } = afterRounds(roundsMs, idleShare);
    read(100);
    return asked.length;
  };
  assert.equal(inFlight([]), 1);
  assert.equal(inFlight([2]), 1);
  assert.equal(inFlight([60]), MAX_ROUNDS_IN_FLIGHT);
  assert.equal(inFlight([60], 0.05), 1, 'this thread is busy');
  assert.equal(inFlight([2, 60, 60]), 1, 'a near peer is busy');
  assert.equal(inFlight([2, ...Array(SHORT_ROUND_MEMORY_MS / 50).fill(50)]), MAX_ROUNDS_IN_FLIGHT);
});

test('a response serves its own batch and the older ones, but no later one', () => {
  const { read, confirm } = afterRounds([60]);
  read(4);
  assert.deepEqual([0, 0, 2, 1, 3].map(confirm), [1, 1, 3, 3, 4]);
});

test('one request to a new leader serves all batches, and responses of the old one serve none', () => {
  const { read, confirm, reads, asked } = afterRounds([60]);
  read(3);
  reads.leaderChanged();
  assert.deepEqual([...asked.keys()].map(confirm), [0, 0, 0, 3]);
});

test('overlapping batches share the limit on waiting reads, time out separately, and fail at a stop', () => {
  const { read, reads, clock, outcomes, sink } = afterRounds([60]);
  read(3, 100);
  clock.skip(4800);
  reads.tick();
  assert.equal(outcomes.failed, 2);
  read(5);
  while (reads.add(sink));
  reads.stop();
  assert.deepEqual(outcomes, { ready: 0, failed: 3 + MAX_QUEUED_READS });
});
