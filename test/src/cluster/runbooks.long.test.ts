// Runbooks of the simulator's operator on real processes: once on Go etcd, and once on Quorate with --self-heal.
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { judgeRunbook, performRunbook } from '@quorate/simulator';
import { isExhaustive, isSelected } from '../harness/settings.ts';
import { GO_ETCD, missing } from '../harness/tools.ts';
import { ProcessSite } from './process-site.ts';

const RUNBOOKS = [
  'found 0; add 1 voter',
  'found 0,1,2; restore 2 bare; reboot 0,1',
  'found 0,1,2; restore 2 alone-offline; reboot 0,1',
  'found 0,1,2; restore 0,1,2 all; reboot 2,0',
  'found 0,1,2; add 2 learner; promote 2',
  'found 0,1,2; move 1 reboot; remove 0',
  'found 0,1,2; force 0 once; add 1 voter; reboot 0,1',
  'found 0,1,2; force 1 left-in; add 0 voter; reboot 1',
  'found 0,1,2; wipe 1; add 1 voter; mount-late 2',
  'found 0,1,2; neighbour 0 force',
];

describe('--self-heal is never worse than Go etcd', {
  concurrency: 3,
  skip: missing(GO_ETCD),
}, () => {
  for (const runbook of isExhaustive ? RUNBOOKS.filter(isSelected) : RUNBOOKS.slice(0, 1)) {
    test(runbook, async (t) => {
      const perform = async (kind: 'go' | 'ours') => {
        const site = await ProcessSite.create(kind);
        const outcome = await performRunbook(site, runbook).finally(() => site.dispose());
        t.diagnostic(
          `${kind}: ${[...outcome.views].map(([host, { keys }]) => `host ${host} serves ${keys.length} keys`).join(', ')}`,
        );
        assert.ok(outcome.views.size > 0, `${kind} does not serve: ${[...outcome.lastWords.values()]}`);
        return outcome;
      };
      const [go, ours] = await Promise.all([perform('go'), perform('ours')]);
      judgeRunbook(go, ours, (checker, message) => assert.fail(`${checker}: ${message}`));
    });
  }
});
