import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seededRandom } from '@quorate/base';
import { KeySlab, SearchKey } from './key-slab.ts';
import { KeyTree } from './key-tree.ts';
import { NodePool } from './node-pool.ts';
import { none, SlotTable } from './slot-table.ts';
import { bytes } from './testing/fixtures.ts';

/** Enough for two levels of branches. A key's slot is its rank, and every third key is dead. */
const ALL = Array.from({ length: 7000 }, (_, slot) => slot);
const entryOf = (slot: number): number => (slot % 3 === 0 ? ~slot : slot);
const [slots, slab] = [new SlotTable(), new KeySlab()];
const keys = ALL.map((slot) => {
  const key = new SearchKey(1, 2);
  key.set(bytes(`${10_000 + slot}`));
  slots.allocate(slab.add(key), key.length, key.hash);
  return key;
});
const random = seededRandom(1);
const weights = ALL.map(() => random.nextFloat());
const ORDERS = {
  ascending: ALL,
  descending: ALL.toReversed(),
  random: ALL.toSorted((a, b) => weights[a]! - weights[b]!),
};

/** Checks that the tree holds these keys. @returns the mean number of keys in a leaf */
function check(tree: KeyTree, expected: readonly number[]): number {
  const leaves: string[] = [];
  tree.verify();
  for (let leaf = tree.first; leaf !== none; leaf = tree.next(leaf))
    leaves.push(tree.leafPage(leaf).subarray(tree.leafBase(leaf)).subarray(0, tree.leafCount(leaf)).join());
  assert.ok(
    leaves.join() ===
      expected
        .toSorted((a, b) => a - b)
        .map(entryOf)
        .join(),
  );
  return expected.length / leaves.length;
}

for (const [name, order] of Object.entries(ORDERS)) {
  test(`a tree stays exact and dense while keys come and go in ${name} order, and reuses its nodes`, (t) => {
    const [allocate, release] = [
      t.mock.method(NodePool.prototype, 'allocate'),
      t.mock.method(NodePool.prototype, 'release'),
    ];
    const tree = new KeyTree(slots, slab);
    assert.equal([...tree.buildSteps(Int32Array.from(ALL, entryOf))].length, 1);
    assert.equal(check(tree, ALL), 56);
    for (const [at, slot] of order.entries()) {
      if (at % 100 === 0) tree.verify();
      if (at === 6000) assert.ok(check(tree, order.slice(at)) >= 16);
      tree.seek(keys[slot]!);
      tree.remove();
    }
    check(tree, []);
    assert.equal(allocate.mock.callCount() - release.mock.callCount(), 1);
    for (const [at, slot] of order.entries()) {
      tree.seek(keys[slot]!);
      tree.insert(slot);
      if (at < 200 || at % 97 === 0) tree.verify();
      tree.seek(keys[slot]!);
      tree.setLive(entryOf(slot) >= 0);
    }
    assert.ok(check(tree, ALL) >= (name === 'ascending' ? 63 : 32));
  });
}
