import assert from 'node:assert/strict';
import { test } from 'node:test';
import { countRefusal } from '@quorate/base';
import { FakeClock } from '@quorate/base/testing';
import { warnAboutMemoryLimits } from './memory-warnings.ts';

test('each memory limit warns at most once a minute, and every refusal is counted in one warning', () => {
  const clock = new FakeClock();
  const warnings: unknown[] = [];
  countRefusal('auth');
  const stop = warnAboutMemoryLimits(clock, { warn: (_message, fields) => warnings.push(fields) });
  for (let second = 0; second < 70; second++) {
    countRefusal('watches');
    if (second === 5) countRefusal('leases');
    clock.advance(1000);
  }
  stop();
  countRefusal('auth');
  clock.advance(100_000);
  assert.deepEqual(warnings, [
    { limit: 'watches', count: 1 },
    { limit: 'leases', count: 1 },
    { limit: 'watches', count: 60 },
    { limit: 'watches', count: 9 },
  ]);
});
