import assert from 'node:assert/strict';
import { test } from 'node:test';
import { TreeCapture } from './capture.ts';
import { inlineListingNodes } from './limits.ts';
import { listingOf, TreeNode } from './node.ts';
import { compareUtf8 } from './path.ts';

test('names with a long common prefix compare as their bytes do', () => {
  const ends = ['', 'a', 'ab', 'é', '\uff21', '😀'];
  const names = [31, 32, 33].flatMap((length) => ends.map((end) => 'x'.repeat(length) + end));
  for (const a of names)
    for (const b of names)
      assert.equal(Math.sign(compareUtf8(a, b)), Buffer.compare(Buffer.from(a), Buffer.from(b)));
});

test('a directory of long names is sorted in short runs', (t) => {
  const directory = new TreeNode('/', '', undefined, '', new Map(), 0, 0, undefined);
  const names = Array.from({ length: 200 }, (_, n) => `${(n * 77) % 200}`.padStart(10_000, '0'));
  for (const name of names)
    directory.children?.set(name, new TreeNode(`/${name}`, name, directory, '', undefined, 1, 1, undefined));
  const expected = ['', ...names.sort()];
  const { sort } = Array.prototype;
  let longestRun = 0;
  t.after(() => Object.assign(Array.prototype, { sort }));
  Array.prototype.sort = function (compare) {
    longestRun = Math.max(longestRun, this.length);
    return sort.call(this, compare);
  };
  assert.equal(listingOf(directory, false, true, 0, inlineListingNodes), undefined);
  const listed: string[] = [];
  const capture = new TreeCapture(directory, 'all', 1, () => {});
  while (!capture.step(inlineListingNodes, { enter: ({ name }) => listed.push(name), leave() {} }));
  assert.ok(longestRun < 30, `${longestRun} names`);
  assert.deepEqual(listed, expected);
});
