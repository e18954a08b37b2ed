import assert from 'node:assert/strict';
import { test } from 'node:test';
import { systemClock } from '@quorate/base';
import { HeldCalls } from './held-calls.ts';

test('calls resume in the order of their first arrival', () => {
  const held = new HeldCalls(systemClock);
  const resumed: number[] = [];
  for (const arrival of [2, 3, 1])
    held.add({ bytes: 0, canMove: false, arrival, resume: () => resumed.push(arrival), refuse: assert.fail });
  held.resumeAll();
  assert.deepEqual(resumed, [1, 2, 3]);
});
