import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MAX_PAUSE_GRACE_MS } from './limits.ts';
import { PauseGrace } from './pause-grace.ts';

function setUp(): (elapsedMs: number) => number {
  let nowMs = 0;
  const unused = (): never => assert.fail('not used');
  const grace = new PauseGrace({ nowMs: () => nowMs, wallMs: unused, setTimer: unused, defer: unused }, 1000);
  return (elapsedMs) => {
    nowMs += elapsedMs;
    return grace.cutoffMs();
  };
}

test('expiry stays at the start of a pause until the grace has passed', () => {
  const cutoffAfter = setUp();
  assert.deepEqual([500, 8000, 1000, 999, 1].map(cutoffAfter), [
    500,
    500,
    500,
    500,
    8500 + MAX_PAUSE_GRACE_MS,
  ]);
});

test('a process that stalls again and again still expires leases', () => {
  assert.deepEqual([5000, 5000, 5000].map(setUp()), [0, 5000, 10_000]);
});
