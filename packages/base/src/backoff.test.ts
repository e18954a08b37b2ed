import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Backoff } from './backoff.ts';

test('delays double up to the limit, and start over after a reset', () => {
  const backoff = new Backoff(10, 50);
  assert.deepEqual(
    Array.from({ length: 5 }, () => backoff.nextMs()),
    [10, 20, 40, 50, 50],
  );
  backoff.reset();
  assert.equal(backoff.nextMs(), 10);
});
