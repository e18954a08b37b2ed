import assert from 'node:assert/strict';
import { test } from 'node:test';
import { combinations } from '@quorate/base/testing';
import { MAX_ANCESTORS } from '@quorate/storage';
import { withRecoveryPoints } from './recovery-points.ts';

const pointsOf = (ids: Iterable<string>, index: number) =>
  Array.from(ids, (historyId) => ({
    historyId,
    predecessor: `before ${historyId}`,
    last: { index, term: 2 },
  }));

// A member that returns after two recoveries keeps its newer writes only if the first point is still known.
test('added points replace those of the same recoveries, and keep all others', () => {
  const lists = ['', 'a', 'b', 'ba', 'cb'];
  for (const { known, added } of combinations({ known: lists, added: lists })) {
    const kept = [...known].filter((id) => !added.includes(id));
    assert.deepEqual(withRecoveryPoints(pointsOf(known, 1), pointsOf(added, 2)), [
      ...pointsOf(added, 2),
      ...pointsOf(kept, 1),
    ]);
  }
});

test('only the oldest point is dropped at the limit', () => {
  const ids = Array.from({ length: MAX_ANCESTORS + 1 }, (_, at) => `${at}`);
  assert.deepEqual(
    withRecoveryPoints(pointsOf(ids, 1), pointsOf(['new'], 1)),
    pointsOf(['new', ...ids.slice(0, -1)], 1),
  );
});
