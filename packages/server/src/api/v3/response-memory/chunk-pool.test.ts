import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FakeClock } from '@quorate/base/testing';
import { responseChunkBytes } from '../limits.ts';
import { ChunkPool } from './chunk-pool.ts';
import { ResponseMemory } from './response-memory.ts';

test('chunks are reused, and freed after a period without use', () => {
  const clock = new FakeClock();
  const answers = new ResponseMemory(0);
  const pool = new ChunkPool(clock, answers);
  const tick = (): boolean => clock.step(Number.POSITIVE_INFINITY);
  const chunks = [pool.take(1), pool.take(2), pool.take(responseChunkBytes)];
  assert.equal(answers.heldBytes, 3 * responseChunkBytes);
  assert.equal(new Set(chunks).size, 3);
  pool.give(chunks);
  tick();
  assert.equal(answers.heldBytes, 0);
  const again = [pool.take(1), pool.take(1)];
  for (const chunk of again) assert.ok(chunks.includes(chunk));
  pool.give(again);
  tick(); // one of the three was never taken
  const kept = [pool.take(1), pool.take(1), pool.take(1)];
  assert.equal(kept.filter((chunk) => chunks.includes(chunk)).length, 2);
  pool.give(kept);
  tick();
  tick();
  assert.equal(clock.pendingTimers, 0, 'an empty pool has no timer');
  assert.ok(!kept.includes(pool.take(1)));

  const long = pool.take(responseChunkBytes + 1);
  assert.equal(answers.heldBytes, 2 * responseChunkBytes + 1);
  pool.give([long]);
  assert.equal(answers.heldBytes, responseChunkBytes);
  assert.notEqual(pool.take(responseChunkBytes + 1), long);
});
