import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seededRandom } from '@quorate/base';
import { IntervalTree } from './interval-tree.ts';

interface Node {
  readonly end: string | undefined;
  readonly maxEnd: string | undefined;
  readonly priority: number;
  readonly left?: Node;
  readonly right?: Node;
}

/** A tree that breaks these rules may still give right results, but slowly. @returns the ends below the node */
function checkedEnds(node: Node | undefined, maxPriority: number): (string | undefined)[] {
  if (node === undefined) return [];
  assert.ok(node.priority <= maxPriority);
  const ends = [
    node.end,
    ...checkedEnds(node.left, node.priority),
    ...checkedEnds(node.right, node.priority),
  ];
  assert.equal(node.maxEnd, ends.sort().at(-1));
  return ends;
}

test('the tree stays a heap of its priorities, and each node knows the last end below it', () => {
  const random = seededRandom(1);
  const tree = new IntervalTree<string>(random);
  const held = new Set<string>();
  for (let step = 0; step < 500; step++) {
    const [start, end] = ['abcde'[random.nextBelow(5)]!, 'pqrstuvwxyz'[random.nextBelow(12)]];
    const name = start + end;
    assert.equal(tree.get(start, end), held.has(name) ? name : undefined);
    if (held.delete(name)) tree.remove(start, end);
    else {
      held.add(name);
      tree.add(start, end, name);
    }
    assert.deepEqual(
      [checkedEnds(Reflect.get(tree, 'root'), 2 ** 32).length, tree.size],
      [held.size, held.size],
    );
  }
});
