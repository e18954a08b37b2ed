import assert from 'node:assert/strict';
import { test } from 'node:test';
import { systemClock } from './clock.ts';

const HOUR_MS = 3600 * 1000;
const DAY_MS = 24 * HOUR_MS;

test('a timer of a year does not fire at once', async () => {
  let fired = 0;
  const timer = systemClock.setTimer(365 * DAY_MS, () => fired++);
  await new Promise((resolve) => setTimeout(resolve, 10));
  timer.cancel();
  assert.equal(fired, 0);
});

test('a timer of many weeks fires once, when it is due, unless it was cancelled', (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const pass = (ms: number): void => {
    for (let at = 0; at < ms; at += HOUR_MS) t.mock.timers.tick(HOUR_MS);
  };
  const fired: string[] = [];
  systemClock.setTimer(60 * DAY_MS, () => fired.push('kept'));
  const timer = systemClock.setTimer(60 * DAY_MS, () => fired.push('cancelled'));
  pass(59 * DAY_MS);
  assert.deepEqual(fired, []);
  timer.cancel();
  pass(2 * DAY_MS);
  assert.deepEqual(fired, ['kept']);
  pass(60 * DAY_MS);
  assert.deepEqual(fired, ['kept']);
});

test('all time counts as idle under fake timers, whose performance methods return nothing', (t) => {
  t.mock.method(performance, 'eventLoopUtilization', () => undefined);
  t.mock.method(performance, 'now', () => 5);
  assert.equal(systemClock.idleMs?.(), 5);
});
