import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Throttle } from './throttle.ts';

test('an interval starts with each allowed line, and suppressed lines do not extend it', () => {
  const throttle = new Throttle(10);
  assert.deepEqual(
    [0, 0, 9, 10, 19, 35, 40, 45].filter((nowMs) => throttle.allows(nowMs)),
    [0, 10, 35, 45],
  );
});
