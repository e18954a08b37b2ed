import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { SurvivorPosition } from '../../contracts/healing.ts';
import { siblingVerdict } from './sibling-rules.ts';

function positionsOf(historyId: string): SurvivorPosition[] {
  const logs = [
    [10, 10],
    [10, 12],
    [11, 11],
  ] as const;
  return logs.flatMap(([lastWrite, last]) =>
    [true, false].map((isUnchanged) => ({
      historyId,
      predecessor: 'old',
      lastWrite: { index: lastWrite, term: 2 },
      last: { index: last, term: 2 },
      hasStarted: true,
      isUnchanged,
    })),
  );
}

const pairs = positionsOf('a').flatMap((a) => positionsOf('b').map((b) => [a, b] as const));

test('exactly one of two survivors goes on, and one with writes of its own is never set aside', () => {
  for (const [a, b] of pairs) {
    const verdicts = [siblingVerdict(a, b, 1), siblingVerdict(b, a, 1)];
    assert.equal(verdicts.filter((verdict) => verdict === 'go on').length, 1);
    if (verdicts[0] === 'join') assert.ok(a.isUnchanged && a.lastWrite.index <= b.last.index);
  }
});

test('both never give way, even if each acts on a response from before a write', () => {
  for (const [a, b] of pairs) {
    for (const [seenA, seenB] of [
      [true, b.isUnchanged],
      [a.isUnchanged, true],
      [true, true],
    ]) {
      const verdicts = [
        siblingVerdict(a, { ...b, isUnchanged: seenB === true }, 1),
        siblingVerdict(b, { ...a, isUnchanged: seenA === true }, 1),
      ];
      assert.ok(verdicts.includes('go on'));
    }
  }
});

test('a survivor that is still alone gives way to a cluster that has grown', () => {
  for (const [a, b] of pairs) assert.notEqual(siblingVerdict(a, b, 3), 'go on');
  assert.equal(siblingVerdict(positionsOf('a')[0]!, undefined, 3), 'stop');
});
