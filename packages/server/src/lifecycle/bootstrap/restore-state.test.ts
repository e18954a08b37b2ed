import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemoryBackend } from '@quorate/storage';
import { TestClock } from '../../member/testing/test-clock.ts';
import { configOf } from '../testing/fixtures.ts';
import { createLessor } from './restore-state.ts';

test('the shortest lease lasts for one and a half election timeouts, so that no election deletes its keys', () => {
  for (const [heartbeatMs, electionMs, seconds] of [
    [10, 100, 1],
    [100, 1000, 2],
    [100, 2000, 3],
    [500, 5000, 8],
    [1000, 50_000, 75],
  ]) {
    const clock = new TestClock();
    const settings = configOf(`--heartbeat-interval=${heartbeatMs}`, `--election-timeout=${electionMs}`);
    const backend = new MemoryBackend({ clock, onError: assert.ifError });
    assert.equal(createLessor({ host: { clock }, settings } as never, backend).minTtlSeconds, seconds);
  }
});
