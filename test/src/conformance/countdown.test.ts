import assert from 'node:assert/strict';
import { test } from 'node:test';
import { nameRemainder } from './countdown.ts';

function accepted(fromMs: number, untilMs: number): number[] {
  const countdown = { seconds: 100, fromMs: 0, untilMs: 200 };
  return [96, 97, 98, 99, 100, 101].filter(
    (ttl) => nameRemainder(`"ttl":${ttl}`, countdown, { fromMs, untilMs }) === '"ttl":the rest of 100',
  );
}

test('a TTL that is read as a second ends may be either', () => {
  assert.deepEqual(accepted(900, 1100), [99, 100]);
});

test('a TTL that runs ahead of the clock, or stands still, stays in the output', () => {
  assert.deepEqual(accepted(300, 500), [100]);
  assert.deepEqual(accepted(2300, 2500), [98]);
});
