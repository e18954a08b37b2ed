import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LargeMap } from './large-map.ts';

test('a map of many parts is one map', () => {
  const model = new Map<bigint, number>();
  const map = new LargeMap<bigint, number>(10);
  for (let step = 1; step < 3000; step++) {
    const key = BigInt((step * 7919) % 211);
    if (model.has(key)) {
      model.delete(key);
      map.delete(key);
    } else {
      model.set(key, step);
      map.add(key, step);
    }
    assert.equal(map.size, model.size);
    assert.equal(map.get(key), model.get(key));
  }
  const ascending = (a: bigint, b: bigint): number => Number(a - b);
  assert.deepEqual([...map.keys()].sort(ascending), [...model.keys()].sort(ascending));
  assert.deepEqual(new Set(map.values()), new Set(model.values()));
  for (const [key, value] of model) assert.equal(map.get(key), value);
});
