import assert from 'node:assert/strict';
import { test } from 'node:test';
import { responseChunkBytes } from '../limits.ts';
import { ChunkPool } from './chunk-pool.ts';
import { ResponseMemory } from './response-memory.ts';

test('chunks are reused, and count as response memory while they are taken', () => {
  const answers = new ResponseMemory(0);
  const pool = new ChunkPool(answers);
  const chunks = [pool.take(1), pool.take(2), pool.take(responseChunkBytes)];
  assert.equal(answers.heldBytes, 3 * responseChunkBytes);
  assert.equal(new Set(chunks).size, 3);
  pool.give(chunks);
  assert.equal(answers.heldBytes, 0);
  const again = [pool.take(1), pool.take(1)];
  for (const chunk of again) assert.ok(chunks.includes(chunk));
  pool.give(again);
  pool.take(1);

  const long = pool.take(responseChunkBytes + 1);
  assert.equal(answers.heldBytes, 2 * responseChunkBytes + 1);
  pool.give([long]);
  assert.equal(answers.heldBytes, responseChunkBytes);
  assert.notEqual(pool.take(responseChunkBytes + 1), long);
});
