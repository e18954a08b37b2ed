// Every combination of facts, against a model that accounts for the member's changes one by one.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AssertionError } from '@quorate/base';
import { combinations } from '@quorate/base/testing';
import { type DirectoryFacts, judgeDirectory, type LogFacts } from './verdict.ts';

/** Enough for the six indexes of the facts to differ. */
const INDEXES = [0, 1, 2, 3, 4, 5, 6];
const EITHER = [false, true];
const STORES = ['damaged' as const, ...combinations({ index: INDEXES, term: [1, 2, 3] })];

const upTo = (last: number): number[] => INDEXES.slice(1, last + 1);

const LOGS: LogFacts[] = INDEXES.flatMap((last) =>
  [0, ...upTo(last)].flatMap((snapshotIndex) => {
    const entryOrNone = [0, ...upTo(last).slice(snapshotIndex)];
    return combinations({
      snapshotIndex: [snapshotIndex],
      end: [{ index: last, term: 2 }],
      restoreIndex: entryOrNone,
      recoveryIndex: entryOrNone,
      ownSnapshotIndex: [0, ...INDEXES.slice(last + 1)],
      hadRestoredV2: EITHER,
      isAlone: EITHER,
      isStoreForeign: EITHER,
    }).filter(({ isAlone, isStoreForeign }) => !(isAlone && isStoreForeign));
  }),
);

/** A member starts if it can reproduce every change that any file mentions, and has broken no promise to a peer. */
function model(store: DirectoryFacts['store'], log: LogFacts): { isStoreLost: boolean; start: string } {
  if (store === 'damaged') return { isStoreLost: true, start: 'refuse' };
  const [stored, logged] = [upTo(store.index), upTo(log.end.index)];
  const offline = [log.restoreIndex, log.recoveryIndex];
  const replayed = logged.slice(log.snapshotIndex).filter((index) => !offline.includes(index));
  const isHeld = (index: number): boolean => stored.includes(index) || replayed.includes(index);
  const outcome = (start: string) => ({ isStoreLost: !logged.every(isHeld), start });

  if (![...logged, ...upTo(log.ownSnapshotIndex)].every(isHeld)) return outcome('refuse');
  if (log.isStoreForeign || (log.hadRestoredV2 && logged.includes(log.restoreIndex)))
    return outcome('refuse');
  if (!stored.every((index) => logged.includes(index)))
    return outcome(log.isAlone && store.term !== 1 ? 'continue from store' : 'refuse');
  return outcome(offline.some(Boolean) ? 'rebuild snapshot' : 'replay');
}

test('a member with a readable log starts exactly if its files account for every change', () => {
  const seen = new Set<unknown>();
  for (const log of LOGS) {
    for (const store of STORES) {
      const verdict = judgeDirectory({ store, log });
      const start = verdict.remedy ?? ((verdict.store ?? verdict.log) ? 'refuse' : 'replay');
      const expected = model(store, log);
      if (start !== expected.start || (verdict.store !== undefined) !== expected.isStoreLost)
        assert.fail(JSON.stringify({ store, log, verdict, expected }));
      // The offline tools apply no remedy, and go by the faults alone.
      if (start !== 'refuse') assert.equal(verdict.log !== undefined, start === 'continue from store');
      seen.add(start);
    }
  }
  assert.equal(seen.size, 4);
});

test('without a readable log, only a member that has no files starts', () => {
  for (const { store, log } of combinations({ store: STORES, log: ['missing', 'unreadable'] })) {
    const verdict = judgeDirectory({ store, log });
    const holdsData = store !== 'damaged' && store.index !== 0;
    const isNew = log === 'missing' && store !== 'damaged' && !holdsData;
    assert.equal(verdict.log, isNew ? undefined : log);
    assert.equal(verdict.store === undefined, isNew || holdsData);
    assert.equal(verdict.remedy, undefined);
  }
});

test('facts that contradict each other get no verdict', () => {
  for (const wrong of [{ snapshotIndex: 1 }, { restoreIndex: 1 }, { recoveryIndex: 1 }]) {
    const log = { ...LOGS[0]!, ...wrong };
    assert.throws(() => judgeDirectory({ store: { index: 1, term: 1 }, log }), AssertionError);
  }
});
