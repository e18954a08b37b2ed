import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { FakeClock } from '@quorate/base/testing';
import { silentLogger as logger } from '../../logging/logger.ts';
import { defragment } from './defragment.ts';

test("a defragmentation expedites a compaction's hash, and does not take it for a stall", async (t) => {
  for (const [isOutOfSpace, expected] of [
    [false, 'done'],
    [true, 'no room'],
  ] as const) {
    const clock = new FakeClock();
    const expediteCompaction = t.mock.fn();
    const kv = {
      compacting: true,
      preparesCompaction: true,
      counters: { compactedRevisions: 0 },
      expediteCompaction,
    };
    const backend = { isOutOfSpace, defragment: async () => assert.ok(!kv.compacting, 'no room') };
    const parts = { kv, backend, clock, logger, lifecycle: { isRunning: true }, alarms: {}, room: {} };
    const outcome = defragment(parts as never).then(
      () => 'done',
      ({ message }: Error) => message,
    );
    assert.equal(expediteCompaction.mock.callCount(), 1);
    await clock.advanceTo(clock.nowMs() + 10_000, () => nextTurn());
    kv.compacting = false;
    await clock.advanceTo(clock.nowMs() + 1000, () => nextTurn());
    assert.equal(await outcome, expected);
  }
});
