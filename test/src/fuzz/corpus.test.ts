import assert from 'node:assert/strict';
import { test } from 'node:test';
import { covering } from './corpus.ts';

function keptOf(blocksByInput: Record<string, number[]>, most: number): string[] {
  const reaches = Object.entries(blocksByInput).map(([input, blocks]) => ({
    input: Buffer.from(input),
    blocks: new Set(blocks),
  }));
  return covering(reaches, most).map(String);
}

test('where not all inputs are kept, those are that together reach the most, however long', () => {
  const reaches = { a: [1], b: [2], deepest: [1, 3, 4, 5], alike: [3, 4, 5], elsewhere: [6, 7] };
  assert.deepEqual(keptOf(reaches, 2), ['deepest', 'elsewhere']);
});

test('of inputs that reach the same only the shortest is kept', () => {
  assert.deepEqual(keptOf({ longer: [1, 2], short: [1, 2], a: [1] }, 3), ['short']);
});
