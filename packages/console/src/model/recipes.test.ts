import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readContest, readDeadLetter, readTick, recipeOf } from './recipes.ts';

/** `granted` stands for a key that was emptied after a wait. */
function describe(...values: string[]): string {
  const keys = values.map((value, at) => ({
    key: `pool/${at + 1}`,
    lease: String(at + 1),
    ...(value === 'granted' ? { value: '', version: 2 } : { value, version: 1 }),
  }));
  const { kind, standings } = readContest('pool', keys);
  return `${kind}: ${standings.join(' ')}`;
}

test('a caller holds or waits only if the keys say so', () => {
  assert.equal(describe('node-1', ''), 'Election: holds waits');
  assert.equal(describe('', ''), 'Lock or semaphore: holds unknown');
  assert.equal(describe('permits=2', '', 'permits=2', ''), 'Semaphore: holds holds waits unknown');
  assert.equal(describe('granted', '', 'granted', ''), 'Semaphore: holds holds holds unknown');
  assert.equal(
    describe('permits=2', 'permits=2', 'permits=2', 'permits=9'),
    'Semaphore: holds holds waits holds',
  );
});

test("an application's own keys are not taken for recipes", () => {
  for (const key of ['app/jobs/17', 'app/dead/letter', 'app/ab']) assert.equal(recipeOf(key, '1'), undefined);
  for (const value of ['Smith', '2025-01-01T00:00:00.000Z'])
    assert.equal(readTick({ key: '', value }), undefined);
  for (const value of ['', 'null\nx', '{}\nx', '{"error":"e","deliveries":1,"failedAtMs":1,"causes":1}\n'])
    assert.equal(readDeadLetter(value), undefined);
});

test("a schedule's creation is not a tick", () => {
  const meaning = (ms: string, version: number): string =>
    readTick({ key: '', value: `2025-01-01T00:00:00.${ms}Z ab 1-2`, version })!.meaning;
  assert.deepEqual([meaning('123', 1), meaning('000', 1), meaning('000', 2)], ['creation', 'either', 'tick']);
});
