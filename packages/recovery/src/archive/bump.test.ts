import assert from 'node:assert/strict';
import { test } from 'node:test';
import { defaultBump } from './bump.ts';

test('the default bump passes every archived revision, with room for those that were not archived', () => {
  assert.equal(defaultBump(7, 7), 1e9);
  assert.equal(defaultBump(2, 900_000), 1e9);
  assert.equal(defaultBump(2, 1e9 + 7), 2e9);
  assert.equal(defaultBump(900, 1e9 + 7), 2e9);
  assert.equal(defaultBump(3e9, 3e9 + 7), 1e9);
});
