import assert from 'node:assert/strict';
import { test } from 'node:test';
import { inspect, types } from 'node:util';
import * as fc from 'fast-check';
import { StringMap, StringSet } from './string-map.ts';
import { longKey, unhashedUses } from './testing/long-keys.ts';

const keys = [
  '',
  'a',
  longKey(0).slice(1),
  `${longKey(0)}0`,
  ...['\0', '\u0100', '\ud800', '\ud801'].map(longKey),
];

function contentsOf(collection: Map<string, number> | Set<string>): unknown[] {
  const visited: unknown[] = [];
  collection.forEach((value: unknown, key: string) => void visited.push([key, value]));
  const lists = [collection, collection.keys(), collection.values(), collection.entries()];
  return [collection.size, visited, lists.map((list) => [...list]), keys.map((key) => collection.has(key))];
}

test('StringMap and StringSet behave like Map and Set, in insertion order', async () => {
  const step = fc.tuple(fc.nat(12), fc.constantFrom(...keys));
  const property = fc.property(fc.array(step, { minLength: 15 }), (steps) => {
    const run = (map: Map<string, number>, set: Set<string>): unknown[] => [
      steps.map(([action, key]) => {
        if (action === 12) return [map.clear(), set.clear()];
        if (action > 7) return [map.delete(key), set.delete(key)];
        return [map.get(key), map.set(key, action).size, set.add(key).size];
      }),
      contentsOf(map),
      contentsOf(set),
    ];
    assert.deepEqual(run(new StringMap(), new StringSet()), run(new Map(), new Set()));
  });
  await fc.assert(property, { seed: 1, numRuns: 40 });
});

test('no long key is left to V8 to hash', async () => {
  assert.equal((await unhashedUses(() => new Set(keys))).length, 1);
  assert.deepEqual(await unhashedUses(() => new StringMap(new StringSet(keys).entries())), []);
  const lookUpAbsent = (): void => {
    const map = new StringMap([[longKey(0), 0]]);
    for (const one of [new StringMap(), map, new StringSet(), new StringSet(map.keys())])
      assert.deepEqual([one.has(longKey(1)), one.delete(longKey(1))], [false, false]);
    assert.equal(map.get(longKey(1)), undefined);
  };
  assert.deepEqual(await unhashedUses(lookUpAbsent), []);
});

test('their iterators print, resume and see later keys as those of Map and Set do', () => {
  const observe = (map: Map<string, number>, set: Set<string>): unknown[] => {
    const add = (key: string): unknown => [map.set(key, 1), set.add(key)];
    ['a', 'b'].forEach(add);
    const iterators = [map, set].flatMap((one) => [
      one.keys(),
      one.values(),
      one.entries(),
      one[Symbol.iterator](),
    ]);
    add(longKey(0));
    return iterators.map((iterator) => {
      const [first] = iterator;
      const printed = inspect(iterator, { maxStringLength: 9, breakLength: Number.POSITIVE_INFINITY });
      return [first, printed, String(iterator), types.isMapIterator(iterator), [...iterator]];
    });
  };
  assert.deepEqual(observe(new StringMap(), new StringSet()), observe(new Map(), new Set()));
});
