import assert from 'node:assert/strict';
import { test } from 'node:test';
import { appliedBeyond } from './unrecovered-writes.ts';

test('a longer log of an earlier term does not hold the writes of a later one', () => {
  const point = { historyId: 'b', predecessor: 'a', last: { index: 20, term: 2 } };
  assert.equal(appliedBeyond(point, { index: 15, term: 2 }), undefined);
  assert.match(appliedBeyond(point, { index: 15, term: 3 }) ?? '', /index 15 of term 3/);
});
