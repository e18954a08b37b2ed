import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RangeRequest } from '@quorate/proto';
import { MAX_CACHE_ENTRIES } from '../limits.ts';
import { RangeCache } from './range-cache.ts';

const clock = { nowMs: (): number => 0 };
const RESPONSE = Uint8Array.of(1);

test('a write invalidates exactly the ranges that contain its key', () => {
  const cache = new RangeCache(clock);
  const ranges = ['a', 'b', 'ab', 'ac', 'bc', 'a\0', 'c\0'];
  for (const id of ranges)
    cache.reserve(id, RangeRequest.from({ key: id.slice(0, 1), rangeEnd: id.slice(1) }))(RESPONSE);
  cache.invalidate(Buffer.from('b'));
  assert.deepEqual(
    ranges.filter((id) => cache.get(id) !== undefined),
    ['a', 'ab', 'c\0'],
  );
});

test('a read that a write has overtaken is not cached', () => {
  const cache = new RangeCache(clock);
  const request = RangeRequest.from({ key: 'k' });
  const storeStale = cache.reserve('id', request);
  cache.invalidate(request.key);
  cache.reserve('id', request);
  storeStale(RESPONSE);
  assert.equal(cache.get('id'), undefined);
});

test('the oldest entry is evicted at the limit', () => {
  const cache = new RangeCache(clock);
  for (let i = 0; i <= MAX_CACHE_ENTRIES; i++) cache.reserve(String(i), RangeRequest.create())(RESPONSE);
  assert.deepEqual([cache.get('0'), cache.get('1')], [undefined, RESPONSE]);
});
