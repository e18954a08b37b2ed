import assert from 'node:assert/strict';
import { test } from 'node:test';
import { simulate } from '../../simulate.ts';

test('old members keep their newer writes if one member is restored and then recovered', async () => {
  const settings = { runbook: 'cluster 0,1,2; cut 1,2 busy; restore 0; recover 0' };
  const { violation, counts } = await simulate(1, { settings });
  assert.equal(violation, undefined);
  assert.ok(counts.has('remedy: give up newer writes'));
});
