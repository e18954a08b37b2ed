import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FakeClock } from '@quorate/base/testing';
import { responseMemoryRetryMs } from '../limits.ts';
import { Slices } from '../sliced-work.ts';
import { RangeQueue } from './range-queue.ts';

test('the first range polls for memory, and each other one is woken once, when it becomes the first', () => {
  const clock = new FakeClock();
  const queue = new RangeQueue(clock, new Slices(clock));
  const runs: string[] = [];
  const range = (name: string) => ({ step: () => runs.push(name) < 0 });
  const [a, b, c, d] = [range('a'), range('b'), range('c'), range('d')];
  for (const one of [a, b, c, d]) queue.enter(one);
  for (const one of [a, b, c]) queue.wait(one);
  clock.advance(responseMemoryRetryMs);
  assert.equal(runs.splice(0).join(''), 'abcda');
  for (const one of [a, c, b, d]) queue.leave(one);
  assert.deepEqual(runs, ['b']);
});
