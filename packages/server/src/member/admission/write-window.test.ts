import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Clock, systemClock } from '@quorate/base';
import { minWindowUnits } from './limits.ts';
import { Pool, type WindowUser, WriteWindow } from './write-window.ts';

/** Members that keep their windows full. A round takes a fixed time, plus a time for each write of any member. */
function flooded(members: number) {
  let nowMs = 0;
  let applied = 0;
  const clock: Clock = { ...systemClock, nowMs: () => nowMs, wallMs: () => nowMs };
  const windows = Array.from({ length: members }, () => new WriteWindow(clock, () => applied));
  return (seconds: number, fixedMs: number, msPerWrite: number): { latencyMs: number; perSecond: number } => {
    const startedMs = nowMs;
    let [rounds, total] = [0, 0];
    for (; nowMs < startedMs + seconds * 1000; rounds++) {
      const batches = windows.map((window) => {
        const batch: WindowUser[] = [];
        while (window.hasRoom()) {
          const write = { units: 1, pool: undefined };
          batch.push(write);
          window.admit(write, Pool.window);
        }
        return { window, batch };
      });
      const writes = batches.reduce((sum, { batch }) => sum + batch.length, 0);
      nowMs += fixedMs + writes * msPerWrite;
      total += writes;
      applied += writes;
      for (const { window, batch } of batches) {
        for (const write of batch) window.release(write, 'applied');
        window.applied();
      }
    }
    return { latencyMs: (nowMs - startedMs) / rounds, perSecond: (total * 1000) / (nowMs - startedMs) };
  };
}

test('latency does not creep up during a long flood, at one member or at all', () => {
  for (const members of [1, 3]) {
    const run = flooded(members);
    run(300, 1, 0.05);
    assert.ok(run(20, 1, 0.05).latencyMs <= 1 + members * minWindowUnits * 0.05);
  }
});

test('a disk that suddenly becomes slow gets a larger window within seconds', () => {
  const run = flooded(1);
  run(12, 1, 0.02);
  assert.ok(run(5, 400, 0.02).perSecond > 4000);
});

test('the window grows for a distant or slow disk, and shrinks again afterwards', () => {
  const run = flooded(1);
  run(20, 1, 0.02);
  run(30, 100, 0.02);
  // Without a limit, 50 000 a second would be approached only with an endless backlog.
  assert.ok(run(20, 100, 0.02).perSecond > 33_000);
  run(30, 1, 0.02);
  assert.ok(run(20, 1, 0.02).latencyMs < 40);
});

test('a member that is short of CPU time keeps fewer writes in flight', () => {
  const run = flooded(1);
  run(5, 1, 0.5);
  assert.ok(run(20, 1, 0.5).latencyMs < 100);
});
