import assert from 'node:assert/strict';
import { test } from 'node:test';
import { combinations } from '@quorate/base/testing';
import { MOVE_SILENCE_MS, objectionTo, permit, type Step } from './gate.ts';

test('a step without proof is a bug, and one with proof is logged with it', () => {
  const lines: unknown[] = [];
  const logger = { info: (_message: string, fields: unknown) => lines.push(fields) };
  const resync = { step: 'resync', isDamaged: false, members: 4 } as const;
  assert.throws(() => permit(logger, { ...resync, agreeing: 2 }), /cannot resync: no majority/);
  assert.throws(() => permit(logger, { step: 'give way', reason: 'forked', witnesses: [] }), /no peer/);
  permit(logger, { step: 'give way', reason: 'forked', witnesses: [0xabn] });
  assert.deepEqual(lines, [{ step: 'give way', evidence: '{"reason":"forked","witnesses":["ab"]}' }]);
});

test('a peer URL changes only if the old one is dead and the new one works', () => {
  const move: Step = {
    step: 'change the peer URL',
    silentMs: MOVE_SILENCE_MS,
    wasDialled: false,
    hasMoved: true,
    isConfigured: true,
    leadsHere: true,
  };
  assert.equal(objectionTo(move), undefined);
  for (const doubt of [
    { silentMs: 0 },
    { wasDialled: true },
    { leadsHere: false },
    { hasMoved: false },
    { isConfigured: false },
  ])
    assert.notEqual(objectionTo({ ...move, ...doubt }), undefined);
});

const BOTH = [false, true];
const isAllowed = (step: Step): boolean => objectionTo(step) === undefined;

test('an intact store is replaced only if more members agree on other data than do not', () => {
  for (const seen of combinations({ isDamaged: BOTH, members: [1, 2, 3, 4, 5], agreeing: [0, 1, 2, 3, 4] }))
    assert.equal(
      isAllowed({ step: 'resync', ...seen }),
      seen.isDamaged || seen.agreeing > seen.members - seen.agreeing,
    );
});

test('data is set aside only for a quorum that continues its history, and intact data only for a newer history', () => {
  const relations = ['same', 'unknown', 'successor', 'sibling', 'predecessor', 'unrelated'] as const;
  const allowed = (hasQuorum: boolean, needsNewerHistory: boolean): string[] =>
    relations.filter((relation) =>
      isAllowed({ step: 'set data aside', relation, hasQuorum, needsNewerHistory }),
    );
  assert.deepEqual(allowed(true, true), ['successor', 'sibling']);
  assert.deepEqual(allowed(true, false), ['same', 'unknown', 'successor', 'sibling']);
  assert.deepEqual([...allowed(false, true), ...allowed(false, false)], []);
});

test('a survivor rejoins another only if that has all its writes', () => {
  // From the least up-to-date log to the most.
  const positions = combinations({ term: [1, 2], index: [1, 2] });
  for (const { own, other, isUnchanged } of combinations({
    own: [0, 1, 2, 3],
    other: [-1, 0, 1, 2, 3],
    isUnchanged: BOTH,
  })) {
    const survivor = { lastWrite: positions[own]!, otherLast: positions[other], isUnchanged };
    assert.equal(
      isAllowed({ step: 'give way', reason: 'sibling', witnesses: ['b'], survivor }),
      isUnchanged && other >= own,
    );
  }
});

test('each of the other steps is refused without its proof', () => {
  for (const isProven of BOTH) {
    const running = isProven ? [] : ['b'];
    const stop = { step: 'give way', reason: 'refused', witnesses: ['b'] } as const;
    const steps: Step[] = [
      { step: 'remove a member', id: 1n, claim: { by: 'own addition', isLearner: isProven } },
      { step: 'remove a member', id: 1n, claim: { by: 'peer URL', leadsHere: isProven } },
      { step: 'remove a member', id: 1n, claim: { by: isProven ? 'own disk' : 'name' } },
      { step: 'run a copy', id: 1n, leadsHere: isProven },
      { step: 'discard an unfinished join', isListed: !isProven },
      { step: 'replace a history', majority: running, ahead: [] },
      { step: 'replace a history', majority: [], ahead: running },
      { ...stop, survivor: { isSibling: isProven, hasQuorum: true } },
      { ...stop, survivor: { isSibling: true, hasQuorum: isProven } },
    ];
    for (const step of steps) assert.equal(isAllowed(step), isProven, step.step);
  }
});
