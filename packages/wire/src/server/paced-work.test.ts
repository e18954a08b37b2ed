import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FakeClock } from '@quorate/base/testing';
import { PacedWork } from './paced-work.ts';

test('work that holds the loop is done in order, a few milliseconds of it a turn, what it leaves for later counted', async () => {
  const clock = new FakeClock();
  const paced = new PacedWork(clock);
  const done: number[] = [];
  const perTurn: number[] = [];
  for (let i = 0; i < 10; i++) {
    paced.add(() => {
      process.nextTick(() => clock.advance(2));
      done.push(i);
    });
  }
  assert.equal(done.length, 0);
  while (done.length < 10) {
    const before = done.length;
    await new Promise((resolve) => setImmediate(resolve));
    perTurn.push(done.length - before);
  }
  assert.deepEqual(done, [0, 1, 2, 3, 4, 5, 6, 7, 8, 9]);
  assert.deepEqual(perTurn, [3, 3, 3, 1]);

  // However long one takes, there is one in every turn.
  for (let i = 0; i < 2; i++) {
    paced.add(() => {
      clock.advance(50);
      done.push(i);
    });
  }
  await new Promise((resolve) => setImmediate(resolve));
  assert.equal(done.length, 11);
  await new Promise((resolve) => setImmediate(resolve));
  assert.equal(done.length, 12);
});
