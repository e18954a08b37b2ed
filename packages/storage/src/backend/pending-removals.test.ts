import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { PendingRemovals } from './pending-removals.ts';

test('removals in any order behave like a set that keeps its order', async () => {
  const removals = new PendingRemovals();
  const revisions = fc.array(fc.tuple(fc.constantFrom(1, 2, 3, 2 ** 40), fc.nat(2), fc.boolean()), {
    maxLength: 40,
    size: 'max',
  });
  const agrees = fc.property(revisions, (drawn) => {
    const model = new Map<string, number[]>();
    removals.clear();
    for (const [main, sub, tombstone] of drawn) {
      removals.add(main, sub, tombstone);
      model.set(`${[main, sub, tombstone]}`, [main, (sub << 1) | Number(tombstone)]);
      for (const other of drawn) assert.equal(removals.has(...other), model.has(`${other}`));
    }
    const table = new Float64Array(2 * removals.size);
    removals.packInto(table);
    assert.deepEqual([...table], [...model.values()].flat());
  });
  await fc.assert(agrees, { seed: 1 });
});
