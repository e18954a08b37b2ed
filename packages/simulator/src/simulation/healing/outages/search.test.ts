import assert from 'node:assert/strict';
import { test } from 'node:test';
import { simulate } from '../../simulate.ts';

test('old members keep their newer writes if one member is restored and then recovered', async () => {
  const settings = { runbook: 'cluster 0,1,2; cut 1,2 busy; restore 0; recover 0' };
  const { violation, counts } = await simulate(1, { settings });
  assert.equal(violation, undefined);
  assert.ok(counts.has('remedy: give up newer writes'));
});

test('old members keep a write that they acknowledged just before a crash', async () => {
  const settings = { runbook: 'cluster 0,1,2; cut 1,2 crash; recover 0' };
  const { violation, counts } = await simulate(1, { settings });
  assert.equal(violation, undefined);
  assert.ok(counts.has('remedy: give up newer writes'));
});

test('a member of a pair rejoins by itself, because it cannot have acknowledged a write without its peer', async () => {
  for (const runbook of ['cluster 0,1; cut 1 crash; recover 0', 'cluster 0,1; cut 0 crash; recover 1']) {
    const { violation, counts } = await simulate(1, { settings: { runbook } });
    assert.equal(violation, undefined);
    assert.ok(!counts.has('remedy: give up newer writes'));
  }
});
