import assert from 'node:assert/strict';
import { test } from 'node:test';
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
